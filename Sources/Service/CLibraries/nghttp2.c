#include "linkable.h"

#include "nghttp2.h"

NGHTTP2_FUNCTIONS(LIBRARY_DEFINE)

static void (*set_reset_limit)(nghttp2_option *option, uint64_t burst, uint64_t rate);

void limit_stream_resets(nghttp2_option *option, uint64_t burst, uint64_t rate) {
  if (set_reset_limit) set_reset_limit(option, burst, rate);
}

const char *open_nghttp2(void) {
  LIBRARY_OPEN("libnghttp2.so.14", "libnghttp2.so.14")
#ifdef LIBRARIES_ARE_LINKED
  extern void nghttp2_option_set_stream_reset_rate_limit(nghttp2_option *, uint64_t, uint64_t);
  set_reset_limit = nghttp2_option_set_stream_reset_rate_limit;
#else
  set_reset_limit = dlsym(handle, "nghttp2_option_set_stream_reset_rate_limit");
  // Before 1.41.0, a client can keep the library busy with large SETTINGS frames (CVE-2020-11080).
  const void *(*version)(int least) = dlsym(handle, "nghttp2_version");
  if (!version || !version(0x012900)) return "libnghttp2.so.14, version 1.41 or later";
#endif
  NGHTTP2_FUNCTIONS(LIBRARY_FIND)
  return NULL;
}
