// SPDX-License-Identifier: Apache-2.0

package import HTTPTypes

extension HTTPFields {
    /// Those of a response with server-sent events. Without the second, nginx holds the events back.
    package static var eventStream: HTTPFields {
        var fields: HTTPFields = [.contentType: "text/event-stream"]
        if let nginx = HTTPField.Name("X-Accel-Buffering") { fields[nginx] = "no" }
        return fields
    }
}
