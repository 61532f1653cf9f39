#include "prefetch.h"

#include <sys/mman.h>

void prefer_huge_pages(uintptr_t address, intptr_t byte_count) {
#ifdef MADV_HUGEPAGE
  const uintptr_t huge = 2 << 20;
  uintptr_t first = (address + huge - 1) / huge * huge;
  uintptr_t end = (address + (uintptr_t)byte_count) / huge * huge;
  if (first < end) (void)madvise((void *)first, end - first, MADV_HUGEPAGE);
#endif
}
