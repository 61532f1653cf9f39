#pragma once
#include <stdint.h>

// The processor's prefetch instruction, which Swift does not offer.

/// Starts to load bytes into the processor's cache, and does not wait for them.
///
/// This is only a hint. It never faults, whatever the address is, and it never reads from a disk.
static inline void prefetch_bytes(uintptr_t address, intptr_t byte_count) {
  const intptr_t cache_line_byte_count = 64;
  for (intptr_t offset = 0; offset < byte_count; offset += cache_line_byte_count) {
    __builtin_prefetch((const void *)(address + (uintptr_t)offset));
  }
}
