// SPDX-License-Identifier: Apache-2.0
//
// Entry points of the concurrency runtime that are not public API. They are weak where a program may lack them.
#include "HubThreads.h"

#include <stddef.h>

#define SWIFT_CALL __attribute__((swiftcall))
#if defined(__linux__)
#define IF_PRESENT __attribute__((weak))
#define IS_PRESENT(symbol) (&symbol != NULL)
#else
#define IF_PRESENT
#define IS_PRESENT(symbol) true
#endif

extern IF_PRESENT SWIFT_CALL void *swift_task_getCurrent(void);
extern IF_PRESENT SWIFT_CALL size_t swift_task_getJobFlags(void *task);
enum { child_task_flag = 1 << 24 };

uintptr_t hub_task_current(void) { return IS_PRESENT(swift_task_getCurrent) ? (uintptr_t)swift_task_getCurrent() : 0; }

bool hub_task_is_child(void) {
  void *task = (void *)hub_task_current();
  return task != NULL && IS_PRESENT(swift_task_getJobFlags) && (swift_task_getJobFlags(task) & child_task_flag) != 0;
}

#if defined(__linux__)
extern IF_PRESENT void(SWIFT_CALL *swift_task_enqueueGlobal_hook)(void *job, void *original);
extern IF_PRESENT SWIFT_CALL void swift_job_run(void *job, void *executor, uintptr_t witnesses);

static hub_job_callback on_job;

static SWIFT_CALL void enqueue(void *job, void *original) {
  (void)original;
  // The runtime's own read of the hook does not make `on_job` visible to this thread.
  (void)__atomic_load_n(&swift_task_enqueueGlobal_hook, __ATOMIC_ACQUIRE);
  on_job(job);
}

bool hub_jobs_divert(hub_job_callback callback) {
  if (!IS_PRESENT(swift_task_enqueueGlobal_hook) || !IS_PRESENT(swift_job_run)) return false;
  if (swift_task_enqueueGlobal_hook != NULL) return false;
  on_job = callback;
  __atomic_store_n(&swift_task_enqueueGlobal_hook, enqueue, __ATOMIC_RELEASE);
  return true;
}

void hub_job_run(void *job) { swift_job_run(job, NULL, 0); }
#else
bool hub_jobs_divert(hub_job_callback callback) {
  (void)callback;
  return false;
}
void hub_job_run(void *job) { (void)job; }
#endif
