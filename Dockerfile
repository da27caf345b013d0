# SPDX-License-Identifier: Apache-2.0
# phub with Swift's runtime linked in, on a small Debian:
#
#   docker build -t phub .
#
# Examples/starter has this file for a program of your own.

FROM swift:6.3-bookworm AS build
RUN apt-get update && apt-get install -y --no-install-recommends libpq-dev pkg-config
# The compiler has a large heap, and runs faster with these settings.
ENV GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.tcache_count=4096
WORKDIR /build
COPY Package.* ./
RUN swift package resolve
COPY . .
# The symbols stay, so that a crash report names functions.
RUN swift build -c release --static-swift-stdlib -debug-info-format none --traits Postgres --product phub \
    && install -D "$(swift build -c release --static-swift-stdlib --show-bin-path)/phub" /image/phub \
    && strip --strip-debug /image/phub \
    && install /usr/libexec/swift/linux/swift-backtrace-static /image/

FROM debian:bookworm-slim
# The system's trust roots, for https to etcd and to whatever your processes call, and PostgreSQL's client. A program
# with HubGateway, HubClient or URLSession needs libcurl.
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates libcurl4 libpq5 \
    && rm -rf /var/lib/apt/lists/*
# A number, so that Kubernetes can see that it is not root.
USER 10001:10001
COPY --from=build /image/ /usr/local/bin/
# Swift's crash report. It leaves out the registers, because it would show the memory that they point to.
ENV SWIFT_BACKTRACE=enable=yes,interactive=no,threads=crashed,registers=none,swift-backtrace=/usr/local/bin/swift-backtrace-static
# The admin API, its probes and metrics. Proxies send requests to an exposed port, so the nodes' own 7946 is not listed.
EXPOSE 7980
# The program itself is the first process: SIGTERM reaches it, and it moves its processes before it ends.
ENTRYPOINT ["phub"]
CMD ["--help"]
