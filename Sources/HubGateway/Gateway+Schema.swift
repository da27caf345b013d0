// SPDX-License-Identifier: Apache-2.0

internal import ProcessHub

extension Gateway {
    /// Adds an exposed call to the release schema, from which its TypeScript is made too.
    func describe(_ sort: SchemaDeclaration.Sort, _ name: String, _ types: [SchemaEntry.Sort: any Any.Type]) {
        hub.noteExposed(ExposedCall(sort, name, at: path, types, generator: TypeScriptClient()))
    }
}
