// Hashes for tables, several times faster than SipHash.
//
// Each step multiplies two words to 128 bits and joins the halves, the method of wyhash and of
// Go's maps. Both factors depend on the secret, so a file cannot choose a factor of zero.

#include "cchecksum.h"

#include <string.h>

static inline __attribute__((always_inline)) uint64_t mix(uint64_t left, uint64_t right) {
  __uint128_t product = (__uint128_t)left * right;
  return (uint64_t)product ^ (uint64_t)(product >> 64);
}

uint64_t checksum_fold_word(checksum_pair secret, uint64_t word) {
  const uint64_t golden_ratio = 0x9e3779b97f4a7c15;
  return mix(mix(word ^ secret.first, secret.second | 1), golden_ratio);
}

uint64_t checksum_fold(checksum_pair secret, const uint8_t *bytes, size_t byte_count) {
  checksum_pair state = secret;
  uint64_t words[4] = {0};
  for (size_t offset = 0; offset < byte_count; offset += sizeof words) {
    if (byte_count < sizeof words) {
      memcpy(words, bytes, byte_count);
    } else {
      // The last block overlaps the one before it.
      size_t last = byte_count - sizeof words;
      memcpy(words, bytes + (offset < last ? offset : last), sizeof words);
    }
    state.first = mix(words[0] ^ secret.second, words[1] ^ state.first);
    state.second = mix(words[2] ^ secret.first, words[3] ^ state.second);
  }
  uint64_t first = checksum_fold_word(secret, state.first) + byte_count;
  return checksum_fold_word(secret, checksum_fold_word(secret, first) ^ state.second);
}
