// TLS and certificates: the part of OpenSSL 3 that connections need.

#pragma once

#include "library.h"

#pragma clang assume_nonnull begin

typedef struct ssl_ctx_st SSL_CTX;
typedef struct ssl_st SSL;
typedef struct ssl_method_st SSL_METHOD;
typedef struct bio_st BIO;
typedef struct bio_method_st BIO_METHOD;
typedef struct evp_pkey_st EVP_PKEY;
typedef struct evp_pkey_ctx_st EVP_PKEY_CTX;
typedef struct evp_md_st EVP_MD;
typedef struct x509_st X509;
typedef struct x509_crl_st X509_CRL;
typedef struct x509_extension_st X509_EXTENSION;
typedef struct x509_name_st X509_NAME;
typedef struct x509_revoked_st X509_REVOKED;
typedef struct x509_store_ctx_st X509_STORE_CTX;
typedef struct x509_verify_param_st X509_VERIFY_PARAM;
typedef struct asn1_string_st ASN1_STRING;
typedef struct general_name_st GENERAL_NAME;
typedef struct stack_st OPENSSL_STACK;

typedef int (*BIO_read_callback)(BIO *bio, char *buffer, int length);
typedef int (*BIO_write_callback)(BIO *bio, const char *bytes, int length);
typedef long (*BIO_ctrl_callback)(BIO *bio, int command, long number, void *_Nullable pointer);
typedef int (*SSL_verify_callback)(int is_valid, X509_STORE_CTX *context);
typedef int (*SSL_alpn_select_callback)(SSL *ssl, const uint8_t *_Nullable *_Nonnull chosen,
                                        uint8_t *chosen_length, const uint8_t *offered,
                                        unsigned int offered_length, void *_Nullable argument);

static const unsigned long X509_V_FLAG_PARTIAL_CHAIN = 0x80000;
static const int BIO_CTRL_FLUSH = 11,
                 BIO_FLAGS_RETRY = 15,
                 BIO_FLAGS_RETRY_READ = 9,
                 BIO_TYPE_SOURCE_SINK = 0x400,
                 GEN_DNS = 2,
                 GEN_IPADD = 7,
                 MBSTRING_UTF8 = 0x1000,
                 NID_commonName = 13,
                 NID_key_usage = 83,
                 NID_subject_alt_name = 85,
                 NID_basic_constraints = 87,
                 NID_ext_key_usage = 126,
                 NID_name_constraints = 666,
                 SSL_CTRL_MODE = 33,
                 SSL_CTRL_SET_SESS_CACHE_MODE = 44,
                 SSL_CTRL_SET_TLSEXT_HOSTNAME = 55,
                 SSL_CTRL_SET_MIN_PROTO_VERSION = 123,
                 SSL_CTRL_SET_MAX_PROTO_VERSION = 124,
                 SSL_ERROR_WANT_READ = 2,
                 SSL_ERROR_ZERO_RETURN = 6,
                 SSL_FILETYPE_PEM = 1,
                 SSL_MODE_RELEASE_BUFFERS = 16,
                 SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE = 199,
                 SSL_TLSEXT_ERR_OK = 0,
                 SSL_TLSEXT_ERR_NOACK = 3,
                 SSL_VERIFY_PEER = 1,
                 SSL_VERIFY_FAIL_IF_NO_PEER_CERT = 2,
                 X509_CHECK_FLAG_NEVER_CHECK_SUBJECT = 0x20,
                 X509_PURPOSE_SSL_CLIENT = 1,
                 X509_PURPOSE_SSL_SERVER = 2,
                 X509_V_OK = 0,
                 X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT = 2,
                 X509_V_ERR_CERT_NOT_YET_VALID = 9,
                 X509_V_ERR_CERT_HAS_EXPIRED = 10,
                 X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT = 18,
                 X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE = 21,
                 X509_V_ERR_HOSTNAME_MISMATCH = 62,
                 X509_V_ERR_IP_ADDRESS_MISMATCH = 64;

