// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import HubCommand
import Testing

@testable import phub

@Suite("RepeatedOptions")
struct RepeatedOptionsTests {
    @Test(
        "two values for a single option are refused, and lists, flags and equal values are not",
        arguments: [
            ("restore f --hub a --hub b", true), ("ps --status=a --json --status b --status a", true),
            ("set-aside --limit 1 --limit 2", true),
            ("erase x --via a --via b", true), ("restore f --id a --id b", false), ("ps --hub a --hub a", false),
            ("stop --yes a --yes", false), ("restore --id a --id b --help", false),
            ("call a m -- --hub a --hub b", false),
        ])
    func repeated(line: String, isRefused: Bool) {
        let words = line.split(separator: " ").map(String.init)
        #expect(((try? Phub.refuseRepeatedOptions(in: words)) == nil) == isRefused)
    }

    @Test(
        "a node refuses two values for a flag or a label",
        arguments: [
            ("--name a --name b", true), ("--name a --label k=v --label k=w", true),
            ("--name a --label k=v --label l=w --seed 127.0.0.1:1 --seed 127.0.0.1:2", false),
        ])
    func node(line: String, isRefused: Bool) {
        let words = line.split(separator: " ").map(String.init)
        #expect(((try? NodeOptions.refuseRepeats(in: words)) == nil) == isRefused)
    }
}
