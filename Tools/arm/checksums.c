// Holds the checksums that use the processor's instructions to the portable ones, on any architecture.

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cchecksum.h"

int main(void) {
  static uint8_t bytes[1 << 17];
  for (size_t place = 0; place < sizeof bytes; place++) bytes[place] = (uint8_t)(rand() >> 8);
  int faults = checksum_crc32c(0, (const uint8_t *)"123456789", 9) != 0xe3069283;
  for (size_t count = 0; count < sizeof bytes - 8; count += 1 + count / 64) {
    const uint8_t *start = bytes + count % 8;
    faults += checksum_crc32c(7, start, count) != checksum_crc32c_portable(7, start, count);
    uint32_t fast[8] = {1, 2, 3, 4, 5, 6, 7, 8}, portable[8] = {1, 2, 3, 4, 5, 6, 7, 8};
    checksum_sha256_blocks(fast, start, count / 64);
    checksum_sha256_blocks_portable(portable, start, count / 64);
    faults += memcmp(fast, portable, sizeof fast) != 0;
  }
  printf("%d checksums differ\n", faults);
  return faults != 0;
}
