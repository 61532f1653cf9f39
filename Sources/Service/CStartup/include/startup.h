// How the program was started. The rest of this module runs before main.

#pragma once

#include <stdbool.h>

/// Whether the program is linked statically, so that it cannot safely open shared libraries.
bool startup_is_static(void);
