// SPDX-License-Identifier: Apache-2.0

/// Decides where a job runs while the members' configurations declare different jobs, as during a rolling deploy. A job
/// is scheduled work, which runs as an entity with a timer. It is pinned to a member that declares it, unless all
/// possible hosts do.
package enum JobPlacement: Equatable, Sendable {
    /// No member declares the job.
    case removed
    /// Every member that could host the job declares it.
    case anywhere
    case pinned(NodeName)
    /// The members that declare the job currently accept no processes.
    case waiting

    package init(of job: String, among members: [(member: Member, jobs: Set<String>)]) {
        // Placement already avoids a member without jobs, which lacks their kind.
        let hosts = members.filter { $0.member.traits.weight > 0 && !$0.jobs.isEmpty }
        let open = hosts.filter { $0.member.service == .inService }
        let declaring = open.filter { $0.jobs.contains(job) }
        if !hosts.isEmpty, hosts.allSatisfy({ $0.jobs.contains(job) }) {
            self = .anywhere
        } else if let first = declaring.map(\.member.name).min() {
            self = .pinned(first)
        } else if members.contains(where: { $0.jobs.contains(job) }) {
            self = .waiting
        } else {
            self = .removed
        }
    }

    /// The members to place jobs among. A self-fenced one gets no processes, so it counts like one that is cordoned.
    ///
    /// - Parameter leftOut: see ``HubMachine/leftOutMembers``.
    package static func members(_ members: [Member], leftOut: Set<NodeName>) -> [Member] {
        members.map { member in
            var member = member
            // `damped` is the status of a cordoned member.
            if member.service == .inService, leftOut.contains(member.name) { member.service = .damped }
            return member
        }
    }

    /// Whether a job's timer and its run may be dropped. A member that has not answered may declare the job.
    package static func drops(
        _ job: String, after answers: [(member: Member, jobs: Set<String>)], of members: [Member]
    ) -> Bool {
        answers.count == members.count && JobPlacement(of: job, among: answers) == .removed
    }
}
