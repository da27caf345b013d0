// SPDX-License-Identifier: Apache-2.0

internal import phubSupport

/// Collects the reports of the nodes of `cluster-program storm`, a chaos test, and updates the expected state. A `launch`
/// numbers one run of a node, from its start to its kill.
actor StormReports {
    private(set) var checker = StormChecker()
    private(set) var answered = 0
    /// The unanswered requests, by their numbers.
    private var asked: [Int: (launch: Int, ids: [String])] = [:]
    private var numbers = 0
    /// The members that each launch sees.
    private var views: [Int: [String]] = [:]
    private var addresses: [Int: String] = [:]
    private var surveys: [Int: StormSurvey] = [:]
    private var complaints: [String] = []

    /// Creates a start request, and records it before it is sent.
    func start(_ count: Int, through launch: Int) -> StormFact {
        let ids = checker.newIDs(count)
        return .start(number: note(ids, launch), ids: ids)
    }

    func stop(_ ids: [String], through launch: Int) -> StormFact {
        checker.stop(ids)
        return .stop(number: note(ids, launch), ids: ids)
    }

    /// Creates a request for each node's registry and running processes, and forgets the earlier answers.
    func survey() -> StormFact {
        surveys = [:]
        numbers += 1
        return .survey(number: numbers, ids: checker.doubtful)
    }

    /// Records a pending request, and returns its number.
    private func note(_ ids: [String], _ launch: Int) -> Int {
        numbers += 1
        asked[numbers] = (launch, ids)
        return numbers
    }

    func hear(_ line: String, from launch: Int) {
        guard let news = try? JSONLine.value(line, as: StormNews.self) else { return }
        switch news {
        case .listening(let address): addresses[launch] = address
        case .sees(let names): views[launch] = names
        case .answered(let number, let answers):
            guard asked.removeValue(forKey: number) != nil else { return }
            answered += 1
            checker.take(answers)
        case .surveyed(let number, let survey): if number == numbers { surveys[launch] = survey }
        case .failed(let reason): complaints.append(reason)
        }
    }

    func willKill(_ count: Int) { checker.kill(count) }

    /// Handles the end of a node's output by marking its pending requests as unknown.
    func ended(_ launch: Int) {
        views[launch] = nil
        surveys[launch] = nil
        for (number, request) in asked where request.launch == launch {
            asked[number] = nil
            checker.lose(request.ids)
        }
    }

    func address(of launch: Int) -> String? { addresses[launch] }
    func sees(_ names: [String], _ launch: Int) -> Bool { views[launch] == names }
    var isCalm: Bool { asked.isEmpty }
    var failure: String? { complaints.first }

    /// The faults in the surveys of these nodes; `nil` until all surveys have arrived.
    func faults(of launches: [Int: String]) -> [String]? {
        var named: [String: StormSurvey] = [:]
        for (launch, name) in launches { named[name] = surveys[launch] }
        return named.count == launches.count ? checker.faults(in: named) : nil
    }

    func allAgree() { checker.allAgree() }
}
