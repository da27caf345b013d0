// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import ProcessHub

/// The demo's process with a bug. `phub node` does not run it, because any caller could end the node.
distributed actor Divider: HubProcess {
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    distributed func divide(_ number: Int, by divisor: Int) -> Int { number / divisor }
}
