// SPDX-License-Identifier: Apache-2.0

// TestTools is a module of its own for the test programs, which cannot link Swift Testing.
@_exported public import TestTools
