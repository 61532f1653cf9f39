#include "linkable.h"

#include "bcrypt.h"

CRYPT_FUNCTIONS(LIBRARY_DEFINE)

const char *open_crypt(void) {
  LIBRARY_OPEN("libcrypt.so.1", "libcrypt.so.1")
  CRYPT_FUNCTIONS(LIBRARY_FIND)
  return NULL;
}
