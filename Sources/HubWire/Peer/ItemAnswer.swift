// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// The wire format of ``ItemAnswer``, the result of starting, stopping or changing one process, from the node that owns
// it. An answer begins with `place`, the child's index in its chunk of the request. Then comes 0 for `outdated`, if the
// owner has an entry newer than the request, or 1 for `decided`.
//
// Each answer is length-prefixed, so an unknown one from a newer version is skipped as if it had been lost. The
// requesting node retries, and reports an unknown outcome at its deadline.

extension ItemAnswer {
    func encode(into writer: inout ByteWriter) throws(WireFault) {
        try writer.fields { writer throws(WireFault) in
            writer.u8(place)
            switch result {
            case .outdated(let stamp):
                writer.u8(0)
                writer.stamp(stamp)
            case .decided(let outcome, let stamp):
                writer.u8(1)
                writer.stamp(stamp)
                try outcome.encode(into: &writer)
            }
        }
    }

    /// Returns `nil` for an answer known only to newer versions.
    init?(from reader: inout ByteReader) throws(WireFault) {
        var fields = try reader.fields()
        let place = try fields.u8()
        let tag = try fields.u8()
        guard tag <= 1 else { return nil }
        let stamp = try fields.stamp()
        if tag == 0 {
            self.init(place: place, result: .outdated(stamp))
        } else {
            guard let outcome = try ChildOutcome(from: &fields) else { return nil }
            self.init(place: place, result: .decided(outcome, stamp: stamp))
        }
        try fields.skipExtensionFields()
    }
}

/// The first byte of a `ChildOutcome`. The numbers never change.
private enum OutcomeTag: UInt8 {
    case started = 0
    case stopped = 1
    case changed = 2
    case failed = 3
}

extension ChildOutcome {
    func encode(into writer: inout ByteWriter) throws(WireFault) {
        switch self {
        case .started(let route, let holders):
            writer.u8(OutcomeTag.started.rawValue)
            try writer.route(route)
            writer.varint(UInt64(max(0, holders)))
        case .stopped(let hosts, let holders):
            writer.u8(OutcomeTag.stopped.rawValue)
            try writer.rowCount(hosts.count)
            try writer.names(hosts)
            writer.varint(UInt64(max(0, holders)))
        case .changed(let holders):
            writer.u8(OutcomeTag.changed.rawValue)
            writer.varint(UInt64(max(0, holders)))
        case .failed(let fault):
            writer.u8(OutcomeTag.failed.rawValue)
            try fault.encode(into: &writer)
        }
    }

    init?(from reader: inout ByteReader) throws(WireFault) {
        switch OutcomeTag(rawValue: try reader.u8()) {
        case .started: self = .started(try reader.route(), holders: try reader.holders())
        case .stopped:
            let hosts: [NodeName] = try reader.names(try reader.rowCount())
            self = .stopped(hosts: hosts, holders: try reader.holders())
        case .changed: self = .changed(holders: try reader.holders())
        case .failed:
            guard let fault = try ChildFault(from: &reader) else { return nil }
            self = .failed(fault)
        case nil: return nil
        }
    }
}

extension ByteReader {
    fileprivate mutating func holders() throws(WireFault) -> Int { Int(clamping: try varint()) }
}

/// The first byte of a `ChildFault`. The numbers never change.
private enum FaultTag: UInt8 {
    case alreadyStarted = 0
    case alreadyStartedWithRoute = 1
    case duplicate = 2
    case unknown = 3
    case startFailed = 4
    case noOwner = 5
    case tooManyHops = 6
    case deadlinePassed = 7
    case deadlinePassedAfterAcceptance = 8
    case rolledBack = 9
    case partitioned = 10
    case leaving = 11
    case overloaded = 12
    case refused = 13
    case unknownParent = 14
}

