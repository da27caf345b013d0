// SPDX-License-Identifier: Apache-2.0

internal import HubWire

/// A value whose bytes script its use of the encoder: containers are reopened, replaced and written out of order.
struct Script: Encodable {
    let steps: ArraySlice<UInt8>

    private enum Place {
        case encoder(any Encoder)
        case map(KeyedEncodingContainer<Name>)
        case list(any UnkeyedEncodingContainer)
    }

    private struct Name: CodingKey {
        let stringValue: String
        var intValue: Int? { nil }
        init(stringValue: String) { self.stringValue = stringValue }
        init(_ number: UInt8) { stringValue = String(repeating: "k", count: Int(number % 5) * 6) + "\(number % 24)" }
        init?(intValue: Int) { nil }
    }

    func encode(to encoder: any Encoder) throws {
        var places = [Place.encoder(encoder)]
        var steps = steps
        while let step = steps.popFirst(), let detail = steps.popFirst() {
            let place = places[Int(step >> 3) % places.count]
            if let opened = try take(step & 7, detail, steps, place) { places.append(opened) }
        }
    }

    private func take(_ step: UInt8, _ detail: UInt8, _ rest: ArraySlice<UInt8>, _ place: Place) throws -> Place? {
        switch place {
        case .encoder(let encoder):
            if step == 0 {
                var single = encoder.singleValueContainer()
                try single.encode(Int(detail))
                return nil
            }
            return step < 3 ? .list(encoder.unkeyedContainer()) : .map(encoder.container(keyedBy: Name.self))
        case .map(var map):
            switch step {
            case 0: return .map(map.nestedContainer(keyedBy: Name.self, forKey: Name(detail)))
            case 1: return .list(map.nestedUnkeyedContainer(forKey: Name(detail)))
            case 2: return .encoder(map.superEncoder(forKey: Name(detail)))
            case 3: try map.encode(Array(0..<Int(detail)), forKey: Name(detail))
            case 4: try map.encode(Script(steps: rest.prefix(Int(detail % 16))), forKey: Name(detail))
            case 5: try map.encode(["k0": Int(detail), "k1": 1], forKey: Name(detail))
            default: try map.encode(Int(detail) << (8 * Int(step % 2)), forKey: Name(detail))
            }
        case .list(var list):
            switch step {
            case 0: return .map(list.nestedContainer(keyedBy: Name.self))
            case 1: return .list(list.nestedUnkeyedContainer())
            case 2: return .encoder(list.superEncoder())
            case 3: for _ in 0..<detail { try list.encodeNil() }
            case 4: try? list.encode(Script(steps: rest.prefix(Int(detail % 16))))
            default: try list.encode(String(repeating: "x", count: Int(detail)))
            }
        }
        return nil
    }
}
