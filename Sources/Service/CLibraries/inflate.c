#include "linkable.h"

#include "inflate.h"

ZLIB_FUNCTIONS(LIBRARY_DEFINE)

const char *open_zlib(void) {
  LIBRARY_OPEN("libz.so.1", "libz.so")
  ZLIB_FUNCTIONS(LIBRARY_FIND)
  return NULL;
}
