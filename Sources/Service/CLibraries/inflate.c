#include <dlfcn.h>

#include "library.h"

#ifdef ZLIB_IS_LINKED
// A static program cannot open libraries, so it has zlib linked in. Here the names are zlib's own.
#undef LIBRARY_DECLARE
#undef LIBRARY_FIND
#define LIBRARY_DECLARE(result, name, parameters, arguments) extern result name parameters;
#define LIBRARY_FIND(result, name, parameters, arguments) name##_pointer = name;
#endif

#include "inflate.h"

ZLIB_FUNCTIONS(LIBRARY_DEFINE)

const char *open_zlib(void) {
#ifndef ZLIB_IS_LINKED
  void *handle = dlopen("libz.so.1", RTLD_NOW | RTLD_LOCAL);
  if (!handle) return "libz.so.1";
#endif
  ZLIB_FUNCTIONS(LIBRARY_FIND)
  return NULL;
}
