# SPDX-License-Identifier: Apache-2.0
# `demo` and `test` are the same as `swift run phub-demo` and `swift test`, with a shorter first build.
# OPTIONS go to SwiftPM, as in: make test OPTIONS='--traits Postgres'

.PHONY: demo test core
.NOTPARALLEL:

demo:
	dev/build.sh --product phub-demo $(OPTIONS)
	swift run --skip-build $(OPTIONS) phub-demo

test:
	dev/build.sh --build-tests $(OPTIONS)
	swift test --skip-build $(OPTIONS)

# The tests of HubCore, HubWire and the simulator. FILTER selects some, and REPLAY runs the simulator instead.
core:
	@dev/core/run.sh
