// SPDX-License-Identifier: Apache-2.0

package import Foundation
internal import HubAdmin
internal import HubSecret
package import Logging
package import ProcessHub

/// A node's settings, from a file, the environment or flags.
package struct NodeConfiguration: Hashable, Sendable, Codable {
    package var name: String?
    /// `host:port`; port 0 takes a free one.
    package var listen: String?
    package var advertise: String?
    package var seeds: [String]?
    /// DNS names that resolve to nodes, as `name:port`.
    package var dns: [String]?
    package var cluster: String?
    /// PEM files: the node's certificate, its key, and the certificate authority.
    package var certificate: String?
    package var key: String?
    package var authority: String?
    /// The cluster's secrets. They have no flags, because all users of a machine can read a command line.
    package var secret: String?
    package var formerSecret: String?
    /// The seconds between the platform's signal and its kill.
    package var shutdownTime: Double?
    package var zone: String?
    package var weight: Double?
    package var labels: [String: String]?
    /// Directory of the status file.
    package var status: String?
    package var logLevel: String?
    /// `host:port` of the admin API, or `off`.
    package var admin: String?
    /// Host names that the admin API accepts besides the node's own.
    package var adminHosts: [String]?
    /// The hub's store: a directory, or the address of a database, which may contain a password.
    package var store: String?
    /// Who decides which node owns a process: `nodes` or `store`.
    package var ownership: String?
    /// The number of instances of each process.
    package var replicas: Int?
    /// The name of a partition strategy.
    package var partition: String?

    package init(name: String? = nil, listen: String? = nil) {
        self.name = name
        self.listen = listen
    }

    enum CodingKeys: String, CodingKey, CaseIterable {
        case name, listen, advertise, seeds, dns, cluster, certificate, key, authority, zone, weight, labels, status,
            logLevel, admin, adminHosts, store, ownership, replicas, partition, secret, formerSecret, shutdownTime
    }

    package struct Fault: Error, Hashable, CustomStringConvertible {
        package let description: String
        package init(description: String) { self.description = description }
    }
}

extension NodeConfiguration {
    /// Reads a file. The paths in it are relative to its directory.
    ///
    /// - Throws: ``Fault`` if the file is unreadable, is not JSON, or has an unknown key or an invalid value.
    package static func read(_ path: String) throws(Fault) -> NodeConfiguration {
        guard let data = FileManager.default.contents(atPath: path) else {
            throw Fault(description: "\(path): cannot be read")
        }
        do {
            return try parse(data).resolved(beside: path)
        } catch {
            throw Fault(description: "\(path): \(error)")
        }
    }

    private func resolved(beside file: String) -> NodeConfiguration {
        let folder = file.lastIndex(of: "/").map { String(file[...$0]) } ?? ""
        func beside(_ path: String) -> String { path.hasPrefix("/") || path.isEmpty ? path : folder + path }
        var settings = self
        settings.certificate = certificate.map(beside)
        settings.key = key.map(beside)
        settings.authority = authority.map(beside)
        settings.status = status.map(beside)
        settings.store = store.map { StoreSetting.isAddress($0) ? $0 : beside($0) }
        return settings
    }

    package static func parse(_ saved: Data) throws(Fault) -> NodeConfiguration {
        let data = TextDecoder.text(of: saved).map { Data($0.utf8) } ?? saved
        let value: Any
        do {
            value = try JSONSerialization.jsonObject(with: data, options: .fragmentsAllowed)
        } catch {
            throw syntaxFault(in: data)
        }
        guard let object = value as? [String: Any] else { throw Fault(description: "expected a JSON object") }
        let known = Set(CodingKeys.allCases.map(\.rawValue))
        if let unknown = object.keys.filter({ !known.contains($0) }).min() {
            throw Fault(
                description:
                    "unknown key \"\(unknown)\"; valid keys: \(known.sorted().joined(separator: ", "))")
        }
        do {
            return try JSONDecoder().decode(NodeConfiguration.self, from: data)
        } catch let DecodingError.typeMismatch(type, context), let DecodingError.valueNotFound(type, context) {
            let place = context.codingPath.map(\.stringValue).joined(separator: ".")
            throw Fault(description: "the value of \"\(place)\" is not of the type \(type)")
        } catch DecodingError.dataCorrupted(let context) where context.codingPath.isEmpty {
            // Foundation reports a fraction for an integer in this way.
            throw Fault(description: "the value of \"replicas\" is not a whole number, or \"weight\" is too large")
        } catch {
            throw Fault(description: "a value is not usable: \(error)")
        }
    }

