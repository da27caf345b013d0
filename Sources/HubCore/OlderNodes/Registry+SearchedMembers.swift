// SPDX-License-Identifier: Apache-2.0

// A node of 1.0 answers no search.
extension Registry {
    /// The other members whose release answers ``HubMessage/sought(_:_:)``.
    var searchedMembers: [NodeName] {
        peers.indices.filter { peers[$0].isMember && peers[$0].answersSearches }.map { peers[$0].name }
    }
}
