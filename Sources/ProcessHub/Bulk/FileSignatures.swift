// SPDX-License-Identifier: Apache-2.0

/// Recognizes the files that people mistake for text, so that an import can say what to do with them.
enum FileSignatures {
    private static let compressed = "it is compressed with"
    private static let notText = "; export its table as CSV"
    /// The first bytes of each, as Latin-1.
    private static let signatures = [
        ("\u{1F}\u{8B}", "\(compressed) gzip; unpack it, or pipe it from gunzip -c"),
        ("(\u{B5}/\u{FD}", "\(compressed) zstd; unpack it"),
        ("\u{FD}7zXZ", "\(compressed) xz; unpack it"),
        ("BZh91AY", "\(compressed) bzip2; unpack it"),
        ("7z\u{BC}\u{AF}", "\(compressed) 7-Zip; unpack it"),
        ("PK\u{3}\u{4}", "it is a compressed zip archive or a workbook such as .xlsx; unpack it, or save it as CSV"),
        ("\u{D0}\u{CF}\u{11}\u{E0}", "it is an Excel workbook; save it as CSV"),
        ("SQLite format 3\0", "it is a SQLite database\(notText)"),
        ("PGDMP", "it is an archive of pg_dump\(notText)"),
        ("PGCOPY\n\u{FF}", "it has PostgreSQL's binary format\(notText)"),
        ("PAR1\u{15}", "it is a Parquet file\(notText)"),
        ("%PDF-", "it is a PDF document\(notText)"),
        ("\u{FF}\u{FE}\0\0", "it is UTF-32; save the file as UTF-8"),
        ("\0\0\u{FE}\u{FF}", "it is UTF-32; save the file as UTF-8"),
    ]
    static let longestBytes = 16

    /// What a file with this start is, and what to do; `nil` if it may be text.
    static func advice(for start: [UInt8]) -> String? {
        signatures.first { start.starts(with: $0.0.unicodeScalars) { UInt32($0) == $1.value } }?.1
    }
}
