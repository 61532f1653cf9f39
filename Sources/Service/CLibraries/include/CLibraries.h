// C libraries that are opened at run time.
//
// The package builds without their headers: what it uses of each library is declared here. Call the
// function `open_…` of a library first; it returns the name of what is missing.

#pragma once

#include "bcrypt.h"
#include "ciphers.h"
#include "inflate.h"
#include "nghttp2.h"
#include "openssl.h"
#include "signing.h"
#include "xz_decoder.h"
#include "yaml_parser.h"
#include "zstd_decoder.h"
