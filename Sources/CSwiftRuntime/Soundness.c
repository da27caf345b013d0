// SPDX-License-Identifier: Apache-2.0
#define _GNU_SOURCE
#include "Soundness.h"

#if defined(__linux__)
#include <link.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <ucontext.h>
#include <unwind.h>

enum { searched_frames = 16 };

struct range {
  uintptr_t begin, end;
};

/// The code of the C library, and that of the image which has `malloc`. Either may be the whole executable's.
static struct range c_library, allocator;
/// The inaccessible memory below this thread's stack.
static _Thread_local struct range stack_guard;

static bool contains(struct range range, uintptr_t address) { return range.begin <= address && address < range.end; }

static bool may_be_allocator(uintptr_t code) { return contains(c_library, code) || contains(allocator, code); }

static int find_code(struct dl_phdr_info *image, size_t size, void *unused) {
  (void)size;
  (void)unused;
  for (int index = 0; index < image->dlpi_phnum; index++) {
    const ElfW(Phdr) *segment = &image->dlpi_phdr[index];
    if (segment->p_type != PT_LOAD) continue;
    const uintptr_t begin = image->dlpi_addr + segment->p_vaddr;
    const struct range code = {begin, begin + segment->p_memsz};
    if (contains(code, (uintptr_t)abort)) c_library = code;
    if (contains(code, (uintptr_t)malloc)) allocator = code;
  }
  return 0;
}

struct search {
  int frames;
  bool has_passed_abort;
  uintptr_t caller;
};

/// Stops at the caller of `abort`, because the frames beyond it may have been overwritten.
static _Unwind_Reason_Code visit_frame(struct _Unwind_Context *frame, void *state) {
  struct search *search = state;
  // A call that never returns may be the last instruction, so its return address may lie outside the caller.
  if (search->has_passed_abort) search->caller = _Unwind_GetIP(frame) - 1;
  search->has_passed_abort = _Unwind_GetRegionStart(frame) == (uintptr_t)abort;
  return search->caller != 0 || ++search->frames == searched_frames ? _URC_END_OF_STACK : _URC_NO_REASON;
}

/// Swift's runtime calls `abort` from many places and leaves no common mark. Linked statically, it has no image of its
/// own either. So this rules out the callers that abort because memory is corrupt.
static bool is_deliberate_abort(void) {
  struct search search = {0};
  _Unwind_Backtrace(visit_frame, &search);
  return search.caller != 0 && !may_be_allocator(search.caller);
}

/// The guard stops a recursion before it overwrites anything, unless one frame reaches past it. Inside the allocator,
/// the thread would keep a lock that the others need.
static bool is_clean_overflow(uintptr_t address, const ucontext_t *context) {
#if defined(__x86_64__)
  const uintptr_t code = context->uc_mcontext.gregs[REG_RIP], stack = context->uc_mcontext.gregs[REG_RSP];
#elif defined(__aarch64__)
  const uintptr_t code = context->uc_mcontext.pc, stack = context->uc_mcontext.sp;
#else
  const uintptr_t code = 0, stack = 0;
#endif
  // A push faults before the stack pointer has moved. Far from the guard, the access was a stray one.
  const struct range near_guard = {stack_guard.begin, stack_guard.end + (stack_guard.end - stack_guard.begin)};
  return contains(stack_guard, address) && contains(near_guard, stack) && !may_be_allocator(code);
}

void hub_soundness_prepare(void) {
  dl_iterate_phdr(find_code, NULL);
  (void)is_deliberate_abort();  // The unwinder sets itself up at its first use.
}

void hub_soundness_prepare_thread(void) {
  pthread_attr_t attributes;
  if (pthread_getattr_np(pthread_self(), &attributes) != 0) return;
  void *lowest;
  size_t size, guard;
  if (pthread_attr_getstack(&attributes, &lowest, &size) == 0 && pthread_attr_getguardsize(&attributes, &guard) == 0) {
    stack_guard = (struct range){(uintptr_t)lowest - guard, (uintptr_t)lowest};
  }
  pthread_attr_destroy(&attributes);
}

bool hub_is_sound(int number, const siginfo_t *info, const void *context) {
  if (number == SIGABRT) return is_deliberate_abort();
  if (number == SIGSEGV) return is_clean_overflow((uintptr_t)info->si_addr, context);
  return number != SIGBUS;
}
#endif
