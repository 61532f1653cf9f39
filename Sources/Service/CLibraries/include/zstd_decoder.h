// Compressed files: the part of libzstd that unpacks them.

#pragma once

#include "library.h"

#pragma clang assume_nonnull begin

typedef struct ZSTD_DCtx_s ZSTD_DStream;

typedef struct {
  const void *_Nullable src;
  size_t size;
  size_t pos;
} ZSTD_inBuffer;

typedef struct {
  void *_Nullable dst;
  size_t size;
  size_t pos;
} ZSTD_outBuffer;

/// From zstd_errors.h, where the codes below 100 are stable.
static const int ZSTD_error_frameParameter_windowTooLarge = 16, ZSTD_error_memory_allocation = 64;

#define ZSTD_FUNCTIONS(F)                                                                    \
  F(ZSTD_DStream *_Nullable, ZSTD_createDStream, (void), ())                                 \
  F(size_t, ZSTD_freeDStream, (ZSTD_DStream *stream), (stream))                              \
  F(size_t, ZSTD_decompressStream,                                                           \
    (ZSTD_DStream *stream, ZSTD_outBuffer *output, ZSTD_inBuffer *input), (stream, output, input)) \
  F(int, ZSTD_getErrorCode, (size_t result), (result))                                       \
  F(const char *_Nonnull, ZSTD_getErrorName, (size_t result), (result))

ZSTD_FUNCTIONS(LIBRARY_DECLARE)

/// Opens the library. Returns NULL, or the library or function that is missing.
const char *_Nullable open_zstd(void);

#pragma clang assume_nonnull end
