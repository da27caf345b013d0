// SPDX-License-Identifier: Apache-2.0

extension HubMachine {
    /// Handles an answer of the authority, or a change in this node's connection to it.
    mutating func authority(_ answer: AuthorityAnswer) {
        switch answer {
        // The node lost its quorum or its authority while the claims were pending, so it claims again later.
        case .granted(let instances) where hub.isHalted:
            for instance in instances { _ = hosting.putOff(instance, .zero, &hub) }
        case .granted(let instances): for instance in instances { hosting.granted(instance, &hub) }
        case .refused(let instances, let wait): for instance in instances { hosting.refused(instance, wait, &hub) }
        case .outdated(let instances, let epoch): hosting.outdated(instances, by: epoch, &hub)
        case .freed(let instances): for instance in instances { hosting.freed(instance, &hub) }
        case .lost: become(isAuthorityLost: true)
        case .selfFenced:
            changeSelfFencing { [isLost = hub.isAuthorityLost] in $0.lacksAuthority = isLost }
            take(SavingEvent.doubted)
        case .regained:
            become(isAuthorityLost: false)
            changeSelfFencing { $0.lacksAuthority = false }
        }
    }

    /// Has all children checked again, which suspends or resumes their instances.
    private mutating func become(isAuthorityLost isLost: Bool) {
        hub.isAuthorityLost = isLost
        resumesOnceConfirmed = !isLost
        requests.wakeOperations(&hub)
        beginSweep()
    }
}
