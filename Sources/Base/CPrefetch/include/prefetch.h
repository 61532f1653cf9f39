#pragma once
#include <stdint.h>

// Hints about the use of memory, which Swift does not offer.

/// Starts to load bytes into the processor's cache, and does not wait for them.
///
/// This is only a hint. It never faults, whatever the address is, and it never reads from a disk.
static inline void prefetch_bytes(uintptr_t address, intptr_t byte_count) {
  const intptr_t cache_line_byte_count = 64;
  for (intptr_t offset = 0; offset < byte_count; offset += cache_line_byte_count) {
    __builtin_prefetch((const void *)(address + (uintptr_t)offset));
  }
}

/// Asks the kernel for pages of 2 MiB, as far as they fit into some memory that is not used yet.
///
/// This is only a hint. A large table then has fewer page faults and fewer misses of the TLB.
void prefer_huge_pages(uintptr_t address, intptr_t byte_count);
