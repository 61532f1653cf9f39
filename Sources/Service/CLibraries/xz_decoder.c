#include "linkable.h"

#include "xz_decoder.h"

LZMA_FUNCTIONS(LIBRARY_DEFINE)

const char *open_lzma(void) {
  LIBRARY_OPEN("liblzma.so.5", "liblzma.so")
  LZMA_FUNCTIONS(LIBRARY_FIND)
  return NULL;
}
