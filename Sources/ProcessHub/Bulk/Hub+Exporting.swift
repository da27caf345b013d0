// SPDX-License-Identifier: Apache-2.0

internal import Foundation
package import HubCore
internal import Synchronization

// Performs the steps of an export on a node. See `BulkSteps.swift`.
extension Hub {
    /// What the entities that were read have beside the states of this release's type.
    private final class Rest: Sendable {
        let byEntity = Mutex<[ChildID: (work: BulkDetails, unknownProperty: String?)]>([:])
    }

    package func exportPage(of kind: ProcessKind, _ terms: QueryTerms) async throws -> BulkPage {
        try await exportPage(of: entityType(of: kind), terms)
    }

    func exportPage<E: Entity>(of type: E.Type, _ terms: QueryTerms) async throws -> BulkPage {
        let rest = Rest()
        var reader = try EntityReader(type, in: runtime)
        reader.noteRest = { id, systemState, unknown in
            let activities = systemState.allSends.count(where: \.isActivity)
            let work = BulkDetails(
                timers: systemState.allTimers.count { !$0.isOfLibrary && $0.setter != .initializer }
                    + systemState.watches.count,
                sends: systemState.allSends.count { !$0.receiver.kind.isSystem } - activities, activities: activities)
            rest.byEntity.withLock { $0[id] = (work, unknown) }
        }
        let found = try await matches(terms, reader, withStates: true)
        var page = BulkPage(next: found.next)
        var failures = found.gaps.map { BulkFailure($0.id, $0.error) }
        var (lines, details, large) = ("", BulkDetails(), [String]())
        var nextYield = 0
        for case (let key, let contents?) in found.items {
            if lines.utf8.count >= nextYield {
                nextYield = lines.utf8.count + BulkLimits.bytesBetweenYields
                await Task.yield()
            }
            let id = ChildID(entity: key, of: reader.table.set.kind)
            let own = rest.byEntity.withLock { $0[id] }
            do {
                if let path = own?.unknownProperty {
                    throw StateJSON.fault(
                        "this release lacks its property \(path): ask a node of a release that has it")
                }
                let state = try exactJSON(of: contents.state)
                let version = StateJSON.literal("\(E.stateVersion)")
                let line = StateJSON.object(["key": .string(key), "state": state, "stateVersion": version]).text
                lines += line
                lines += "\n"
                page.count += 1
                details = details + (own?.work ?? BulkDetails())
                // No value is stored with many times the bytes of its JSON.
                guard 16 * line.utf8.count > StateImport.stateBytes else { continue }
                let bytes = try runtime.calls.stateCodec.encode(contents.state)
                if (try? StateImport(bytes, stateVersion: E.stateVersion)) == nil { large.append(id.rawValue) }
            } catch {
                let why = "\(id) cannot be exported: \((error as? HubError)?.message ?? "\(error)")"
                failures.append(BulkFailure(id, HubError(.unencodableResult, why, outcome: .notExecuted)))
            }
        }
        (page.lines, page.details, page.ids, page.failures) = (lines, details, large, failures)
        return page
    }

    /// Encodes a state, and checks that an import would read the same state.
    private func exactJSON<State: Codable>(of state: State) throws -> StateJSON {
        let json = try StateJSON(encoding: state)
        guard try StateJSON.isSame(json.decoded(in: node.actorSystem), state) else {
            throw StateJSON.fault("it has a value that JSON would change, such as a relative URL")
        }
        return json
    }
}
