#include "nghttp2.h"

#include <dlfcn.h>

NGHTTP2_FUNCTIONS(LIBRARY_DEFINE)

const char *open_nghttp2(void) {
  void *handle = dlopen("libnghttp2.so.14", RTLD_NOW | RTLD_LOCAL);
  if (!handle) return "libnghttp2.so.14";
  // Before 1.41.0, a client can keep the library busy with large SETTINGS frames (CVE-2020-11080).
  const void *(*version)(int least) = dlsym(handle, "nghttp2_version");
  if (!version || !version(0x012900)) return "libnghttp2.so.14, version 1.41 or later";
  NGHTTP2_FUNCTIONS(LIBRARY_FIND)
  return NULL;
}
