// The code is in the header, so that Swift can inline it. A target needs one source file.

#include "prefetch.h"