/// Options of `SSL_CTX_set_options`.
static const uint64_t SSL_OP_NO_TICKET = 1 << 14;
static const uint64_t SSL_OP_NO_RENEGOTIATION = 1 << 30;

#define OPENSSL_CONNECTION_FUNCTIONS(F)                                                            \
  F(const SSL_METHOD *_Nonnull, TLS_method, (void), ())                                            \
  F(SSL_CTX *_Nullable, SSL_CTX_new, (const SSL_METHOD *method), (method))                         \
  F(void, SSL_CTX_free, (SSL_CTX * context), (context))                                            \
  F(long, SSL_CTX_ctrl, (SSL_CTX * context, int command, long number, void *_Nullable pointer),    \
    (context, command, number, pointer))                                                           \
  F(uint64_t, SSL_CTX_set_options, (SSL_CTX * context, uint64_t options), (context, options))      \
  F(int, SSL_CTX_set_num_tickets, (SSL_CTX * context, size_t count), (context, count))             \
  F(int, SSL_CTX_use_certificate_chain_file, (SSL_CTX * context, const char *file),                \
    (context, file))                                                                               \
  F(int, SSL_CTX_use_PrivateKey_file, (SSL_CTX * context, const char *file, int type),             \
    (context, file, type))                                                                         \
  F(int, SSL_CTX_check_private_key, (const SSL_CTX *context), (context))                           \
  F(int, SSL_CTX_load_verify_file, (SSL_CTX * context, const char *file), (context, file))         \
  F(int, SSL_CTX_set_default_verify_paths, (SSL_CTX * context), (context))                         \
  F(OPENSSL_STACK *_Nullable, SSL_load_client_CA_file, (const char *file), (file))                 \
  F(void, SSL_CTX_set_client_CA_list, (SSL_CTX * context, OPENSSL_STACK * names),                  \
    (context, names))                                                                              \
  F(void, SSL_CTX_set_verify,                                                                      \
    (SSL_CTX * context, int mode, SSL_verify_callback _Nullable callback),                         \
    (context, mode, callback))                                                                     \
  F(int, SSL_CTX_set_cipher_list, (SSL_CTX * context, const char *list), (context, list))          \
  F(int, SSL_CTX_set_ciphersuites, (SSL_CTX * context, const char *list), (context, list))         \
  F(const char *_Nonnull, OPENSSL_cipher_name, (const char *standard_name), (standard_name))       \
  F(int, SSL_set_alpn_protos, (SSL * ssl, const uint8_t *names, unsigned int length),              \
    (ssl, names, length))                                                                          \
  F(X509 *_Nullable, SSL_CTX_get0_certificate, (const SSL_CTX *context), (context))                \
  F(void, SSL_CTX_set_alpn_select_cb,                                                              \
    (SSL_CTX * context, SSL_alpn_select_callback callback, void *_Nullable argument),              \
    (context, callback, argument))                                                                 \
  F(SSL *_Nullable, SSL_new, (SSL_CTX * context), (context))                                       \
  F(void, SSL_free, (SSL * ssl), (ssl))                                                            \
  F(void, SSL_set_bio, (SSL * ssl, BIO * input, BIO * output), (ssl, input, output))               \
  F(void, SSL_set_accept_state, (SSL * ssl), (ssl))                                                \
  F(void, SSL_set_connect_state, (SSL * ssl), (ssl))                                               \
  F(long, SSL_ctrl, (SSL * ssl, int command, long number, void *_Nullable pointer),                \
    (ssl, command, number, pointer))                                                               \
  F(int, SSL_set1_host, (SSL * ssl, const char *host), (ssl, host))                                \
  F(void, SSL_set_hostflags, (SSL * ssl, unsigned int flags), (ssl, flags))                        \
  F(X509_VERIFY_PARAM *_Nonnull, SSL_CTX_get0_param, (SSL_CTX * context), (context))               \
  F(X509_VERIFY_PARAM *_Nonnull, SSL_get0_param, (SSL * ssl), (ssl))                               \
  F(int, SSL_set_ex_data, (SSL * ssl, int index, void *_Nullable data), (ssl, index, data))        \
  F(void *_Nullable, SSL_get_ex_data, (const SSL *ssl, int index), (ssl, index))                   \
  F(int, SSL_get_ex_data_X509_STORE_CTX_idx, (void), ())                                           \
  F(int, SSL_do_handshake, (SSL * ssl), (ssl))                                                     \
  F(int, SSL_read, (SSL * ssl, void *buffer, int length), (ssl, buffer, length))                   \
  F(int, SSL_write, (SSL * ssl, const void *buffer, int length), (ssl, buffer, length))            \
  F(int, SSL_shutdown, (SSL * ssl), (ssl))                                                         \
  F(int, SSL_get_error, (const SSL *ssl, int result), (ssl, result))                               \
  F(long, SSL_get_verify_result, (const SSL *ssl), (ssl))                                          \
  F(const char *_Nullable, SSL_get_servername, (const SSL *ssl, int type), (ssl, type))            \
  F(X509 *_Nullable, SSL_get1_peer_certificate, (const SSL *ssl), (ssl))                           \
  F(BIO_METHOD *_Nullable, BIO_meth_new, (int type, const char *name), (type, name))               \
  F(int, BIO_meth_set_read, (BIO_METHOD * method, BIO_read_callback callback),                     \
    (method, callback))                                                                            \
  F(int, BIO_meth_set_write, (BIO_METHOD * method, BIO_write_callback callback),                   \
    (method, callback))                                                                            \
  F(int, BIO_meth_set_ctrl, (BIO_METHOD * method, BIO_ctrl_callback callback),                     \
    (method, callback))                                                                            \
  F(void, BIO_set_data, (BIO * bio, void *_Nullable data), (bio, data))                            \
  F(void *_Nullable, BIO_get_data, (BIO * bio), (bio))                                             \
  F(void, BIO_set_init, (BIO * bio, int is_ready), (bio, is_ready))                                \
  F(void, BIO_set_flags, (BIO * bio, int flags), (bio, flags))                                     \
  F(void, BIO_clear_flags, (BIO * bio, int flags), (bio, flags))                                   \
  F(BIO *_Nullable, BIO_new, (const BIO_METHOD *method), (method))                                 \
  F(BIO *_Nullable, BIO_new_file, (const char *file, const char *mode), (file, mode))              \
  F(int, BIO_free, (BIO * bio), (bio))                                                             \
  F(void, ERR_clear_error, (void), ())                                                             \
  F(unsigned long, ERR_peek_last_error, (void), ())                                                \
  F(const char *_Nullable, ERR_reason_error_string, (unsigned long error), (error))

