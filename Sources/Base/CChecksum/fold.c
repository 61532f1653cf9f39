// Folds long inputs into two words for a hash table, several times faster than SipHash reads them.
//
// Each step multiplies two words to 128 bits and joins the halves, the method of wyhash and of
// Go's maps. Both factors depend on the secret, so a file cannot choose a factor of zero.

#include "cchecksum.h"

#include <string.h>

static inline __attribute__((always_inline)) uint64_t mix(uint64_t left, uint64_t right) {
  __uint128_t product = (__uint128_t)left * right;
  return (uint64_t)product ^ (uint64_t)(product >> 64);
}

checksum_pair checksum_fold(checksum_pair secret, const uint8_t *bytes, size_t byte_count) {
  checksum_pair state = secret;
  uint64_t words[4];
  size_t last = byte_count - sizeof words;
  for (size_t offset = 0; offset < byte_count; offset += sizeof words) {
    // The last block overlaps the one before it.
    memcpy(words, bytes + (offset < last ? offset : last), sizeof words);
    state.first = mix(words[0] ^ secret.second, words[1] ^ state.first);
    state.second = mix(words[2] ^ secret.first, words[3] ^ state.second);
  }
  return state;
}
