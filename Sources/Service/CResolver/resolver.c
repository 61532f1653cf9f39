#include "resolver.h"

#include <netdb.h>
#include <resolv.h>

int resolver_find_services(const char *name, unsigned char *response, int capacity) {
  int length = res_search(name, ns_c_in, ns_t_srv, response, capacity);
  if (length >= 0) return length;
  return h_errno == HOST_NOT_FOUND || h_errno == NO_DATA ? 0 : -1;
}
