# SPDX-License-Identifier: Apache-2.0
# `demo` and `test` are the same as `swift run phub-demo` and `swift test`, with a shorter first build.
# OPTIONS go to SwiftPM, as in: make test OPTIONS='--traits Postgres'

.PHONY: demo test suite core
.NOTPARALLEL:

demo:
	dev/build.sh --product phub-demo $(OPTIONS)
	swift run --skip-build $(OPTIONS) phub-demo

# SKIP is a regular expression for tests to leave out.
test:
	dev/build.sh --build-tests $(OPTIONS)
	swift test --skip-build $(OPTIONS) $(if $(SKIP),--skip '$(SKIP)')

# One suite of any target, as in: make suite FILTER=NodeMembersTests
suite:
	@dev/suite.sh

# The tests of HubCore, HubWire and the simulator. FILTER selects some, and REPLAY runs the simulator instead.
core:
	@dev/core/run.sh
