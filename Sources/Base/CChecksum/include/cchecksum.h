#pragma once
#include <stddef.h>
#include <stdint.h>

// Checksums with processor instructions that Swift does not offer. CRC-32C and SHA-256 each have a
// portable version for processors without the instructions. The tests compare both versions.

#if defined(__clang__)
#pragma clang assume_nonnull begin
#endif

/// Adds bytes to a CRC-32C checksum; the checksum of no bytes is 0.
uint32_t checksum_crc32c(uint32_t crc, const uint8_t *bytes, size_t byte_count);

/// Does the same with lookup tables only.
uint32_t checksum_crc32c_portable(uint32_t crc, const uint8_t *bytes, size_t byte_count);

/// Returns the CRC-32C of two concatenated byte sequences, given the CRC-32C of each.
uint32_t checksum_crc32c_combine(uint32_t first, uint32_t second, uint64_t second_byte_count);

/// Updates a SHA-256 state of eight words with blocks of 64 bytes.
void checksum_sha256_blocks(uint32_t *state, const uint8_t *blocks, size_t block_count);

/// Does the same without special instructions.
void checksum_sha256_blocks_portable(uint32_t *state, const uint8_t *blocks, size_t block_count);

/// Returns the first eight bytes of the SHA-256 of some bytes, as a big-endian number.
uint64_t checksum_sha256_prefix(const uint8_t *bytes, size_t byte_count);

/// Returns the XXH64 of some bytes, with seed 0.
uint64_t checksum_xxh64(const uint8_t *bytes, size_t byte_count);

/// Two words.
typedef struct {
  uint64_t first, second;
} checksum_pair;

/// Returns a hash of some bytes for a table, which depends on a random secret.
uint64_t checksum_fold(checksum_pair secret, const uint8_t *bytes, size_t byte_count);

/// The same for one word.
uint64_t checksum_fold_word(checksum_pair secret, uint64_t word);

#if defined(__clang__)
#pragma clang assume_nonnull end
#endif
