// SPDX-License-Identifier: Apache-2.0

internal import ProcessHub

/// Makes the files that a program's command `typescript` writes: the client, its hooks, their declarations, and
/// `api.d.ts`, which has the types of one gateway's calls.
struct TypeScriptClient: ClientGenerator {
    /// The command recognizes its own files by their first line, so that line must never change.
    private static let notice = "Written by the command typescript of a ProcessHub program. Do not edit."
    /// What `index.d.ts` exports beside the program's types.
    static let exports = [
        "connect", "isErrorOf", "CallError", "ErrorOf", "HubClient", "HubOptions", "ActivityOutput", "ReceivedSignal",
    ]

    /// A property of `HubAPI`, with the calls of one sort. Each field names a type of such a call.
    private struct Section {
        let sort: SchemaDeclaration.Sort
        let name: String
        let fields: KeyValuePairs<String, (entry: SchemaEntry.Sort, direction: JSONDirection)>

        static var all: [Section] {
            [
                Section(
                    sort: .command, name: "commands",
                    fields: [
                        "input": (.input, .sent), "output": (.output, .received), "refusal": (.refusal, .received),
                    ]),
                Section(
                    sort: .lookup, name: "reads", fields: ["input": (.input, .sent), "output": (.output, .received)]),
                Section(
                    sort: .live, name: "live", fields: ["value": (.output, .received), "event": (.event, .received)]),
                Section(sort: .list, name: "lists", fields: ["input": (.input, .sent), "value": (.output, .received)]),
                Section(
                    sort: .signal, name: "signals", fields: ["input": (.input, .sent), "value": (.output, .signalled)]),
            ]
        }

        /// A signal that only processes send has no input.
        func types(of call: SchemaDeclaration) -> [(field: String, shape: TypeShape, direction: JSONDirection)] {
            fields.map { ($0, call[$1.entry]?.shapes.first ?? .scalar(.never), $1.direction) }
        }
    }

    func client(at path: String, among calls: [ExposedCall], in schema: ReleaseSchema) throws(SchemaFault)
        -> (files: [String: String], unknownTypes: [String])
    {
        let calls = try Self.declarations(at: path, among: calls, in: schema)
        let used = Section.all.flatMap { section in calls.filter { $0.sort == section.sort }.flatMap(section.types) }
        let types = TypeScriptTypes(of: used.map { ($0.shape, $0.direction) }, in: schema)
        func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }
        let scripts = [
            "client.js": text(PackageResources.client_js), "react.js": text(PackageResources.react_js),
            "index.js": "export * from \"./client.js\";\n",
        ]
        let names = Self.exports.joined(separator: ", ")
        let declarations = [
            "client.d.ts": text(PackageResources.client_d_ts), "react.d.ts": text(PackageResources.react_d_ts),
            "values.d.ts": text(PackageResources.values_d_ts), "api.d.ts": Self.api(of: calls, types),
            "index.d.ts": "export { \(names) } from \"./client.js\";\nexport * from \"./api.js\";\n",
        ]
        var files = declarations.mapValues { "// \(Self.notice)\n\($0)" }
        // A project that checks its JavaScript would check these with its own settings.
        for (name, script) in scripts { files[name] = "// \(Self.notice)\n// @ts-nocheck\n\(script)" }
        // Node.js and tsc then take the files for ES modules, whatever the package around them says.
        files["package.json"] = """
            { "description": "\(Self.notice)",
              "private": true, "type": "module", "main": "index.js" }

            """
        return (files, types.unknownTypes)
    }

    /// The declarations of the calls at a path, sorted, under the names that clients use.
    private static func declarations(at path: String, among calls: [ExposedCall], in schema: ReleaseSchema)
        throws(SchemaFault) -> [SchemaDeclaration]
    {
        let described = Dictionary(schema.declarations.map { ([$0.sort.rawValue, $0.name], $0) }) { first, _ in first }
        var counts: [String: Int] = [:]
        var found: [String: SchemaDeclaration] = [:]
        for call in calls {
            // The schema numbers the later calls of one name, which gateways on other routers expose.
            let number = counts[call.name, default: 0] + 1
            counts[call.name] = number
            let name = number == 1 ? call.name : "\(call.name) \(number)"
            guard call.path == path, let entries = described[[call.sort.rawValue, name]]?.entries else { continue }
            let declaration = SchemaDeclaration(call.sort, call.clientName, entries)
            if let other = found.updateValue(declaration, forKey: call.clientName), other != declaration {
                throw SchemaFault("two gateways expose \(call.name.escaped) differently: give each a path of its own")
            }
        }
        return found.values.sorted { $0.name < $1.name }
    }

    private static func api(of calls: [SchemaDeclaration], _ types: TypeScriptTypes) -> String {
        var lines = ["import type * as Swift from \"./values.js\";", "", "/** What the gateway exposes, by name. */"]
        lines.append("export interface HubAPI {")
        for section in Section.all {
            lines.append("    \(section.name): {")
            for call in calls where call.sort == section.sort {
                let fields = section.types(of: call).map { "\($0.field): \(types.text(of: $0.shape, $0.direction))" }
                lines.append("        \(TypeScriptName.literal(call.name)): { \(fields.joined(separator: "; ")) };")
            }
            lines.append("    };")
        }
        lines.append("}")
        return (lines + types.declarations.map { "\n\($0)" } + [""]).joined(separator: "\n")
    }
}
