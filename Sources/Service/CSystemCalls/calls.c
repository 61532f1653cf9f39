// The C library has all functions that the header declares, but for this one: Swift cannot fork.
#include "CSystemCalls.h"

#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

static void complain(const char *text) {
  if (write(STDERR_FILENO, text, strlen(text)) < 0) _exit(127);
}

int start_child(char *const *words, const int *streams, int is_bound) {
  pid_t child = fork();
  if (child > 0) setpgid(child, child);
  if (child != 0) return child;
  setpgid(0, 0);
  if (is_bound) prctl(PR_SET_PDEATHSIG, SIGKILL);
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, NULL);
  signal(SIGPIPE, SIG_DFL);
  for (int number = 0; number < 3; number++) dup2(streams[number], number);
  execvp(words[0], words);
  complain(words[0]);
  complain(" is missing, or no program\n");
  _exit(127);
}
