// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import Foundation
internal import HubAdmin

extension Phub {
    /// Like the usual `main`, but a command with `--json` prints its error as the API does.
    static func main() async {
        do {
            var command = try await asyncParseAsRoot()
            if var command = command as? any AsyncParsableCommand { try await command.run() } else { try command.run() }
        } catch {
            let code = exitCode(for: error)
            guard CommandLine.arguments.prefix(while: { $0 != "--" }).contains("--json"), !code.isSuccess,
                !(error is ExitCode)
            else { exit(withError: error) }
            Screen.print(json(of: error))
            exit(withError: code)
        }
    }

    static func json(of error: any Error) -> Data {
        let fault = error as? AdminTarget.Fault
        if let json = fault?.json { return json }
        let plain = FaultAnswer.Fault(
            code: fault?.code ?? (exitCode(for: error) == .validationFailure ? "usage" : "failed"),
            message: message(for: error), outcome: fault?.outcome ?? "notExecuted")
        return ((try? JSONLine.bytes(["error": plain])) ?? Data()).dropLast()
    }
}