#define OPENSSL_CERTIFICATE_FUNCTIONS(F)                                                           \
  F(X509 *_Nullable, X509_new, (void), ())                                                         \
  F(void, X509_free, (X509 * certificate), (certificate))                                          \
  F(X509_NAME *_Nonnull, X509_get_subject_name, (const X509 *certificate), (certificate))          \
  F(int, X509_NAME_get_index_by_NID, (X509_NAME * name, int nid, int last), (name, nid, last))     \
  F(void *_Nonnull, X509_NAME_get_entry, (X509_NAME * name, int place), (name, place))             \
  F(ASN1_STRING *_Nonnull, X509_NAME_ENTRY_get_data, (const void *entry), (entry))                 \
  F(int, ASN1_STRING_to_UTF8, (uint8_t *_Nullable *_Nonnull text, const ASN1_STRING *string),      \
    (text, string))                                                                                \
  F(void, CRYPTO_free, (void *_Nullable bytes, const char *file, int line), (bytes, file, line))   \
  F(OPENSSL_STACK *_Nullable, SSL_get_peer_cert_chain, (const SSL *ssl), (ssl))                    \
  F(ASN1_STRING *_Nonnull, X509_get_serialNumber, (X509 * certificate), (certificate))             \
  F(OPENSSL_STACK *_Nullable, X509_get_ext_d2i,                                                    \
    (const X509 *certificate, int nid, int *_Nullable critical, int *_Nullable index),             \
    (certificate, nid, critical, index))                                                           \
  F(int, OPENSSL_sk_num, (const OPENSSL_STACK *stack), (stack))                                    \
  F(GENERAL_NAME *_Nullable, OPENSSL_sk_value, (const OPENSSL_STACK *stack, int index),            \
    (stack, index))                                                                                \
  F(void, GENERAL_NAMES_free, (OPENSSL_STACK * names), (names))                                    \
  F(ASN1_STRING *_Nullable, GENERAL_NAME_get0_value, (const GENERAL_NAME *name, int *type),        \
    (name, type))                                                                                  \
  F(const uint8_t *_Nonnull, ASN1_STRING_get0_data, (const ASN1_STRING *string), (string))         \
  F(int, ASN1_STRING_length, (const ASN1_STRING *string), (string))                                \
  F(int, ASN1_INTEGER_set_uint64, (ASN1_STRING * integer, uint64_t value), (integer, value))       \
  F(int, X509_check_host,                                                                          \
    (X509 * certificate, const char *host, size_t length, unsigned int flags,                      \
     char *_Nullable *_Nullable matched),                                                          \
    (certificate, host, length, flags, matched))                                                   \
  F(int, X509_check_ip_asc, (X509 * certificate, const char *address, unsigned int flags),         \
    (certificate, address, flags))                                                                 \
  F(int, X509_VERIFY_PARAM_set_flags, (X509_VERIFY_PARAM * parameters, unsigned long flags),       \
    (parameters, flags))                                                                           \
  F(int, X509_VERIFY_PARAM_set1_ip_asc, (X509_VERIFY_PARAM * parameters, const char *address),     \
    (parameters, address))                                                                         \
  F(const char *_Nonnull, X509_verify_cert_error_string, (long error), (error))                    \
  F(OPENSSL_STACK *_Nullable, X509_STORE_CTX_get1_certs,                                           \
    (X509_STORE_CTX * context, const X509_NAME *subject), (context, subject))                      \
  F(void, OPENSSL_sk_free, (OPENSSL_STACK * stack), (stack))                                       \
  F(EVP_PKEY *_Nullable, X509_get0_pubkey, (const X509 *certificate), (certificate))               \
  F(int, X509_verify, (X509 * certificate, EVP_PKEY * key), (certificate, key))                    \
  F(int, X509_check_purpose, (X509 * certificate, int purpose, int is_authority),                  \
    (certificate, purpose, is_authority))                                                          \
  F(int, X509_get_ext_by_NID, (const X509 *certificate, int nid, int last),                        \
    (certificate, nid, last))                                                                      \
  F(int, X509_cmp_current_time, (const ASN1_STRING *time), (time))                                 \
  F(int, SSL_is_server, (const SSL *ssl), (ssl))                                                   \
  F(int, X509_STORE_CTX_get_error_depth, (const X509_STORE_CTX *context), (context))               \
  F(int, X509_STORE_CTX_get_error, (const X509_STORE_CTX *context), (context))                     \
  F(void, X509_STORE_CTX_set_error, (X509_STORE_CTX * context, int error), (context, error))       \
  F(X509 *_Nullable, X509_STORE_CTX_get_current_cert, (const X509_STORE_CTX *context), (context))  \
  F(void *_Nullable, X509_STORE_CTX_get_ex_data, (const X509_STORE_CTX *context, int index),       \
    (context, index))                                                                              \
  F(X509_CRL *_Nullable, PEM_read_bio_X509_CRL,                                                    \
    (BIO * bio, void *_Nullable into, void *_Nullable password, void *_Nullable argument),         \
    (bio, into, password, argument))                                                               \
  F(X509_CRL *_Nullable, d2i_X509_CRL_bio, (BIO * bio, void *_Nullable into), (bio, into))         \
  F(int, X509_CRL_get0_by_serial,                                                                  \
    (X509_CRL * list, X509_REVOKED *_Nullable *_Nonnull entry, ASN1_STRING * serial),              \
    (list, entry, serial))                                                                         \
  F(void, X509_CRL_free, (X509_CRL * list), (list))                                                \
  F(int, X509_set_version, (X509 * certificate, long version), (certificate, version))             \
  F(ASN1_STRING *_Nonnull, X509_getm_notBefore, (const X509 *certificate), (certificate))          \
  F(ASN1_STRING *_Nonnull, X509_getm_notAfter, (const X509 *certificate), (certificate))           \
  F(ASN1_STRING *_Nullable, X509_gmtime_adj, (ASN1_STRING * time, long seconds), (time, seconds))  \
  F(int, X509_set_pubkey, (X509 * certificate, EVP_PKEY * key), (certificate, key))                \
  F(int, X509_NAME_add_entry_by_txt,                                                               \
    (X509_NAME * name, const char *field, int type, const char *text, int length, int index,       \
     int set),                                                                                     \
    (name, field, type, text, length, index, set))                                                 \
  F(int, X509_set_issuer_name, (X509 * certificate, const X509_NAME *name), (certificate, name))   \
  F(X509_EXTENSION *_Nullable, X509V3_EXT_conf_nid,                                                \
    (void *_Nullable configuration, void *_Nullable context, int nid, const char *value),          \
    (configuration, context, nid, value))                                                          \
  F(int, X509_add_ext, (X509 * certificate, X509_EXTENSION * extension, int index),                \
    (certificate, extension, index))                                                               \
  F(void, X509_EXTENSION_free, (X509_EXTENSION * extension), (extension))                          \
  F(int, X509_sign, (X509 * certificate, EVP_PKEY * key, const EVP_MD *digest),                    \
    (certificate, key, digest))                                                                    \
  F(const EVP_MD *_Nonnull, EVP_sha512, (void), ())                                                \
  F(EVP_PKEY_CTX *_Nullable, EVP_PKEY_CTX_new_from_name,                                           \
    (void *_Nullable library, const char *name, const char *_Nullable properties),                 \
    (library, name, properties))                                                                   \
  F(void, EVP_PKEY_CTX_free, (EVP_PKEY_CTX * context), (context))                                  \
  F(int, EVP_PKEY_keygen_init, (EVP_PKEY_CTX * context), (context))                                \
  F(int, EVP_PKEY_CTX_set_group_name, (EVP_PKEY_CTX * context, const char *name), (context, name)) \
  F(int, EVP_PKEY_generate, (EVP_PKEY_CTX * context, EVP_PKEY *_Nullable *_Nonnull key),           \
    (context, key))                                                                                \
  F(void, EVP_PKEY_free, (EVP_PKEY * key), (key))                                                  \
  F(int, PEM_write_bio_X509, (BIO * bio, X509 * certificate), (bio, certificate))                  \
  F(int, PEM_write_bio_PrivateKey_traditional,                                                     \
    (BIO * bio, EVP_PKEY * key, const void *_Nullable cipher, const uint8_t *_Nullable password,   \
     int length, void *_Nullable callback, void *_Nullable argument),                              \
    (bio, key, cipher, password, length, callback, argument))

OPENSSL_CONNECTION_FUNCTIONS(LIBRARY_DECLARE)
OPENSSL_CERTIFICATE_FUNCTIONS(LIBRARY_DECLARE)

/// Opens the library. Returns NULL, or the library or function that is missing.
const char *_Nullable open_openssl(void);

#pragma clang assume_nonnull end
