// SPDX-License-Identifier: Apache-2.0
//
// Judges whether the other threads can trust the heap, and use the allocator, after one thread got a fatal signal.

#pragma once
#include <signal.h>
#include <stdbool.h>

/// Call it once, before the handlers are installed.
void hub_soundness_prepare(void);

/// Notes where this thread's stack ends.
void hub_soundness_prepare_thread(void);

/// Call it in the handler of a signal that this thread caused. It does not allocate. In doubt, the answer is `false`.
bool hub_is_sound(int number, const siginfo_t *info, const void *context);
