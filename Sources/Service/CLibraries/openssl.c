#include "linkable.h"

#include "openssl.h"

OPENSSL_CONNECTION_FUNCTIONS(LIBRARY_DEFINE)
OPENSSL_CERTIFICATE_FUNCTIONS(LIBRARY_DEFINE)

const char *open_openssl(void) {
  // It brings libcrypto, whose functions are found in it too.
  LIBRARY_OPEN("libssl.so.3", "libssl.so.3")
  OPENSSL_CONNECTION_FUNCTIONS(LIBRARY_FIND)
  OPENSSL_CERTIFICATE_FUNCTIONS(LIBRARY_FIND)
  return NULL;
}
