// SPDX-License-Identifier: Apache-2.0

@testable import HubSimulator

/// Where planted bugs show within a few seeds. Those that are missing take more: `dev/long/simulate.sh planted` looks
/// for all.
enum Findings {
    static let worlds: [PlantedBug: SmallWorld] = [
        .timersBeforeMessages: SmallWorld(profile: .pausing, nodes: 4, seed: 16),
        .everyoneSettlesAnew: SmallWorld(profile: .flapping, nodes: 4, seed: 3),
        .deadAreForgotten: SmallWorld(profile: .partitions, seed: 5),
        .deafToItsOwnDeath: SmallWorld(profile: .partitions, seed: 12),
        .suspicionTakenForDeath: SmallWorld(seed: 3),
        .neverRefutes: SmallWorld(seed: 1),
        .oneWitnessIsEnough: SmallWorld(profile: .flapping, nodes: 4, seed: 7),
        .hastySuspicion: SmallWorld(profile: .pausing, seed: 15),
        .leaveTakenForDeath: SmallWorld(profile: .calm, seed: 9),
        .connectedIsMember: SmallWorld(seed: 3),
        .versionsBeginAgain: SmallWorld(seed: 12),
        .neverDoubts: SmallWorld(profile: .pausing, seed: 5),
        .companionsDoNotCount: SmallWorld(profile: .pausing, seed: 5),
        .nothingIsRepeated: SmallWorld(seed: 11),
        .oldConnectionIsRead: SmallWorld(profile: .pausing, seed: 15),
        .orderOfADictionary: SmallWorld(seed: 10),
    ]

    /// Those that are looked for each time; the other ones in a thorough run.
    static let quick: [PlantedHubBug] = [.oneHolderIsEnough, .servesAfterSealing]

    static let stateSeeds: [PlantedStateBug: UInt64] = [
        .nothingIsRead: 22, .higherEpochWins: 35, .rosterIsForgotten: 60,
    ]

    static let hubWorlds: [PlantedHubBug: SmallWorld] = [
        .oneHolderIsEnough: SmallWorld(seed: 4),
        .hubTimersBeforeMessages: SmallWorld(profile: .pausing, seed: 5),
        .hubOrderOfADictionary: SmallWorld(seed: 3),
        .hashesMissCopies: SmallWorld(seed: 3),
        .servesAfterSealing: SmallWorld(profile: .moves, seconds: 12, seed: 7),
        .answersBeforeCopies: SmallWorld(profile: .copies, seconds: 15, seed: 35),
        .nobodyIsMissing: SmallWorld(profile: .quorums, seconds: 12),
    ]
}
