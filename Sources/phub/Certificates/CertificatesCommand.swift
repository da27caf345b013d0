// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import ProcessHub

/// Creates the certificates for TLS between nodes.
struct CertificatesCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "certs", abstract: "Makes an authority, and a certificate for each node of a cluster.",
        discussion: """
            Example: phub certs certs a b c

            The directory gets NODE.pem and NODE.key for each node, and ca.pem and ca.key, which are used again if they are \
            there. Nothing is overwritten, and nobody but you can read the files. A node needs its own two and ca.pem. Who has \
            ca.key can make more nodes: keep it away from them. The command openssl does the work.
            """)

    @Argument(help: "Where the files go.") var directory: String
    @Argument(help: "The names of the nodes, as `phub node --name` gets them.") var nodes: [String]

    func validate() throws {
        for node in nodes {
            guard Self.isName(node) else {
                throw ValidationError("\"\(node.escaped)\" is no DNS name: letters, digits, '-', '_' and '.' make one")
            }
            guard node.lowercased() != CertificateFolder.authority else {
                throw ValidationError("no node can be named \(node): its files would be those of the authority")
            }
        }
        guard Set(nodes).count == nodes.count else { throw ValidationError("a node is named twice") }
    }

    /// A DNS name, which is a safe name for a file too.
    private static func isName(_ text: String) -> Bool {
        text.utf8.count <= 253 && text.first != "." && text.first != "-" && !text.isEmpty
            && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) }
    }

    func run() throws {
        let folder = CertificateFolder(path: directory)
        try folder.make(nodes)
        for node in nodes { print(folder.certificate(of: node).escaped) }
        guard let first = nodes.first else { return }
        let files = "--cert \(folder.certificate(of: first)) --key \(folder.key(of: first))"
        let command = "phub node --name \(first) \(files) --ca \(folder.certificate(of: CertificateFolder.authority))"
        print("start a node with: \(command)".escaped)
    }
}
