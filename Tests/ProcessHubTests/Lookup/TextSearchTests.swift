// SPDX-License-Identifier: Apache-2.0

import ProcessHub
import Testing

@Suite("TextSearch")
struct TextSearchTests {
    @Test(
        "it finds what a search of the text in lower case finds",
        arguments: ["a", "Z[", "@", "er-7", "É", "e\u{301}", "東"])
    func agrees(typed: String) {
        let texts = ["", "A", "z[", "Z{", "`", "@", "WorkER-77", "er-", "café", "CAFE\u{301}", "cafe", "東京 A"]
        let search = TextSearch(typed)
        #expect(texts.filter(search.matches) == texts.filter { $0.lowercased().contains(typed.lowercased()) })
    }
}