    private static func syntaxFault(in data: Data) -> Fault {
        let text = Array(data)
        let end = text.lastIndex { !" \t\r\n".utf8.contains($0) }
        guard let end else { return Fault(description: "the file is empty") }
        guard let place = StateJSON.offsetOfMistake(in: text) else { return Fault(description: "invalid JSON") }
        let line = text.prefix(min(place, end)).count { $0 == UInt8(ascii: "\n") } + 1
        guard place <= end else { return Fault(description: "line \(line): unexpected end of file") }
        let isComment = ["//", "/*", "#"].contains { text.dropFirst(place).starts(with: $0.utf8) }
        return Fault(description: "line \(line): \(isComment ? "JSON does not allow comments" : "invalid JSON")")
    }

    /// Merges in the environment: its values and lists replace those of the file.
    package mutating func replace(with environment: NodeConfiguration) {
        if environment.seeds != nil { seeds = nil }
        if environment.dns != nil { dns = nil }
        if environment.adminHosts != nil { adminHosts = nil }
        add(environment)
    }

    /// Merges in flags: single values replace those of the file, and lists are appended.
    package mutating func add(_ flags: NodeConfiguration) {
        name = flags.name ?? name
        listen = flags.listen ?? listen
        advertise = flags.advertise ?? advertise
        seeds = (seeds ?? []) + (flags.seeds ?? [])
        dns = (dns ?? []) + (flags.dns ?? [])
        cluster = flags.cluster ?? cluster
        certificate = flags.certificate ?? certificate
        key = flags.key ?? key
        authority = flags.authority ?? authority
        secret = flags.secret ?? secret
        formerSecret = flags.formerSecret ?? formerSecret
        shutdownTime = flags.shutdownTime ?? shutdownTime
        zone = flags.zone ?? zone
        weight = flags.weight ?? weight
        labels = (labels ?? [:]).merging(flags.labels ?? [:]) { _, flag in flag }
        status = flags.status ?? status
        logLevel = flags.logLevel ?? logLevel
        admin = flags.admin ?? admin
        adminHosts = (adminHosts ?? []) + (flags.adminHosts ?? [])
        store = flags.store ?? store
        ownership = flags.ownership ?? ownership
        replicas = flags.replicas ?? replicas
        partition = flags.partition ?? partition
    }
}

// MARK: - Building the node

extension NodeConfiguration {
    /// Creates the node. Names, hosts and certificates are checked when it runs.
    ///
    /// - Parameter sharesStore: whether the hub has a store that all nodes use.
    /// - Throws: ``Fault`` if something is missing or contradicts something else.
    package func node(
        sharesStore: Bool = false, log: @escaping @Sendable (String) -> any LogHandler
    ) throws(Fault) -> Node {
        let defaults = ProgramDefaults.current
        let name = sharesStore ? name : defaults.name(for: self)
        var logger = Logger(label: "phub", factory: log)
        logger.logLevel = try level()
        let findsInStore = secret != nil && sharesStore
        let node = Node(
            name: name.map { NodeName($0) } ?? .automatic,
            listen: try listening(isOpen: findsInStore || (secret != nil && hasSeeds)), advertise: advertise,
            discovery: .all([try discovery(), findsInStore ? .sharedStore : .none]),
            cluster: ClusterName(cluster ?? "default"), tls: try tls(),
            traits: NodeTraits(weight: try weighed(), zone: zone, labels: defaults.labels(for: self)),
            status: directory, logger: logger)
        guard let shutdownTime else { return node }
        guard abs(shutdownTime) < 1e9 else { throw Fault(description: "the shutdown time must be a number of seconds") }
        node.shutdownTime = .seconds(shutdownTime)
        return node
    }

