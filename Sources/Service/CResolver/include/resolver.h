// The DNS resolver of the C library, which Swift's import leaves out.
#pragma once

/// Asks for the SRV records of a name, with the search list of `resolv.conf`; blocks.
///
/// Returns the length of the response, 0 if the name has no such records, or -1 on other errors.
int resolver_find_services(const char *name, unsigned char *response, int capacity);
