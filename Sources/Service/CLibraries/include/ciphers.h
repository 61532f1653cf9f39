// Objects that Kubernetes has encrypted: AES of OpenSSL's libcrypto, and secretbox of libsodium.

#pragma once

#include "library.h"

#pragma clang assume_nonnull begin

typedef struct evp_cipher_ctx_st EVP_CIPHER_CTX;
typedef struct evp_cipher_st EVP_CIPHER;

static const int EVP_CTRL_AEAD_SET_TAG = 0x11;

#define AES_FUNCTIONS(F)                                                                         \
  F(const EVP_CIPHER *_Nullable, EVP_get_cipherbyname, (const char *name), (name))               \
  F(EVP_CIPHER_CTX *_Nullable, EVP_CIPHER_CTX_new, (void), ())                                   \
  F(void, EVP_CIPHER_CTX_free, (EVP_CIPHER_CTX *context), (context))                             \
  F(int, EVP_CIPHER_CTX_ctrl, (EVP_CIPHER_CTX *context, int type, int length, void *bytes),      \
    (context, type, length, bytes))                                                              \
  F(int, EVP_DecryptInit_ex,                                                                     \
    (EVP_CIPHER_CTX *context, const EVP_CIPHER *cipher, void *_Nullable engine,                  \
     const uint8_t *key, const uint8_t *nonce),                                                  \
    (context, cipher, engine, key, nonce))                                                       \
  F(int, EVP_DecryptUpdate,                                                                      \
    (EVP_CIPHER_CTX *context, uint8_t *_Nullable plain, int *plain_length, const uint8_t *sealed, \
     int length),                                                                                \
    (context, plain, plain_length, sealed, length))                                              \
  F(int, EVP_DecryptFinal_ex, (EVP_CIPHER_CTX *context, uint8_t *plain, int *plain_length),      \
    (context, plain, plain_length))

#define SODIUM_FUNCTIONS(F)                                                                      \
  F(int, sodium_init, (void), ())                                                                \
  F(int, crypto_secretbox_open_easy,                                                             \
    (uint8_t *plain, const uint8_t *sealed, unsigned long long length, const uint8_t *nonce,     \
     const uint8_t *key),                                                                        \
    (plain, sealed, length, nonce, key))

AES_FUNCTIONS(LIBRARY_DECLARE)
SODIUM_FUNCTIONS(LIBRARY_DECLARE)

/// Opens libcrypto. Returns NULL, or the library or function that is missing.
const char *_Nullable open_aes(void);

/// Opens libsodium. Returns NULL, or the library or function that is missing.
const char *_Nullable open_sodium(void);

#pragma clang assume_nonnull end
