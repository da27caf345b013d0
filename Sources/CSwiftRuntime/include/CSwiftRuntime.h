// SPDX-License-Identifier: Apache-2.0
//
// Entry points of the Swift runtime that have no Swift declaration: the walk over the metadata sections of every loaded
// image (the way Swift Testing finds its tests), the demangler, and where the stack of a thread lies.

#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "HubThreads.h"

struct hub_section_range {
  uintptr_t start;
  size_t length;
};

struct hub_metadata_sections {
  uintptr_t version;
  const void *_Nullable base;
  void *_Nullable unused0;
  void *_Nullable unused1;
  struct hub_section_range ranges[15];
};

#if !defined(__APPLE__)
extern void swift_enumerateAllMetadataSections(
    bool (*_Nonnull body)(const struct hub_metadata_sections *_Nonnull, void *_Nullable), void *_Nullable context);
#endif

extern char *_Nullable swift_demangle(
    const char *_Nonnull mangled, size_t length, char *_Nullable output, size_t *_Nullable outputLength, uint32_t flags);

/// The lowest address of this thread's stack and the one behind its highest; `false` if the system does not say.
extern bool _swift_stdlib_getCurrentStackBounds(uintptr_t *_Nonnull begin, uintptr_t *_Nonnull end);

/// Where the caller is on the stack.
static inline uintptr_t hub_frame_address(void) { return (uintptr_t)__builtin_frame_address(0); }

/// The bounds of the stack that the caller is on; `false` if the runtime gives none, or those of another stack.
static inline bool hub_stack_bounds(uintptr_t *_Nonnull begin, uintptr_t *_Nonnull end) {
  return _swift_stdlib_getCurrentStackBounds(begin, end) && *begin <= hub_frame_address() && hub_frame_address() < *end;
}

/// Space for the name of a type that is written anew, in the image that the names of its types are in as well.
enum { hub_type_name_length = 16384 };
extern uint8_t *_Nullable hub_type_name_space(void);
