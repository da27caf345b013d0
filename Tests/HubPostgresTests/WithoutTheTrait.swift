// SPDX-License-Identifier: Apache-2.0

#if !Postgres
    import TestSupport
    import Testing

    /// Stands for the tests that are not compiled, so that they are reported as skipped.
    @Test("all tests of the PostgreSQL driver, store and authority", .needs(.postgresTrait, .postgres))
    func postgres() {}
#endif
