// Compressed files: the part of liblzma that unpacks them.

#pragma once

#include "library.h"

#pragma clang assume_nonnull begin

/// The state of one stream, as lzma/base.h has declared it since version 5.0.
typedef struct {
  const uint8_t *_Nullable next_in;
  size_t avail_in;
  uint64_t total_in;
  uint8_t *_Nullable next_out;
  size_t avail_out;
  uint64_t total_out;
  const void *_Nullable allocator;
  void *_Nullable internal;
  void *_Nullable reserved_pointers[4];
  uint64_t reserved_integers[2];
  size_t reserved_sizes[2];
  int reserved_enums[2];
} lzma_stream;

static const int LZMA_RUN = 0, LZMA_OK = 0, LZMA_STREAM_END = 1, LZMA_MEM_ERROR = 5,
                 LZMA_MEMLIMIT_ERROR = 6, LZMA_OPTIONS_ERROR = 8, LZMA_BUF_ERROR = 10;

#define LZMA_FUNCTIONS(F)                                                                 \
  F(int, lzma_stream_decoder, (lzma_stream *stream, uint64_t memory_limit, uint32_t flags), \
    (stream, memory_limit, flags))                                                        \
  F(int, lzma_code, (lzma_stream *stream, int action), (stream, action))                  \
  F(void, lzma_end, (lzma_stream *stream), (stream))

LZMA_FUNCTIONS(LIBRARY_DECLARE)

/// Opens the library. Returns NULL, or the library or function that is missing.
const char *_Nullable open_lzma(void);

#pragma clang assume_nonnull end
