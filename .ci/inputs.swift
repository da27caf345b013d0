// SPDX-License-Identifier: Apache-2.0
//
// Reads the output of `swift package describe --type json`, and prints a line for each target: its name, its folder, and
// the folders of all targets that it depends on, directly or not.

import Foundation

struct Package: Decodable {
    struct Target: Decodable {
        let name: String
        let path: String
        let targetDependencies: [String]?
    }

    let targets: [Target]

    func folders(of target: Target) -> Set<String> {
        let dependencies = targets.filter { target.targetDependencies?.contains($0.name) == true }
        return Set(dependencies.flatMap(folders) + [target.path])
    }
}

let decoder = JSONDecoder()
decoder.keyDecodingStrategy = .convertFromSnakeCase
let package = try decoder.decode(Package.self, from: FileHandle.standardInput.readDataToEndOfFile())
for target in package.targets {
    let others = package.folders(of: target).subtracting([target.path]).sorted()
    print(([target.name, target.path] + others).joined(separator: " "))
}
