// Settings and manifests: the part of libyaml that parses a text into events.

#pragma once

#include "library.h"

#pragma clang assume_nonnull begin

/// A place in the text, counted from zero.
typedef struct {
  size_t index, line, column;
} yaml_mark_t;

/// A parser, as yaml.h has declared it since version 0.1; it has 480 bytes in 0.2.5.
typedef struct {
  int error;
  const char *_Nullable problem;
  size_t problem_offset;
  int problem_value;
  yaml_mark_t problem_mark;
  uint64_t rest[128];
} yaml_parser_t;

/// An event, with the largest member of its union: that of a scalar.
///
/// An alias and the start of a collection have their anchor in the same place.
typedef struct {
  int type;
  const char *_Nullable anchor;
  const char *_Nullable tag;
  const uint8_t *_Nullable value;
  size_t length;
  int plain_implicit, quoted_implicit, style;
  yaml_mark_t start_mark, end_mark;
} yaml_event_t;

static const int YAML_STREAM_END_EVENT = 2, YAML_ALIAS_EVENT = 5, YAML_SCALAR_EVENT = 6,
                 YAML_SEQUENCE_START_EVENT = 7, YAML_SEQUENCE_END_EVENT = 8,
                 YAML_MAPPING_START_EVENT = 9, YAML_MAPPING_END_EVENT = 10,
                 YAML_PLAIN_SCALAR_STYLE = 1, YAML_READER_ERROR = 2;

#define YAML_FUNCTIONS(F)                                                                        \
  F(int, yaml_parser_initialize, (yaml_parser_t *parser), (parser))                              \
  F(void, yaml_parser_set_input_string, (yaml_parser_t *parser, const uint8_t *text, size_t size), \
    (parser, text, size))                                                                        \
  F(int, yaml_parser_parse, (yaml_parser_t *parser, yaml_event_t *event), (parser, event))       \
  F(void, yaml_event_delete, (yaml_event_t *event), (event))                                     \
  F(void, yaml_parser_delete, (yaml_parser_t *parser), (parser))

YAML_FUNCTIONS(LIBRARY_DECLARE)

/// Opens the library. Returns NULL, or the library or function that is missing.
const char *_Nullable open_yaml(void);

#pragma clang assume_nonnull end
