// SPDX-License-Identifier: Apache-2.0

package import ArgumentParser
internal import Foundation
internal import Logging
package import ProcessHub

/// The command-line flags of a node.
package struct NodeOptions: ParsableArguments {
    @Option(help: "A JSON configuration file with the same settings as the flags.") package var config: String?
    @Option(help: "Unique in the cluster; with --cert the DNS name in it. Default: the host's, and a random part.")
    package var name: String?
    @Option(help: "host:port; * is all hosts, and port 0 a free one. Default: 127.0.0.1:0, or *:7946 with a secret.")
    package var listen: String?
    @Option(help: "host:port that other nodes connect to, if it differs from --listen (such as a mapped port).")
    package var advertise: String?
    @Option(name: .customLong("seed"), help: "host:port of a node to connect to; may be repeated.")
    package var seeds: [String] = []
    @Option(help: "name:port, a DNS name that resolves to node addresses; may be repeated.")
    package var dns: [String] = []
    @Option(help: "Nodes of other clusters are refused. Default: default.") package var cluster: String?
    @Option(name: .customLong("cert"), help: "The node's certificate, a PEM file.") package var certificate: String?
    @Option(help: "The certificate's key, a PEM file.") package var key: String?
    @Option(name: .customLong("ca"), help: "The CA certificate that signs all node certificates, a PEM file.")
    package var authority: String?
    @Option(help: "The node's failure domain, such as a rack or availability zone.") package var zone: String?
    @Option(help: "The node's share of processes, relative to others; 0 for none. Default: 1.")
    package var weight: Double?
    @Option(name: .customLong("label"), help: "key=value; may be repeated.") package var labels: [String] = []
    @Option(help: "Directory of the status file. Default: phub in XDG_RUNTIME_DIR, or /tmp/phub-UID.")
    package var status: String?
    @Option(help: "trace, debug, info, notice, warning, error or critical; to standard error.")
    package var logLevel: String?
    @Option(help: "host:port of the admin HTTP API that phub uses, or off. Default: 127.0.0.1:0.")
    package var admin: String?
    @Option(
        name: .customLong("admin-host"), help: "Another name of the admin API, such as a service's; may be repeated.")
    package var adminHosts: [String] = []
    @Option(help: "Where processes outlast all nodes: a postgresql:// address, or a directory of this node's own.")
    package var store: String?
    @Option(help: "Who decides where a process runs: nodes, or store to make PostgreSQL the authority. Default: nodes.")
    package var ownership: String?
    @Option(help: "On how many nodes each process has an instance, so that a crash loses no state. Default: 1.")
    package var replicas: Int?
    @Option(help: "Which side of a partition runs: \(NodeConfiguration.partitions). Default: divergence.")
    package var partition: String?
    @Option(help: "The seconds that the platform waits between its signal and its kill. Default: 30.")
    package var shutdownTime: Double?

    package init() {}

    package static let discussion = """
        Prints a line when it listens and one for each view of the cluster. SIGTERM and SIGINT shut it down \
        gracefully. Every address must be a loopback address, unless the node has certificates or a secret.

        PHUB_SECRET is the same for all nodes: make it with `openssl rand -hex 32`. With a secret and PostgreSQL, \
        nodes find each other in the database. While you change the secret, put the old one into \
        PHUB_FORMER_SECRET.

        The file is a JSON object with the keys name, listen, advertise, seeds, dns, cluster, certificate, key, \
        authority, zone, weight, labels, status, logLevel, admin, adminHosts, store, ownership, replicas, \
        partition, secret, formerSecret and shutdownTime. Its paths are relative to it.

        Each key is also a variable, such as PHUB_NAME, PHUB_LOG_LEVEL or PHUB_SEEDS, with commas \
        in lists; PHUB_CONFIG names the file. Variables replace what the file says. Flags replace single values, and \
        add to lists.

        Exit codes: 0 graceful shutdown; 64 the configuration is wrong; 69 it cannot listen on its address; 70 another \
        failure; 76 another node has its name; 77 its certificates are not usable.
        """

    package func validate() throws {
        do {
            let settings = try settings()
            _ = try settings.node(log: StreamLogHandler.standardError)
            _ = try settings.administration()
            _ = try settings.hubSettings()
        } catch {
            throw ValidationError(error.description)
        }
    }

    package func settings(
        environment: [String: String] = ProcessInfo.processInfo.environment
    ) throws(NodeConfiguration.Fault) -> NodeConfiguration {
        var settings = try NodeConfiguration(file: config, environment: environment)
        var flags = NodeConfiguration()
        flags.name = name
        flags.listen = listen
        flags.seeds = seeds
        flags.dns = dns
        flags.cluster = cluster
        flags.advertise = advertise
        flags.ownership = ownership
        flags.shutdownTime = shutdownTime
        flags.certificate = certificate
        flags.key = key
        flags.authority = authority
        flags.zone = zone
        flags.weight = weight
        flags.status = status
        flags.logLevel = logLevel
        flags.admin = admin
        flags.adminHosts = adminHosts
        flags.store = store
        flags.replicas = replicas
        flags.partition = partition
        flags.labels = try NodeConfiguration.labels(labels, from: "--label")
        settings.add(flags)
        return settings
    }
}

extension NodeConfiguration {
    /// Reads the configuration file, which a flag or a variable names, and overrides it with the environment variables.
    init(file: String?, environment: [String: String]) throws(Fault) {
        self.init()
        if let file = file ?? NodeVariables(environment).text("config") { self = try NodeConfiguration.read(file) }
        replace(with: try NodeConfiguration(environment: environment))
        guard store == nil, let variable = ProgramDefaults.current.storeVariable,
            let address = environment[variable]?.trimmingCharacters(in: .whitespacesAndNewlines), !address.isEmpty
        else { return }
        // Anything else would become the name of a directory.
        guard StoreSetting.isAddress(address) else {
            throw Fault(description: "\(variable): expected postgresql://user@host/database")
        }
        store = address
    }
}

package enum NodeExit {
    package static func code(of error: HubError) -> ExitCode {
        switch error.code {
        case .invalidConfiguration, .invalidName: ExitCode(64)
        case .listenFailed: ExitCode(69)
        case .nameTaken: ExitCode(76)
        case .untrusted: ExitCode(77)
        default: ExitCode(70)
        }
    }
}
