#include "linkable.h"

#include "signing.h"

SIGNING_FUNCTIONS(LIBRARY_DEFINE)

const char *open_signing(void) {
  // The functions that connections need as well are found by open_openssl.
  const char *missing = open_openssl();
  if (missing) return missing;
  LIBRARY_OPEN("libcrypto.so.3", "libcrypto.so.3")
  SIGNING_FUNCTIONS(LIBRARY_FIND)
  return NULL;
}
