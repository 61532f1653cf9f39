// Compressed files: the part of zlib that unpacks them.

#pragma once

#include "library.h"

#pragma clang assume_nonnull begin

/// The state of one stream, as zlib.h has declared it since version 1.0.
typedef struct {
  const uint8_t *_Nullable next_in;
  unsigned int avail_in;
  unsigned long total_in;
  uint8_t *_Nullable next_out;
  unsigned int avail_out;
  unsigned long total_out;
  const char *_Nullable msg;
  void *_Nullable state;
  void *_Nullable zalloc;
  void *_Nullable zfree;
  void *_Nullable opaque;
  int data_type;
  unsigned long adler;
  unsigned long reserved;
} z_stream;

static const int Z_NO_FLUSH = 0, Z_OK = 0, Z_STREAM_END = 1, Z_BUF_ERROR = -5;

#define ZLIB_FUNCTIONS(F)                                                                         \
  F(int, inflateInit2_, (z_stream *stream, int window_bits, const char *version, int size),       \
    (stream, window_bits, version, size))                                                         \
  F(int, inflate, (z_stream *stream, int flush), (stream, flush))                                 \
  F(int, inflateReset, (z_stream *stream), (stream))                                              \
  F(int, inflateEnd, (z_stream *stream), (stream))                                                \
  F(unsigned long, crc32, (unsigned long crc, const uint8_t *_Nullable bytes, unsigned int count), \
    (crc, bytes, count))

ZLIB_FUNCTIONS(LIBRARY_DECLARE)

/// Opens the library. Returns NULL, or the library or function that is missing.
const char *_Nullable open_zlib(void);

#pragma clang assume_nonnull end
