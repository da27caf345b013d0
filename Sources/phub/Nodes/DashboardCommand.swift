// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import Foundation

/// Prints the link to a node's dashboard.
struct DashboardCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "dashboard", abstract: "Prints a link that shows a node in a browser.",
        discussion: """
            The link has the API's token after the #, which no browser sends to anybody: whoever has the link can do what \
            phub can. With --read-only it can only look.
            """)

    @OptionGroup var options: AccessOptions

    func run() async throws { print(try options.admin.client(access: options.access).target.dashboard) }
}

extension AdminTarget {
    /// The dashboard URL, with the token in the fragment, which browsers do not send.
    var dashboard: String {
        let place = host.contains(":") ? "[\(host)]" : host
        let plain = token.addingPercentEncoding(withAllowedCharacters: .alphanumerics) ?? ""
        return "\(authority == nil ? "http" : "https")://\(place):\(port)/#\(plain)"
    }
}
