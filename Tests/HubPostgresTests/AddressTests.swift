// SPDX-License-Identifier: Apache-2.0

#if Postgres
    import Foundation
    import HubCore
    import TestPostgres
    import TestSupport
    import Testing

    @testable import HubPostgres

    @Suite("PostgreSQL's address", .needs(.postgres), WithPostgres())
    struct AddressTests {
        @Test(
            "the parameters that Supabase adds for other clients are ignored", .live,
            arguments: [
                "pgbouncer=true", "sslmode=require&supa=base-pooler.x", "pgbouncer=true&connection_limit=1",
                "supa=base-pooler.x&sslmode=require&pgbouncer=true",
            ])
        func foreign(query: String) async throws {
            let address = try #require(WithPostgres.server).address() + "?" + query
            #expect(try await LibpqDriver(address).rows(of: "select 'y'::bytea", []) == [[Array("y".utf8)]])
            #expect(try ConnectionString(address).options["sslmode"] == (query.contains("sslmode") ? "require" : nil))
        }

        @Test(
            "a value that can never work is refused at once, with what to write",
            arguments: [
                ("postgresql://u:p@db/d?sslmode=no-verify", "sslmode=require"),
                ("host=db sslmode=required", "one of disable, allow, prefer, require"),
                ("postgresql://db/d?target_session_attrs=master", "primary"),
                ("postgresql://db/d?connect_timeout=5s", "connect_timeout: write a whole number"),
                ("postgresql://db:5432,db:70000/d", "1 to 65535"),
                ("postgresql://u:p%40db/d", "a plain @ before the host"),
                ("postgresql://u@db/d&password=p", "password within its dbname"),
                ("postgresql://u:p@db:5432/d?schema=shop", "the parameter schema"),
                ("postgresql://db/d?sslMod=require", "did you mean sslmode?"),
            ])
        func refused(address: String, advice: String) {
            let error = #expect(throws: HubError.self) { try LibpqDriver(address).validate() }
            #expect(error?.code == .invalidConfiguration && error?.message.contains(advice) == true)
        }

        @Test(
            "unusual addresses that libpq takes are accepted",
            arguments: [
                "postgresql://", "postgresql:///d?host=/var/run/postgresql", "postgres://u:p@[::1]:5433,db/d?ssl=true",
                "postgresql://u%40server:p%2F@db/d?", "postgresql://u:a?supa=b@db/d", "host=a,b port=,5433 password=''",
                "host=db password='password=p'",
            ])
        func accepted(address: String) throws {
            #expect(try ConnectionString(address).options["password"] != "a")
        }

        @Test("off loopback, TLS is verified unless an sslmode is named")
        func defaultMode() throws {
            let far = [
                "postgresql://db/d", "host=localhost,db", "host=localhost hostaddr=192.0.2.1",
                "host=a,db hostaddr=::1,",
            ]
            let near = [
                "postgresql:///d", "postgresql://[::1],127.0.0.1,localhost/d", "host=/run,@x",
                "host=db hostaddr=127.0.0.1",
            ]
            for address in far + near + ["disable", "prefer", "require"].map({ "host=db sslmode=\($0)" }) {
                let isVerified = try ConnectionString(address).tls.settings.contains {
                    $0 == ("sslmode", "verify-full")
                }
                #expect(isVerified == far.contains(address), "\(address)")
            }
            #expect(try ConnectionString("host=db sslrootcert=ca.pem").tls.settings.contains { $0.1 == "ca.pem" })
        }

        @Test("an error keeps a host that was found, and loses what may be a password")
        func redaction() {
            let options = AddressOptions(["host": "db,lost", "port": "5433", "user": "user", "dbname": "shop"])
            #expect(
                options.redact(#"server at "db" (10.0.0.1), port 5433 failed for user "user"; host name "lost""#)
                    == #"server at "db" (10.0.0.1), port 5433 failed for user "…"; host name "…""#)
            #expect(options.redact("Datenbank »shop«; no such database: shop") == "Datenbank »…«; no such database: …")
            let long = String(repeating: "x", count: 70)
            #expect(AddressOptions(["user": long]).redact(#"role "\#(long.prefix(63))""#) == #"role "…""#)
        }

        /// The pieces of correct addresses. A typo leaves a piece out, replaces it, or swaps it with another.
        private static let forms = [
            ["postgresql://", "hub", ":", "SECRET", "@", "127.0.0.1", ":", "PORT", "/", "postgres"],
            ["postgresql://", "hub", "@", "127.0.0.1", ":", "PORT", "/", "postgres", "?", "password", "=", "SECRET"],
            ["host=", "127.0.0.1", " ", "port=", "PORT", " ", "user=", "hub", " ", "password", "=", "SECRET"],
        ]
        private static let signs = ["", "%40", "%3A", "%2F", "@", ":", "/", "?", "&", ";", ",", "=", " ", "#", "."]

        @Test("no mistyped address shows a part of its password", .live)
        func typos() async throws {
            let port = try #require(WithPostgres.server).port
            var random = SeededGenerator(seed: 1)
            func pick(_ count: Int) -> Int { Int(random.next() % UInt64(count)) }
            var attempts = 0
            for _ in 0..<1_500 {
                var pieces = Self.forms[pick(Self.forms.count)]
                for _ in 0...pick(2) {
                    let place = pick(pieces.count)
                    if pick(4) == 0 {
                        pieces.swapAt(place, pick(pieces.count))
                    } else if pieces[place] != "SECRET" {
                        pieces[place] = Self.signs[pick(Self.signs.count)]
                    }
                }
                let parts = [["sesame", "qzx"], ["70913", "Qzx"], ["sesame", "70913"]][pick(3)]
                let address = pieces.joined().replacing("PORT", with: "\(port)")
                    .replacing("SECRET", with: parts.joined(separator: Self.signs[pick(Self.signs.count)]))
                var text = await failure { try ConnectionString(address) }
                if let options = try? ConnectionString(address).options {
                    text = await Self.complaint(about: address, options, port: port)
                    attempts += 1
                }
                #expect(!parts.contains(where: text.contains), "\(address): \(text)")
            }
            #expect(attempts > 250)
        }

        /// Connects only to the test's own server. For any other, it quotes the values as libpq would.
        private static func complaint(about address: String, _ options: AddressOptions, port: Int) async -> String {
            if options["host"] == "127.0.0.1", options["port"] == "\(port)" {
                return await failure { try await LibpqDriver(address).rows(of: "select", []) }
            }
            let hosts = (options["host"] ?? "").split(separator: ",").map { "could not translate host name \"\($0)\"" }
            let ports = (options["port"] ?? "").split(separator: ",").map { "port \($0) failed" }
            return options.redact((hosts + ports).joined(separator: " "))
        }
    }
#endif
