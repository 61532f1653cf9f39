// Signatures of tokens: the part of OpenSSL's libcrypto that authentication needs.

#pragma once

#include "openssl.h"

#pragma clang assume_nonnull begin

typedef struct evp_md_ctx_st EVP_MD_CTX;

static const int EVP_PKEY_HMAC = 855, RSA_PKCS1_PSS_PADDING = 6, RSA_PSS_SALTLEN_DIGEST = -1;

#define SIGNING_FUNCTIONS(F)                                                                       \
  F(EVP_PKEY *_Nullable, PEM_read_bio_PrivateKey,                                                  \
    (BIO * bio, void *_Nullable into, void *_Nullable password, void *_Nullable argument),         \
    (bio, into, password, argument))                                                               \
  F(EVP_PKEY *_Nullable, PEM_read_bio_PUBKEY,                                                      \
    (BIO * bio, void *_Nullable into, void *_Nullable password, void *_Nullable argument),         \
    (bio, into, password, argument))                                                               \
  F(X509 *_Nullable, PEM_read_bio_X509,                                                            \
    (BIO * bio, void *_Nullable into, void *_Nullable password, void *_Nullable argument),         \
    (bio, into, password, argument))                                                               \
  F(BIO *_Nullable, BIO_new_mem_buf, (const void *buffer, int length), (buffer, length))           \
  F(EVP_PKEY *_Nullable, X509_get_pubkey, (X509 * certificate), (certificate))                     \
  F(EVP_PKEY *_Nullable, EVP_PKEY_new_raw_private_key,                                             \
    (int type, void *_Nullable engine, const uint8_t *key, size_t length),                         \
    (type, engine, key, length))                                                                   \
  F(int, EVP_PKEY_eq, (const EVP_PKEY *one, const EVP_PKEY *other), (one, other))                  \
  F(EVP_MD_CTX *_Nullable, EVP_MD_CTX_new, (void), ())                                             \
  F(void, EVP_MD_CTX_free, (EVP_MD_CTX * context), (context))                                      \
  F(int, EVP_DigestSignInit_ex,                                                                    \
    (EVP_MD_CTX * context, EVP_PKEY_CTX *_Nullable *_Nullable key_context,                         \
     const char *_Nullable digest, void *_Nullable library, const char *_Nullable properties,      \
     EVP_PKEY *key, const void *_Nullable parameters),                                             \
    (context, key_context, digest, library, properties, key, parameters))                          \
  F(int, EVP_DigestSign,                                                                           \
    (EVP_MD_CTX * context, uint8_t *_Nullable signature, size_t *signature_length,                 \
     const uint8_t *text, size_t length),                                                          \
    (context, signature, signature_length, text, length))                                          \
  F(int, EVP_DigestVerifyInit_ex,                                                                  \
    (EVP_MD_CTX * context, EVP_PKEY_CTX *_Nullable *_Nullable key_context,                         \
     const char *_Nullable digest, void *_Nullable library, const char *_Nullable properties,      \
     EVP_PKEY *key, const void *_Nullable parameters),                                             \
    (context, key_context, digest, library, properties, key, parameters))                          \
  F(int, EVP_DigestVerify,                                                                         \
    (EVP_MD_CTX * context, const uint8_t *signature, size_t signature_length, const uint8_t *text, \
     size_t length),                                                                               \
    (context, signature, signature_length, text, length))                                          \
  F(int, EVP_PKEY_CTX_set_rsa_padding, (EVP_PKEY_CTX * context, int padding), (context, padding))  \
  F(int, EVP_PKEY_CTX_set_rsa_pss_saltlen, (EVP_PKEY_CTX * context, int length),                   \
    (context, length))

SIGNING_FUNCTIONS(LIBRARY_DECLARE)

/// Opens the library. Returns NULL, or the library or function that is missing.
const char *_Nullable open_signing(void);

#pragma clang assume_nonnull end
