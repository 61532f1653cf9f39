// Lets the program start where /proc is not mounted: in a rescue shell, an initramfs, an empty
// chroot.
//
// Without /proc, Swift's runtime finds neither the program's path, so it aborts before main, nor
// the arguments. It only needs the path to print backtraces.

#include "startup.h"

#include <stdlib.h>
#include <unistd.h>

// Part of the Swift runtime: sets the arguments that CommandLine returns.
extern void _swift_stdlib_overrideUnsafeArgvArgc(char **argv, int argc);

static void prepare(int argc, char **argv, char **environment) {
  (void)environment;
  if (access("/proc/self/exe", F_OK) == 0) return;
  _swift_stdlib_overrideUnsafeArgvArgc(argv, argc);
  setenv("SWIFT_ROOT", "/", 0);
}

// The loader calls functions in this section before all constructors, and so before the runtime's.
__attribute__((section(".preinit_array"), used))
static void (*const entry)(int, char **, char **) = prepare;
