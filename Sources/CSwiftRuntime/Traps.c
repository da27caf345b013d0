// SPDX-License-Identifier: Apache-2.0
#define _GNU_SOURCE
#include "HubThreads.h"
#include "Soundness.h"

#if defined(__linux__)
#include <errno.h>
#include <link.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

// A trap raises SIGILL on x86 and SIGTRAP on ARM.
static const int caught[] = {SIGILL, SIGTRAP, SIGFPE, SIGSEGV, SIGBUS, SIGABRT};
enum { signal_stack_bytes = 256 * 1024, look_milliseconds = 5, callback_seconds = 10 };

static struct sigaction previous[NSIG];
static hub_trap_callback on_trap;
static pthread_key_t signal_stack;
static atomic_bool is_catching, has_parked, is_released;
static _Thread_local bool is_prepared, is_handling;

/// Whether this thread caused the signal itself.
static bool is_own(int number, const siginfo_t *info) {
  return number == SIGABRT ? info->si_code == SI_TKILL && info->si_pid == getpid() : info->si_code > 0;
}

/// Ends the program with the status that a shell reports for this signal.
static _Noreturn void exit_as(int number) { _exit(128 + number); }

static void raise_again(int number, const siginfo_t *info) {
  // The first process of a container gets a raised signal only if it has a handler for it.
  if (getpid() == 1 && previous[number].sa_handler == SIG_DFL && is_own(number, info)) exit_as(number);
  raise(number);
}

/// Makes the signal happen again, this time with the previous disposition.
static void repeat(int number, const siginfo_t *info) {
  sigaction(number, &previous[number], NULL);
  // Returning repeats a faulting instruction, but not a breakpoint on x86.
#if defined(__x86_64__) || defined(__i386__)
  if (number == SIGTRAP) raise_again(number, info);
#endif
  if (info->si_code <= 0) raise_again(number, info);
}

static void pass_on(int number, siginfo_t *info, void *context) {
  const struct sigaction *action = &previous[number];
  if (action->sa_handler == SIG_IGN && info->si_code <= 0) return;
  if (action->sa_handler == SIG_DFL || action->sa_handler == SIG_IGN || (action->sa_flags & SA_RESETHAND)) {
    repeat(number, info);
  } else if (action->sa_flags & SA_SIGINFO) {
    action->sa_sigaction(number, info, context);
  } else {
    action->sa_handler(number);
  }
}

/// Needs no lock, no memory and no other thread, so it ends whatever the rest of the program does.
static void park(int32_t milliseconds) {
  const bool is_first = !atomic_exchange(&has_parked, true);
  const struct timespec look = {.tv_sec = 0, .tv_nsec = look_milliseconds * 1000000};
  while (!is_first) pause();
  for (int32_t left = milliseconds; left > 0 && !atomic_load(&is_released); left -= look_milliseconds) {
    nanosleep(&look, NULL);
  }
}

/// The signal may come from inside the allocator. If the callback needed its lock after all, it would never return.
///
/// A timer then sends a signal that `handle` gets. `alarm` would not do: it belongs to the program, and does not end
/// the first process of a container. The system calls are direct because older C libraries allocate for a timer.
static int32_t call_back_in_time(int number, const siginfo_t *info, const void *context) {
  struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = number == SIGTRAP ? SIGILL : SIGTRAP};
  event.sigev_value.sival_ptr = &on_trap;
  const struct itimerspec limit = {.it_value = {.tv_sec = callback_seconds}};
  int timer;
  const bool is_timed = syscall(SYS_timer_create, CLOCK_MONOTONIC, &event, &timer) == 0;
  if (is_timed) syscall(SYS_timer_settime, timer, 0, &limit, NULL);
  const int32_t milliseconds = on_trap(hub_is_sound(number, info, context));
  if (is_timed) syscall(SYS_timer_delete, timer);
  return milliseconds;
}

static void handle(int number, siginfo_t *info, void *context) {
  if (info->si_code == SI_TIMER && info->si_value.sival_ptr == &on_trap) exit_as(SIGABRT);
  const int saved = errno;
  int32_t milliseconds = 0;
  if (is_own(number, info) && !is_handling) {
    is_handling = true;
    milliseconds = call_back_in_time(number, info, context);
    is_handling = milliseconds > 0;
  }
  if (milliseconds > 0) {
    park(milliseconds);
    repeat(number, info);
  } else {
    pass_on(number, info, context);
  }
  errno = saved;
}

static void free_signal_stack(void *memory) {
  const stack_t none = {.ss_flags = SS_DISABLE};
  sigaltstack(&none, NULL);
  munmap(memory, signal_stack_bytes);
}

bool hub_traps_catch(hub_trap_callback callback) {
  if (pthread_key_create(&signal_stack, free_signal_stack) != 0) return false;
  on_trap = callback;
  hub_soundness_prepare();
  struct sigaction action = {.sa_flags = SA_SIGINFO | SA_ONSTACK};
  action.sa_sigaction = handle;
  sigemptyset(&action.sa_mask);
  for (size_t index = 0; index < sizeof caught / sizeof *caught; index++) {
    if (sigaction(caught[index], &action, &previous[caught[index]]) != 0) return false;
  }
  atomic_store(&is_catching, true);
  return true;
}

void hub_traps_release(void) { atomic_store(&is_released, true); }

void hub_traps_prepare_thread(void) {
  if (!atomic_load_explicit(&is_catching, memory_order_acquire) || is_prepared) return;
  is_prepared = true;
  hub_soundness_prepare_thread();
  stack_t stack;
  if (sigaltstack(NULL, &stack) != 0 || !(stack.ss_flags & SS_DISABLE)) return;
  void *memory = mmap(NULL, signal_stack_bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) return;
  stack = (stack_t){.ss_sp = memory, .ss_size = signal_stack_bytes};
  if (sigaltstack(&stack, NULL) != 0 || pthread_setspecific(signal_stack, memory) != 0) free_signal_stack(memory);
}

static size_t padded(size_t length) { return (length + 3) & ~(size_t)3; }

/// Looks at the first image only, which is the executable.
static int hash_build_id(struct dl_phdr_info *image, size_t size, void *result) {
  (void)size;
  for (int index = 0; index < image->dlpi_phnum; index++) {
    const ElfW(Phdr) *segment = &image->dlpi_phdr[index];
    if (segment->p_type != PT_NOTE) continue;
    const uint8_t *at = (const uint8_t *)(image->dlpi_addr + segment->p_vaddr);
    const uint8_t *end = at + segment->p_memsz;
    while (at + sizeof(ElfW(Nhdr)) <= end) {
      const ElfW(Nhdr) *note = (const ElfW(Nhdr) *)at;
      const uint8_t *name = at + sizeof *note, *content = name + padded(note->n_namesz);
      at = content + padded(note->n_descsz);
      if (at > end || note->n_type != NT_GNU_BUILD_ID || note->n_namesz != 4 || memcmp(name, "GNU", 4) != 0) continue;
      for (size_t byte = 0; byte < note->n_descsz; byte++) {
        *(uint64_t *)result = *(uint64_t *)result * 1099511628211u + content[byte];
      }
    }
  }
  return 1;
}

uint64_t hub_build_id(void) {
  uint64_t hash = 0;
  dl_iterate_phdr(hash_build_id, &hash);
  return hash;
}
#else
bool hub_traps_catch(hub_trap_callback callback) {
  (void)callback;
  return false;
}
void hub_traps_release(void) {}
void hub_traps_prepare_thread(void) {}
uint64_t hub_build_id(void) { return 0; }
#endif
