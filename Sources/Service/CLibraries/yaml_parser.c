#include "linkable.h"

#include "yaml_parser.h"

YAML_FUNCTIONS(LIBRARY_DEFINE)

const char *open_yaml(void) {
  LIBRARY_OPEN("libyaml-0.so.2", "libyaml.so")
  YAML_FUNCTIONS(LIBRARY_FIND)
  return NULL;
}
