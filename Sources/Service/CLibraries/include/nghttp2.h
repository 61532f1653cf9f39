// HTTP/2 as a state machine over bytes: the part of libnghttp2 that servers and clients need.

#pragma once

#include "library.h"

#pragma clang assume_nonnull begin

typedef struct nghttp2_session nghttp2_session;
typedef struct nghttp2_session_callbacks nghttp2_session_callbacks;
typedef struct nghttp2_option nghttp2_option;

/// A header field.
typedef struct {
  const uint8_t *_Nullable name;
  const uint8_t *_Nullable value;
  size_t namelen;
  size_t valuelen;
  uint8_t flags;
} nghttp2_nv;

/// The header of every frame.
typedef struct {
  size_t length;
  int32_t stream_id;
  uint8_t type;
  uint8_t flags;
  uint8_t reserved;
} nghttp2_frame_hd;

typedef struct {
  int32_t settings_id;
  uint32_t value;
} nghttp2_settings_entry;

typedef union {
  int fd;
  void *_Nullable ptr;
} nghttp2_data_source;

typedef ssize_t (*nghttp2_data_source_read_callback)(
    nghttp2_session *session, int32_t stream_id, uint8_t *buffer, size_t length,
    uint32_t *data_flags, nghttp2_data_source *source, void *user_data);

typedef struct {
  nghttp2_data_source source;
  nghttp2_data_source_read_callback _Nullable read_callback;
} nghttp2_data_provider;

typedef int (*nghttp2_on_frame_callback)(nghttp2_session *session, const nghttp2_frame_hd *frame,
                                         void *user_data);
typedef int (*nghttp2_on_header_callback)(nghttp2_session *session, const nghttp2_frame_hd *frame,
                                          const uint8_t *name, size_t namelen,
                                          const uint8_t *value, size_t valuelen, uint8_t flags,
                                          void *user_data);
typedef int (*nghttp2_on_data_chunk_recv_callback)(nghttp2_session *session, uint8_t flags,
                                                   int32_t stream_id, const uint8_t *data,
                                                   size_t length, void *user_data);
typedef int (*nghttp2_on_stream_close_callback)(nghttp2_session *session, int32_t stream_id,
                                                uint32_t error_code, void *user_data);

enum {
  NGHTTP2_FRAME_DATA = 0,
  NGHTTP2_FRAME_HEADERS = 1,
  NGHTTP2_FRAME_SETTINGS = 4,
  NGHTTP2_FRAME_GOAWAY = 7,
  NGHTTP2_FLAG_END_STREAM = 1,
  NGHTTP2_SETTINGS_ENABLE_PUSH = 2,
  NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS = 3,
  NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE = 4,
  NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE = 6,
  NGHTTP2_DATA_FLAG_EOF = 1,
  NGHTTP2_DATA_FLAG_NO_END_STREAM = 2,
  NGHTTP2_ERR_DEFERRED = -508,
  NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE = -521,
};

