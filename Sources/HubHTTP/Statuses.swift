// SPDX-License-Identifier: Apache-2.0

package import HTTPTypes
package import HubCore

extension HubError.Code {
    /// The HTTP status with which the admin API and the gateway report this error.
    package var status: HTTPResponse.Status {
        switch self {
        case .unknownProcess: .notFound
        case .alreadyStarted, .wrongKind, .processStopped, .stale, .rolledBack, .deadlock, .deferred: .conflict
        case .tooLarge: .contentTooLarge
        case .startFailed, .undecodableResult, .unencodableResult, .expired, .replyGone, .keyReused,
            .unsavableState:
            .unprocessableContent
        case .overloaded, .partitioned, .nodeNotRunning, .nodeStopped, .noOwner, .cancelled, .connectionLost,
            .notStored, .trapped, .quarantined, .backingOff, .gaveUp:
            .serviceUnavailable
        case .deadlineExceeded: .gatewayTimeout
        case .internalFault: .internalServerError
        default: .badRequest
        }
    }
}