    var hasSeeds: Bool { !(seeds ?? []).isEmpty || !(dns ?? []).isEmpty }

    package var directory: StatusDirectory { status.map(StatusDirectory.init) ?? .standard }

    /// The configuration of the admin API; `nil` if it is disabled.
    func administration() throws(Fault) -> AdminConfiguration? {
        var settings = AdminConfiguration(directory: directory, hosts: adminHosts ?? [])
        guard let admin else { return settings }
        if admin == "off" { return nil }
        let (host, port) = try Self.split(admin, "admin")
        settings.listen = host == "*" ? .allInterfaces(port) : .address(host, port)
        return settings
    }

    private func listening(isOpen: Bool) throws(Fault) -> Listen {
        guard let listen else { return isOpen ? .allInterfaces : .loopback(0) }
        let (host, port) = try Self.split(listen, "listen")
        return host == "*" ? .allInterfaces(port) : .address(host, port)
    }

    private func discovery() throws(Fault) -> Discovery {
        var ways = [Discovery.seeds(seeds ?? [])]
        for name in dns ?? [] {
            let (host, port) = try Self.split(name, "dns")
            ways.append(.dns(host, port: port))
        }
        return .all(ways)
    }

    private func tls() throws(Fault) -> TLS? {
        // A database address here would be taken for a file name, and the error would show its password.
        if authority?.contains("://") == true {
            throw Fault(description: "authority is the file of a CA; for a database, set ownership to store")
        }
        guard secret != nil || formerSecret == nil else { throw Fault(description: "a former secret needs a secret") }
        do throws(HubError) {
            switch (certificate, key, authority, secret) {
            case (nil, nil, nil, nil): return nil
            case (nil, nil, _, let secret?):
                let tls = try TLS.secret(secret, former: formerSecret)
                return authority.map(tls.alsoTrusting(authority:)) ?? tls
            case (let certificate?, let key?, let authority?, _):
                var tls = TLS(certificateChain: certificate, privateKey: key, authority: authority)
                if let secret { tls = try tls.alsoTrusting(secret: secret) }
                if let formerSecret { tls = try tls.alsoTrusting(formerSecret: formerSecret) }
                return tls
            default: break
            }
        } catch {
            throw Fault(description: error.message)
        }
        throw Fault(description: "certificate, key and authority must be set together")
    }

    private func weighed() throws(Fault) -> Double {
        let weight = weight ?? 1
        guard weight.isFinite, weight >= 0 else { throw Fault(description: "the weight must be 0 or more") }
        return weight
    }

    private func level() throws(Fault) -> Logger.Level {
        guard let logLevel else { return .warning }
        guard let level = Logger.Level(rawValue: logLevel) else {
            let levels = Logger.Level.allCases.map(\.rawValue).joined(separator: ", ")
            throw Fault(description: "unknown log level \"\(logLevel)\"; use one of \(levels)")
        }
        return level
    }

    private static func split(_ text: String, _ what: String) throws(Fault) -> (host: String, port: Int) {
        let fault = Fault(description: "\(what): \"\(text)\" is not host:port, or [host]:port for IPv6")
        guard let colon = text.lastIndex(of: ":"), let port = Int(text[text.index(after: colon)...])
        else { throw fault }
        var host = String(text[..<colon])
        let isBracketed = host.hasPrefix("[") && host.hasSuffix("]")
        if isBracketed { host = String(host.dropFirst().dropLast()) }
        guard !host.isEmpty, isBracketed || !host.contains(":") else { throw fault }
        return (host, port)
    }
}
