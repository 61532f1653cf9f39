#include "nghttp2.h"

#include <dlfcn.h>

NGHTTP2_FUNCTIONS(LIBRARY_DEFINE)

static void (*set_reset_limit)(nghttp2_option *option, uint64_t burst, uint64_t rate);

void limit_stream_resets(nghttp2_option *option, uint64_t burst, uint64_t rate) {
  if (set_reset_limit) set_reset_limit(option, burst, rate);
}

const char *open_nghttp2(void) {
  void *handle = dlopen("libnghttp2.so.14", RTLD_NOW | RTLD_LOCAL);
  if (!handle) return "libnghttp2.so.14";
  // Before 1.41.0, a client can keep the library busy with large SETTINGS frames (CVE-2020-11080).
  const void *(*version)(int least) = dlsym(handle, "nghttp2_version");
  if (!version || !version(0x012900)) return "libnghttp2.so.14, version 1.41 or later";
  NGHTTP2_FUNCTIONS(LIBRARY_FIND)
  set_reset_limit = dlsym(handle, "nghttp2_option_set_stream_reset_rate_limit");
  return NULL;
}