extension ChildFault {
    fileprivate func encode(into writer: inout ByteWriter) throws(WireFault) {
        switch self {
        case .alreadyStarted(nil): writer.u8(FaultTag.alreadyStarted.rawValue)
        case .alreadyStarted(let route?):
            writer.u8(FaultTag.alreadyStartedWithRoute.rawValue)
            try writer.route(route)
        case .duplicate: writer.u8(FaultTag.duplicate.rawValue)
        case .unknown: writer.u8(FaultTag.unknown.rawValue)
        case .startFailed(let fault, let node):
            writer.u8(FaultTag.startFailed.rawValue)
            try writer.name(node)
            fault.encode(into: &writer)
        case .noOwner: writer.u8(FaultTag.noOwner.rawValue)
        case .tooManyHops: writer.u8(FaultTag.tooManyHops.rawValue)
        case .deadlinePassed(let accepted):
            writer.u8((accepted ? FaultTag.deadlinePassedAfterAcceptance : .deadlinePassed).rawValue)
        case .inDoubt: writer.u8(FaultTag.deadlinePassed.rawValue)  // Only a requester concludes this, for its caller.
        case .rolledBack: writer.u8(FaultTag.rolledBack.rawValue)
        case .partitioned: writer.u8(FaultTag.partitioned.rawValue)
        case .leaving: writer.u8(FaultTag.leaving.rawValue)
        case .overloaded: writer.u8(FaultTag.overloaded.rawValue)
        case .unknownParent(let parent):
            writer.u8(FaultTag.unknownParent.rawValue)
            try writer.name(parent)
        case .refused(let text):
            writer.u8(FaultTag.refused.rawValue)
            writer.text(text, cutTo: Limits.errorTextBytes)
        }
    }

    fileprivate init?(from reader: inout ByteReader) throws(WireFault) {
        switch FaultTag(rawValue: try reader.u8()) {
        case .alreadyStarted: self = .alreadyStarted(nil)
        case .alreadyStartedWithRoute: self = .alreadyStarted(try reader.route())
        case .duplicate: self = .duplicate
        case .unknown: self = .unknown
        case .startFailed:
            let node: NodeName = try reader.name()
            guard let fault = try StartFault(from: &reader) else { return nil }
            self = .startFailed(fault, on: node)
        case .noOwner: self = .noOwner
        case .tooManyHops: self = .tooManyHops
        case .deadlinePassed: self = .deadlinePassed(accepted: false)
        case .deadlinePassedAfterAcceptance: self = .deadlinePassed(accepted: true)
        case .rolledBack: self = .rolledBack
        case .partitioned: self = .partitioned
        case .leaving: self = .leaving
        case .overloaded: self = .overloaded
        case .unknownParent: self = .unknownParent(try reader.name())
        case .refused: self = .refused(try reader.text(limit: Limits.errorTextBytes))
        case nil: return nil
        }
    }
}

/// The first byte of a `StartFault`. The numbers never change.
private enum StartFaultTag: UInt8 {
    case unknownKind = 0
    case undecodableArguments = 1
    case initializerThrew = 2
    case timedOut = 3
    case nodeLeaves = 4
}

extension StartFault {
    fileprivate func encode(into writer: inout ByteWriter) {
        switch self {
        case .unknownKind: writer.u8(StartFaultTag.unknownKind.rawValue)
        case .undecodableArguments(let text):
            writer.u8(StartFaultTag.undecodableArguments.rawValue)
            writer.text(text, cutTo: Limits.errorTextBytes)
        case .initializerThrew(let text):
            writer.u8(StartFaultTag.initializerThrew.rawValue)
            writer.text(text, cutTo: Limits.errorTextBytes)
        case .timedOut: writer.u8(StartFaultTag.timedOut.rawValue)
        case .nodeLeaves: writer.u8(StartFaultTag.nodeLeaves.rawValue)
        }
    }

    fileprivate init?(from reader: inout ByteReader) throws(WireFault) {
        switch StartFaultTag(rawValue: try reader.u8()) {
        case .unknownKind: self = .unknownKind
        case .undecodableArguments: self = .undecodableArguments(try reader.text(limit: Limits.errorTextBytes))
        case .initializerThrew: self = .initializerThrew(try reader.text(limit: Limits.errorTextBytes))
        case .timedOut: self = .timedOut
        case .nodeLeaves: self = .nodeLeaves
        case nil: return nil
        }
    }
}
