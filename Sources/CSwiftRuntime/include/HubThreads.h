// SPDX-License-Identifier: Apache-2.0
//
// What Swift cannot do to threads: catch the signal of a trap, and run the jobs of the concurrency pool elsewhere.
// Both exist on Linux only. Elsewhere the functions that begin them return `false`.

#pragma once
#include <stdbool.h>
#include <stdint.h>

/// Called on the thread that trapped, inside the signal handler.
///
/// `is_sound` is false if memory may be corrupt. Returns for how many milliseconds to park the thread at most, or 0 to
/// pass the signal on at once.
typedef int32_t (*hub_trap_callback)(bool is_sound);

/// Installs the handlers. Call it once. The previous handlers get every signal in the end.
bool hub_traps_catch(hub_trap_callback _Nonnull callback);

/// Lets the first thread that was parked go on to crash. The others stay parked.
void hub_traps_release(void);

/// Gives this thread a stack for the handler, without which an overflow of its own stack is not reported.
void hub_traps_prepare_thread(void);

typedef void (*hub_job_callback)(void *_Nonnull job);

/// Sends all later jobs of the pool to `callback`, except its timers.
///
/// Fails if the program has replaced the pool itself.
bool hub_jobs_divert(hub_job_callback _Nonnull callback);

void hub_job_run(void *_Nonnull job);

/// The address of the running task, or 0.
uintptr_t hub_task_current(void);

/// Whether the running task belongs to an `async let` or a task group.
bool hub_task_is_child(void);

/// A hash of the executable's build id, or 0 if it has none.
uint64_t hub_build_id(void);

/// Gives freed memory back to the system, if the allocator does not do that by itself.
void hub_memory_trim(void);
