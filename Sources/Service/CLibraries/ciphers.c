#include "linkable.h"

#include "ciphers.h"

AES_FUNCTIONS(LIBRARY_DEFINE)
SODIUM_FUNCTIONS(LIBRARY_DEFINE)

const char *open_aes(void) {
  LIBRARY_OPEN("libcrypto.so.3", "libcrypto.so.1.1")
  AES_FUNCTIONS(LIBRARY_FIND)
  return NULL;
}

const char *open_sodium(void) {
  LIBRARY_OPEN("libsodium.so.23", "libsodium.so.26")
  SODIUM_FUNCTIONS(LIBRARY_FIND)
  return sodium_init_pointer() < 0 ? "sodium_init" : NULL;
}
