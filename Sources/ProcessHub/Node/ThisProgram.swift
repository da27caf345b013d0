// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// Gives the command-line targets this program's version, from modules that they do not import.
package enum ThisProgram {
    /// The package's version, and the build, which tells programs apart.
    package static let version = "ProcessHub 2.0.0, build \(build)"
    package static let build = String(Release.current.number, radix: 16)
}
