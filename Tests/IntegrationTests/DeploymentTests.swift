// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Foundation
import HubCommand
import ProcessHub
import Testing

/// The image and the manifest for Kubernetes beside what the program takes and does.
@Suite("Deployment")
struct DeploymentTests {
    private let image = (try? Repository.text(of: "Dockerfile")) ?? ""
    private let manifest = (try? Repository.text(of: "deploy/kubernetes.yaml")) ?? ""

    /// What stands behind each `name:` of the manifest.
    private func values(_ name: String) -> [String] {
        manifest.components(separatedBy: "\n").compactMap { line in
            let line = line.trimmingCharacters(in: CharacterSet(charactersIn: " -"))
            return line.hasPrefix("\(name): ") ? String(line.dropFirst(name.count + 2)) : nil
        }
    }

    /// What the containers of one pod are started with.
    private func arguments() -> [String] {
        manifest.components(separatedBy: "\n").map { $0.trimmingCharacters(in: .whitespaces) }
            .filter { $0.hasPrefix("- --") }
            .map { $0.dropFirst(2).replacingOccurrences(of: "$(POD_NAME)", with: "phub-0") }
    }

    @Test("the program takes the arguments of the manifest, and listens on its ports")
    func settings() throws {
        let settings = try NodeOptions.parse(arguments()).settings()
        let service = try #require(values("serviceName").first)
        #expect(settings.name == "phub-0.\(service)")
        #expect(settings.certificate == "/tls/phub-0.\(service).pem" && settings.key == "/tls/phub-0.\(service).key")
        let listening = [settings.listen, settings.admin].compactMap { $0?.split(separator: ":").last.map(String.init) }
        #expect(values("port").filter { $0.allSatisfy(\.isNumber) } == listening)
        #expect(values("containerPort") == listening)
        #expect(settings.dns == ["\(service):\(listening[0])"])
        #expect(image.contains("EXPOSE \(listening.joined(separator: " "))\n"))
    }

    @Test("a probe asks for a path that the program has")
    func probes() throws {
        let description = try Repository.text(of: "openapi.yaml")
        #expect(values("path") == ["/ready", "/live"])
        for path in values("path") { #expect(description.contains("\n  \(path):\n"), "\(path)") }
    }

    @Test("a pod has the time that a node takes to leave")
    func times() throws {
        let grace = try #require(values("terminationGracePeriodSeconds").first.flatMap { Int($0) })
        let wait = try #require(manifest.firstMatch(of: #/command: \[sleep, "(\d+)"\]/#).flatMap { Int($0.output.1) })
        #expect(Duration.seconds(grace) >= Limits.leaving + .seconds(wait) + .seconds(5))
    }

    @Test("rollouts and evictions are slower than the cache of the name server")
    func pace() throws {
        let probe = try #require(manifest.firstMatch(of: #/(?s)readinessProbe:(.*)livenessProbe:/#)).output.1
        #expect(probe.firstMatch(of: #/initialDelaySeconds: (\d+)/#).flatMap { Int($0.output.1) } ?? 0 >= 30)
    }

    @Test("a pod that is not ready keeps no other from being created")
    func lostMachine() {
        #expect(values("podManagementPolicy") == ["Parallel"])
    }

    @Test("the image is a placeholder that no registry serves, and the guide replaces it")
    func placeholder() throws {
        let name = try #require(values("image").first)
        #expect(values("image") == [name, name] && name.prefix { $0 != "/" }.hasSuffix(".invalid"))
        #expect(try Repository.text(of: "Sources/ProcessHub/ProcessHub.docc/Kubernetes.md").contains("s|\(name)|"))
    }

    @Test("the image that runs has the system's trust roots")
    func trustRoots() {
        #expect(image.components(separatedBy: "\nFROM ").last?.contains(" ca-certificates ") == true)
    }

    @Test("the tokens are mounted where the image's user looks for them")
    func user() throws {
        let user = try #require(values("runAsUser").first)
        #expect(image.contains("\nUSER \(user):\(user)\n"))
        #expect(manifest.contains("install -m 600 /admin/*token /tmp/phub-\(user)/\n"))
        #expect(manifest.contains("install -m 600 {} /tmp/phub-\(user)/tokens/ "))
    }

    @Test("the image has the driver for PostgreSQL and the program that reports a crash")
    func contents() {
        #expect(["--traits Postgres", " libpq-dev ", " libpq5 "].allSatisfy { image.contains($0) })
        #expect(image.contains("/swift-backtrace-static /image/") && image.contains(" /image/ /usr/local/bin/\n"))
        #expect(image.contains("swift-backtrace=/usr/local/bin/swift-backtrace-static\n"))
    }

    @Test("the guide makes each secret that the manifest needs")
    func secrets() throws {
        let guide = try Repository.text(of: "Sources/ProcessHub/ProcessHub.docc/Kubernetes.md")
        let store = try #require(manifest.firstMatch(of: #/(?s)PHUB_STORE.*?name: (\S+)\s+key: (\S+)/#)).output
        for secret in values("secretName") + ["\(store.1) --from-literal=\(store.2)="] {
            #expect(guide.contains("create secret generic \(secret)"))
        }
    }

    @Test("the nodes of the Compose file know each other, and have the settings of the manifest")
    func compose() throws {
        let file = try Repository.text(of: "deploy/compose.yaml")
        let pairs = file.matches(of: #/(PHUB_\w+): (.*)/#).map { (String($0.output.1), String($0.output.2)) }
        let settings = try NodeConfiguration(environment: Dictionary(uniqueKeysWithValues: pairs))
        let pod = try NodeOptions.parse(arguments()).settings()
        #expect(settings.partition == pod.partition && settings.listen == pod.listen)
        #expect(settings.authority == pod.authority && settings.store?.hasPrefix("postgresql://") == true)
        #expect(settings.seeds == file.matches(of: #/--name=(\w+)/#).map { "\($0.output.1):7946" })
    }
}
