// SPDX-License-Identifier: Apache-2.0
//
// What arm.sh preloads into the emulated demo. It defines EMULATOR and SLOWDOWN.
#include <dlfcn.h>
#include <pthread.h>
#include <semaphore.h>
#include <spawn.h>
#include <sys/time.h>
#include <sys/timerfd.h>

/// The C library's function of this name.
#define REAL(name)                                  \
  ({                                                \
    static void *_Atomic found;                     \
    if (!found) found = dlsym(RTLD_NEXT, #name);    \
    (__typeof__(name) *)(void *)found;              \
  })

/// The demo spawns itself for each node, and the kernel cannot start an Arm program.
int posix_spawn(pid_t *pid, const char *path, const posix_spawn_file_actions_t *actions,
                const posix_spawnattr_t *attributes, char *const words[], char *const environment[]) {
  return REAL(posix_spawn)(pid, EMULATOR, actions, attributes, words, environment);
}

// An emulated debug build misses the deadlines of calls and heartbeats. So every clock is divided by SLOWDOWN, and
// every wait is multiplied by it, whether it is given as a duration or as an instant.

static struct timespec scaled(struct timespec time, int factor, int divisor) {
  const __int128 second = 1000000000, nanoseconds = (time.tv_sec * second + time.tv_nsec) * factor / divisor;
  return (struct timespec){nanoseconds / second, nanoseconds % second};
}

int clock_gettime(clockid_t clock, struct timespec *time) {
  const int result = REAL(clock_gettime)(clock, time);
  if (result == 0) *time = scaled(*time, 1, SLOWDOWN);
  return result;
}

int gettimeofday(struct timeval *time, void *zone) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  *time = (struct timeval){now.tv_sec, now.tv_nsec / 1000};
  return 0;
}

int timerfd_settime(int timer, int flags, const struct itimerspec *times, struct itimerspec *old) {
  const struct itimerspec real = {scaled(times->it_interval, SLOWDOWN, 1), scaled(times->it_value, SLOWDOWN, 1)};
  return REAL(timerfd_settime)(timer, flags, &real, old);
}

int nanosleep(const struct timespec *time, struct timespec *left) {
  struct timespec real = scaled(*time, SLOWDOWN, 1);
  const int result = REAL(nanosleep)(&real, &real);
  if (result != 0 && left) *left = scaled(real, 1, SLOWDOWN);
  return result;
}

int sem_timedwait(sem_t *semaphore, const struct timespec *end) {
  const struct timespec real = scaled(*end, SLOWDOWN, 1);
  return REAL(sem_timedwait)(semaphore, &real);
}

int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *end) {
  const struct timespec real = scaled(*end, SLOWDOWN, 1);
  return REAL(pthread_cond_timedwait)(condition, mutex, &real);
}
