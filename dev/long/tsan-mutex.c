// SPDX-License-Identifier: Apache-2.0

// Makes a contended Synchronization.Mutex visible to the thread sanitizer. dev/long/sanitize.sh links it into every
// program.
//
// The mutex's slow path is in an uninstrumented library, so each contended lock would be reported as a race. These two
// functions wrap the slow path and report the acquire and the release.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdint.h>

#define LOCK "$s15Synchronization12_MutexHandleV9_lockSlowyys6UInt32VF"
#define UNLOCK "$s15Synchronization12_MutexHandleV11_unlockSlowyyF"
#define SWIFT __attribute__((swiftcall))
#define SELF __attribute__((swift_context)) void *

extern void __tsan_acquire(void *);
extern void __tsan_release(void *);

typedef SWIFT void (*Lock)(uint32_t, SELF);
typedef SWIFT void (*Unlock)(SELF);

SWIFT void hub_tsan_lock(uint32_t thread, SELF mutex) __asm__(LOCK);
SWIFT void hub_tsan_unlock(SELF mutex) __asm__(UNLOCK);

SWIFT void hub_tsan_lock(uint32_t thread, SELF mutex) {
    ((Lock)dlsym(RTLD_NEXT, LOCK))(thread, mutex);
    __tsan_acquire(mutex);
}

SWIFT void hub_tsan_unlock(SELF mutex) {
    __tsan_release(mutex);
    ((Unlock)dlsym(RTLD_NEXT, UNLOCK))(mutex);
}
