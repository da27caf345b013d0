// SPDX-License-Identifier: Apache-2.0
//
// On Swift 6.3, `Process.run()` copies 256 bytes for each name in /proc/self/fd. With more than about 1,300 open files,
// as in the parallel tests, that reads past the C library's buffer and can crash (swift-corelibs-foundation, pull
// request 5472). This `opendir` replaces the library's in the test program, and leaves room behind the buffer.
#define _GNU_SOURCE
#include "Directories.h"

#if defined(__GLIBC__)
#include <errno.h>
#include <fcntl.h>
#include <malloc.h>
#include <unistd.h>

DIR *opendir(const char *path) {
  const int descriptor = open(path, O_RDONLY | O_NONBLOCK | O_DIRECTORY | O_CLOEXEC);
  if (descriptor < 0) return NULL;
  DIR *stream = fdopendir(descriptor);
  if (stream == NULL) {
    const int code = errno;
    close(descriptor);
    errno = code;
    return NULL;
  }
  // glibc's stream is one allocation that ends with the buffer, and has no pointer to itself.
  DIR *roomy = realloc(stream, malloc_usable_size(stream) + sizeof(struct dirent));
  return roomy != NULL ? roomy : stream;
}
#endif
