// SPDX-License-Identifier: Apache-2.0

internal import HubAdmin
internal import ProcessHub

extension ShownProcess {
    /// What `phub lookup` prints below the table.
    var details: [String] {
        var lines = [trouble()].compactMap(\.self)
        if let replicas, replicas.count > 1 {
            lines.append("replicas: " + replicas.map { "\($0.node) (\($0.role))" }.joined(separator: ", "))
        }
        return lines.map(\.escaped)
    }
}
