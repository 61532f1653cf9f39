// A gate for system calls: a seccomp filter that hands them to another process. See seccomp_unotify(2).
#include "CSystemCalls.h"

#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

// Arm64 has no `rename`.
#ifndef SYS_rename
#define SYS_rename SYS_renameat
#endif

#define LOAD(field) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define RETURN(action) BPF_STMT(BPF_RET | BPF_K, action)
#define WAIT_IF(value) \
  BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, 0, 1), RETURN(SECCOMP_RET_USER_NOTIF)

static int new_gate(void) {
  struct sock_filter filter[] = {
      LOAD(nr),
      WAIT_IF(SYS_pwrite64),
      WAIT_IF(SYS_fsync),
      WAIT_IF(SYS_fdatasync),
      WAIT_IF(SYS_rename),
      WAIT_IF(SYS_renameat),
      WAIT_IF(SYS_renameat2),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_write, 1, 0),
      RETURN(SECCOMP_RET_ALLOW),
      LOAD(args[0]),
      WAIT_IF(STDOUT_FILENO),
      WAIT_IF(STDERR_FILENO),
      RETURN(SECCOMP_RET_ALLOW),
  };
  struct sock_fprog program = {sizeof filter / sizeof *filter, filter};
  if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) return -1;
  // The second flag does nothing here, but kernels before 5.7 refuse it. Some of those have gates
  // that cannot let a call go on.
  unsigned flags = SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_TSYNC_ESRCH;
  return (int)syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &program);
}

// A message of one byte, with room for one descriptor.
struct envelope {
  struct msghdr message;
  struct iovec part;
  _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(int))];
  char byte;
};

static struct cmsghdr *prepare(struct envelope *envelope) {
  *envelope = (struct envelope){
      .message = {.msg_iov = &envelope->part,
                  .msg_iovlen = 1,
                  .msg_control = envelope->control,
                  .msg_controllen = sizeof envelope->control},
      .part = {&envelope->byte, 1},
  };
  return CMSG_FIRSTHDR(&envelope->message);
}

void send_new_gate(int socket) {
  int gate = new_gate();
  if (gate >= 0) {
    struct envelope envelope;
    struct cmsghdr *header = prepare(&envelope);
    header->cmsg_level = SOL_SOCKET;
    header->cmsg_type = SCM_RIGHTS;
    header->cmsg_len = CMSG_LEN(sizeof gate);
    memcpy(CMSG_DATA(header), &gate, sizeof gate);
    if (sendmsg(socket, &envelope.message, 0) < 0) _exit(127);
    close(gate);
  }
  close(socket);
}

int receive_gate(int socket) {
  struct envelope envelope;
  struct cmsghdr *header = prepare(&envelope);
  int gate = -1;
  if (recvmsg(socket, &envelope.message, MSG_CMSG_CLOEXEC) > 0 && header->cmsg_type == SCM_RIGHTS) {
    memcpy(&gate, CMSG_DATA(header), sizeof gate);
  }
  return gate;
}

static void read_memory(int thread, uint64_t address, char *text, size_t byte_count) {
  char path[64];
  snprintf(path, sizeof path, "/proc/%d/mem", thread);
  int memory = open(path, O_RDONLY | O_CLOEXEC);
  if (memory < 0) return;
  if (pread(memory, text, byte_count, (off_t)address) < 0) text[0] = 0;
  close(memory);
}

int take_gated_call(int gate, uint64_t *id, char *text, unsigned long byte_count) {
  // The request would wait for a call, even if the descriptor does not block.
  struct pollfd waiting = {gate, POLLIN, 0};
  if (poll(&waiting, 1, 0) < 1 || !(waiting.revents & POLLIN)) return -1;
  struct seccomp_notif call = {0};
  if (ioctl(gate, SECCOMP_IOCTL_NOTIF_RECV, &call) != 0) return -1;
  *id = call.id;
  memset(text, 0, byte_count);
  size_t room = byte_count - 1;
  int number = call.data.nr;
  if (number == SYS_write) {
    size_t count = call.data.args[2];
    read_memory(call.pid, call.data.args[1], text, count < room ? count : room);
    return GATED_OUTPUT;
  }
  if (number == SYS_renameat || number == SYS_renameat2 || number == SYS_rename) {
    int has_directories = number == SYS_renameat || number == SYS_renameat2;
    read_memory(call.pid, call.data.args[has_directories ? 3 : 1], text, room);
    return GATED_RENAME;
  }
  char link[64];
  snprintf(link, sizeof link, "/proc/%d/fd/%d", (int)call.pid, (int)call.data.args[0]);
  if (readlink(link, text, room) < 0) text[0] = 0;
  return number == SYS_pwrite64 ? GATED_WRITE : GATED_SYNC;
}

void pass_gated_call(int gate, uint64_t id) {
  struct seccomp_notif_resp answer = {.id = id, .flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE};
  ioctl(gate, SECCOMP_IOCTL_NOTIF_SEND, &answer);
}
