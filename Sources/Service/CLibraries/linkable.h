// Opens a library, or takes the one that is linked in; include it before the library's header.
//
// A static program cannot open libraries. With LIBRARIES_ARE_LINKED it has them linked in, and the
// names are the libraries' own.

#pragma once

#include <dlfcn.h>

#include "library.h"

#ifdef LIBRARIES_ARE_LINKED
#undef LIBRARY_DECLARE
#undef LIBRARY_FIND
#define LIBRARY_DECLARE(result, name, parameters, arguments) extern result name parameters;
#define LIBRARY_FIND(result, name, parameters, arguments) name##_pointer = name;
#define LIBRARY_OPEN(name, other_name)
#else
/// Opens a library as `handle`, by either of two names, or returns the first.
#define LIBRARY_OPEN(name, other_name)                                   \
  void *handle = dlopen(name, RTLD_NOW | RTLD_LOCAL);                    \
  if (!handle) handle = dlopen(other_name, RTLD_NOW | RTLD_LOCAL);       \
  if (!handle) return name;
#endif
