#include "linkable.h"

#include "zstd_decoder.h"

ZSTD_FUNCTIONS(LIBRARY_DEFINE)

const char *open_zstd(void) {
  LIBRARY_OPEN("libzstd.so.1", "libzstd.so")
  ZSTD_FUNCTIONS(LIBRARY_FIND)
  return NULL;
}