#define NGHTTP2_FUNCTIONS(F)                                                                       \
  F(int, nghttp2_session_callbacks_new,                                                            \
    (nghttp2_session_callbacks *_Nullable *_Nonnull callbacks), (callbacks))                       \
  F(void, nghttp2_session_callbacks_set_on_begin_headers_callback,                                 \
    (nghttp2_session_callbacks * callbacks, nghttp2_on_frame_callback callback),                   \
    (callbacks, callback))                                                                         \
  F(void, nghttp2_session_callbacks_set_on_header_callback,                                        \
    (nghttp2_session_callbacks * callbacks, nghttp2_on_header_callback callback),                  \
    (callbacks, callback))                                                                         \
  F(void, nghttp2_session_callbacks_set_on_frame_recv_callback,                                    \
    (nghttp2_session_callbacks * callbacks, nghttp2_on_frame_callback callback),                   \
    (callbacks, callback))                                                                         \
  F(void, nghttp2_session_callbacks_set_on_frame_send_callback,                                    \
    (nghttp2_session_callbacks * callbacks, nghttp2_on_frame_callback callback),                   \
    (callbacks, callback))                                                                         \
  F(void, nghttp2_session_callbacks_set_on_data_chunk_recv_callback,                               \
    (nghttp2_session_callbacks * callbacks, nghttp2_on_data_chunk_recv_callback callback),         \
    (callbacks, callback))                                                                         \
  F(void, nghttp2_session_callbacks_set_on_stream_close_callback,                                  \
    (nghttp2_session_callbacks * callbacks, nghttp2_on_stream_close_callback callback),            \
    (callbacks, callback))                                                                         \
  F(int, nghttp2_option_new, (nghttp2_option * _Nullable *_Nonnull option), (option))              \
  F(void, nghttp2_option_set_no_auto_window_update, (nghttp2_option * option, int value),          \
    (option, value))                                                                               \
  F(void, nghttp2_option_set_no_closed_streams, (nghttp2_option * option, int value),              \
    (option, value))                                                                               \
  F(void, nghttp2_option_set_no_http_messaging, (nghttp2_option * option, int value),              \
    (option, value))                                                                               \
  F(int, nghttp2_session_server_new2,                                                              \
    (nghttp2_session * _Nullable *_Nonnull session, const nghttp2_session_callbacks *callbacks,    \
     void *user_data, const nghttp2_option *option),                                               \
    (session, callbacks, user_data, option))                                                       \
  F(int, nghttp2_session_client_new2,                                                              \
    (nghttp2_session * _Nullable *_Nonnull session, const nghttp2_session_callbacks *callbacks,    \
     void *user_data, const nghttp2_option *option),                                               \
    (session, callbacks, user_data, option))                                                       \
  F(int32_t, nghttp2_submit_request,                                                               \
    (nghttp2_session * session, const void *_Nullable priority, const nghttp2_nv *fields,          \
     size_t count, const nghttp2_data_provider *provider, void *_Nullable user_data),              \
    (session, priority, fields, count, provider, user_data))                                       \
  F(int, nghttp2_submit_ping,                                                                      \
    (nghttp2_session * session, uint8_t flags, const uint8_t *_Nullable data),                     \
    (session, flags, data))                                                                        \
  F(int, nghttp2_session_consume_stream,                                                           \
    (nghttp2_session * session, int32_t stream_id, size_t size), (session, stream_id, size))       \
  F(uint32_t, nghttp2_session_get_remote_settings, (nghttp2_session * session, int32_t id),        \
    (session, id))                                                                                 \
  F(void, nghttp2_session_del, (nghttp2_session * session), (session))                             \
  F(ssize_t, nghttp2_session_mem_recv,                                                             \
    (nghttp2_session * session, const uint8_t *bytes, size_t length), (session, bytes, length))    \
  F(ssize_t, nghttp2_session_mem_send,                                                             \
    (nghttp2_session * session, const uint8_t *_Nullable *_Nonnull bytes), (session, bytes))       \
  F(int, nghttp2_session_want_read, (nghttp2_session * session), (session))                        \
  F(int, nghttp2_session_want_write, (nghttp2_session * session), (session))                       \
  F(int, nghttp2_session_resume_data, (nghttp2_session * session, int32_t stream_id),              \
    (session, stream_id))                                                                          \
  F(int, nghttp2_session_consume, (nghttp2_session * session, int32_t stream_id, size_t size),     \
    (session, stream_id, size))                                                                    \
  F(int, nghttp2_session_consume_connection, (nghttp2_session * session, size_t size),             \
    (session, size))                                                                               \
  F(int, nghttp2_session_set_local_window_size,                                                    \
    (nghttp2_session * session, uint8_t flags, int32_t stream_id, int32_t window_size),            \
    (session, flags, stream_id, window_size))                                                      \
  F(int32_t, nghttp2_session_get_last_proc_stream_id, (nghttp2_session * session), (session))      \
  F(int, nghttp2_submit_settings,                                                                  \
    (nghttp2_session * session, uint8_t flags, const nghttp2_settings_entry *entries,              \
     size_t count),                                                                                \
    (session, flags, entries, count))                                                              \
  F(int, nghttp2_submit_response,                                                                  \
    (nghttp2_session * session, int32_t stream_id, const nghttp2_nv *fields, size_t count,         \
     const nghttp2_data_provider *_Nullable provider),                                             \
    (session, stream_id, fields, count, provider))                                                 \
  F(int, nghttp2_submit_trailer,                                                                   \
    (nghttp2_session * session, int32_t stream_id, const nghttp2_nv *fields, size_t count),        \
    (session, stream_id, fields, count))                                                           \
  F(int, nghttp2_submit_rst_stream,                                                                \
    (nghttp2_session * session, uint8_t flags, int32_t stream_id, uint32_t error_code),            \
    (session, flags, stream_id, error_code))                                                       \
  F(int, nghttp2_submit_goaway,                                                                    \
    (nghttp2_session * session, uint8_t flags, int32_t last_stream_id, uint32_t error_code,        \
     const uint8_t *_Nullable data, size_t length),                                                \
    (session, flags, last_stream_id, error_code, data, length))                                    \
  F(int, nghttp2_session_terminate_session, (nghttp2_session * session, uint32_t error_code),      \
    (session, error_code))

NGHTTP2_FUNCTIONS(LIBRARY_DECLARE)

/// Sets how many streams a peer may reset at once, and in each second; older libraries have no limit.
void limit_stream_resets(nghttp2_option *option, uint64_t burst, uint64_t rate);

/// Opens the library. Returns NULL, or the library or function that is missing.
const char *_Nullable open_nghttp2(void);

#pragma clang assume_nonnull end
