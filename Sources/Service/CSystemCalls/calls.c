// What Swift cannot do: fork, and handle a trap. The C library has the header's other functions.
#include "CSystemCalls.h"

#include <malloc.h>
#include <pthread.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

static void complain(const char *text) {
  if (write(STDERR_FILENO, text, strlen(text)) < 0) _exit(127);
}

int is_mount_point(const char *path) {
  // `struct statx` has 256 bytes, and `stx_attributes` at offset 8. Not every C library declares it.
  enum { at_current_directory = -100, statx_attr_mount_root = 0x2000 };
  uint64_t status[32] = {0};
  return syscall(SYS_statx, at_current_directory, path, 0, 0, status) == 0 &&
         (status[1] & statx_attr_mount_root) != 0;
}

void return_large_blocks(int byte_count) {
#ifdef M_MMAP_THRESHOLD
  mallopt(M_MMAP_THRESHOLD, byte_count);
  // That fixes the other threshold, too. At its default, each smaller buffer would be paged in anew.
  mallopt(M_TRIM_THRESHOLD, 4 * byte_count);
#endif
}

int start_child(char *const *words, const int *streams, int is_bound, int has_group,
                int gate_socket) {
  pid_t child = fork();
  if (child > 0 && has_group) setpgid(child, child);
  if (child != 0) return child;
  if (has_group) setpgid(0, 0);
  if (is_bound) prctl(PR_SET_PDEATHSIG, SIGKILL);
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, NULL);
  signal(SIGPIPE, SIG_DFL);
  if (gate_socket >= 0) send_new_gate(gate_socket);
  for (int number = 0; number < 3; number++) dup2(streams[number], number);
  execvp(words[0], words);
  complain(words[0]);
  complain(" is missing, or no program\n");
  _exit(127);
}

static _Thread_local char trap_text[1024];
static char last_words[512];
static struct sigaction earlier[NSIG];

static void trapped(int number, siginfo_t *info, void *context) {
  complain(trap_text);
  // The handler of the Swift runtime prints the backtrace.
  const struct sigaction *runtime = &earlier[number];
  if (runtime->sa_flags & SA_SIGINFO) runtime->sa_sigaction(number, info, context);
  // Neither `kill` nor a mapped file that cannot be read is a fault of the program.
  if (info->si_code != SI_USER && number != SIGBUS) complain(last_words);
  signal(number, SIG_DFL);
  raise(number);
}

static void catch_traps(void) {
  const int numbers[] = {SIGILL, SIGTRAP, SIGABRT, SIGSEGV, SIGBUS};
  struct sigaction action = {.sa_sigaction = trapped, .sa_flags = SA_SIGINFO | SA_ONSTACK};
  for (size_t place = 0; place < sizeof numbers / sizeof *numbers; place++) {
    sigaction(numbers[place], &action, &earlier[numbers[place]]);
  }
}

static pthread_once_t once = PTHREAD_ONCE_INIT;

void end_traps_with(const char *text) {
  pthread_once(&once, catch_traps);
  last_words[0] = 0;
  strncat(last_words, text, sizeof last_words - 1);
}

void print_at_trap(const char *text) {
  pthread_once(&once, catch_traps);
  trap_text[0] = 0;
  strncat(trap_text, text, sizeof trap_text - 1);
}

const char *release_commit(void) { return RELEASE_COMMIT; }
