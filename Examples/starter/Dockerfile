# SPDX-License-Identifier: Apache-2.0
# The program and phub, with Swift's runtime linked in, on a small Debian.

# The package without your code. Each target in Sources and Tests has one Swift file, and all their files are empty.
FROM swift:6.3-bookworm AS outline
WORKDIR /project
COPY . .
RUN mkdir /outline && cp -R Package.* Vendor /outline/ \
    && find Sources Tests -type f | sed -E 's|^([^/]+/[^/]+)/.*[.]swift$|\1/Empty.swift|' \
    | while read -r file; do install -D -m 644 /dev/null "/outline/$file"; done

FROM swift:6.3-bookworm AS build
RUN apt-get update && apt-get install -y --no-install-recommends libcurl4-openssl-dev libpq-dev pkg-config
# With random hashes, SwiftPM's flags vary from one build to the next, and it compiles packages again. The compiler has
# a large heap, and runs faster with the settings for malloc.
ENV WITH_POSTGRES=1 SWIFT_DETERMINISTIC_HASHING=1 GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.tcache_count=4096
WORKDIR /build

# The library and the other packages. This slow layer is reused until the outline changes.
# SwiftPM compares the times of files to the nanosecond. A layer may round them, so they travel in an archive.
COPY --from=outline /outline/ ./
RUN swift build -c release --static-swift-stdlib -debug-info-format none --target App \
    && swift build -c release --static-swift-stdlib -debug-info-format none --product phub \
    && tar --format=posix -cf /packages.tar .build Package.* Vendor && rm -rf .build Sources Tests

# Your code. The symbols stay, so that a crash report names functions.
COPY . .
RUN tar -xf /packages.tar && swift build -c release --static-swift-stdlib -debug-info-format none --product starter \
    && mkdir /image && install .build/release/starter .build/release/phub /image/ && strip --strip-debug /image/* \
    && install /usr/libexec/swift/linux/swift-backtrace-static /image/ && rm -rf .build

FROM debian:bookworm-slim
# The health check in compose.yaml uses curl.
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates curl libcurl4 libpq5 \
    && rm -rf /var/lib/apt/lists/*
WORKDIR /app
COPY --from=build /image/ /usr/local/bin/
COPY --chown=10001:10001 public public
USER 10001:10001
# Fails if the image lacks a library that a program needs.
RUN /usr/local/bin/starter --version && phub --version
ENV SWIFT_BACKTRACE=enable=yes,interactive=no,threads=crashed,registers=none,swift-backtrace=/usr/local/bin/swift-backtrace-static
ENV HTTP_HOST=*
# The page, the gateway and /ready. Platforms send visitors to an exposed port, so the nodes' own 7946 is not listed.
EXPOSE 8080
ENTRYPOINT ["starter"]
# Heroku needs a CMD. This one stands for no arguments.
CMD ["--"]
