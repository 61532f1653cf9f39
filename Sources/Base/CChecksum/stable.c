// Hashes that are the same in every process, so that two hosts can compare them.

#include "cchecksum.h"

#include <string.h>

_Static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "words are loaded as little-endian");

uint64_t checksum_sha256_prefix(const uint8_t *bytes, size_t byte_count) {
  uint32_t state[8] = {0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a,
                       0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19};
  size_t whole = byte_count / 64, rest = byte_count % 64, end = rest < 56 ? 64 : 128;
  if (whole > 0) checksum_sha256_blocks(state, bytes, whole);
  uint8_t last[128] = {0};
  if (rest > 0) memcpy(last, bytes + 64 * whole, rest);
  last[rest] = 0x80;
  uint64_t bit_count = __builtin_bswap64((uint64_t)byte_count * 8);
  memcpy(last + end - 8, &bit_count, 8);
  checksum_sha256_blocks(state, last, end / 64);
  return (uint64_t)state[0] << 32 | state[1];
}

// Source: the xxHash specification, version 0.2.0, "XXH64 Algorithm Description".
static const uint64_t primes[] = {0x9e3779b185ebca87, 0xc2b2ae3d27d4eb4f, 0x165667b19e3779f9,
                                  0x85ebca77c2b2ae63, 0x27d4eb2f165667c5};

#define INLINE static inline __attribute__((always_inline))

INLINE uint64_t rotated(uint64_t word, int count) { return word << count | word >> (64 - count); }

INLINE uint64_t word_at(const uint8_t *bytes) {
  uint64_t word;
  memcpy(&word, bytes, sizeof word);
  return word;
}

INLINE uint64_t mixed(uint64_t lane, uint64_t word) {
  return rotated(lane + word * primes[1], 31) * primes[0];
}

uint64_t checksum_xxh64(const uint8_t *bytes, size_t byte_count) {
  size_t done = 0;
  uint64_t hash = primes[4];
  if (byte_count >= 32) {
    uint64_t lanes[4] = {primes[0] + primes[1], primes[1], 0, -primes[0]};
    for (; byte_count - done >= 32; done += 32) {
      lanes[0] = mixed(lanes[0], word_at(bytes + done));
      lanes[1] = mixed(lanes[1], word_at(bytes + done + 8));
      lanes[2] = mixed(lanes[2], word_at(bytes + done + 16));
      lanes[3] = mixed(lanes[3], word_at(bytes + done + 24));
    }
    hash = rotated(lanes[0], 1) + rotated(lanes[1], 7) + rotated(lanes[2], 12) +
           rotated(lanes[3], 18);
    for (int lane = 0; lane < 4; lane++) {
      hash = (hash ^ mixed(0, lanes[lane])) * primes[0] + primes[3];
    }
  }
  hash += byte_count;
  for (; byte_count - done >= 8; done += 8) {
    hash = rotated(hash ^ mixed(0, word_at(bytes + done)), 27) * primes[0] + primes[3];
  }
  if (byte_count - done >= 4) {
    uint32_t half;
    memcpy(&half, bytes + done, sizeof half);
    hash = rotated(hash ^ half * primes[0], 23) * primes[1] + primes[2];
    done += 4;
  }
  for (; done < byte_count; done++) hash = rotated(hash ^ bytes[done] * primes[4], 11) * primes[0];
  hash = (hash ^ hash >> 33) * primes[1];
  hash = (hash ^ hash >> 29) * primes[2];
  return hash ^ hash >> 32;
}
