#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Makes a package of HubCore, HubWire, the simulator and their tests, and prints its folder. SwiftPM links all tests of
# a package into one program, so only a smaller package builds without NIO, BoringSSL and the runtime.
set -euo pipefail
cd "$(dirname "$0")/../.."

package=.build/core
mkdir -p "$package"
for folder in Sources Tests Simulation PROMISES.md; do ln -sfn "../../$folder" "$package/$folder"; done
manifest=$(
    cat Package.swift - <<'SWIFT'

let core: Set = [
    "CSwiftRuntime", "HubCore", "HubWire", "HubSimulator", "phub-sim",
    "TestTools", "TestSupport", "HubCoreTests", "HubWireTests", "HubSimulatorTests",
]
let used = ["/swift-collections", "/swift-argument-parser", "/swift-subprocess", "/swift-system"]
package.targets.removeAll { !core.contains($0.name) }
package.products.removeAll { $0.name != "phub-sim" }
package.dependencies.removeAll { dependency in
    guard case .sourceControl(_, let address, _) = dependency.kind else { return true }
    return !used.contains(where: address.hasSuffix)
}
package.traits = []
SWIFT
)
# A manifest that is written again makes SwiftPM plan the build again.
[ "$manifest" = "$(cat "$package/Package.swift" 2> /dev/null)" ] || echo "$manifest" > "$package/Package.swift"
echo "$package"
