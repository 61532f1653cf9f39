// System calls of Linux that Swift's import of the C library leaves out, and what only C can do.

#pragma once

#include <stdint.h>
#include <sys/xattr.h>

/// Renames a file or directory; with flag 2, `RENAME_EXCHANGE`, exchanges the two atomically.
int renameat2(int old_directory, const char *old_path, int new_directory, const char *new_path,
              unsigned int flags);

/// Returns 1 if something is mounted at a path, also by a bind mount; always 0 before Linux 5.8.
int is_mount_point(const char *path);

/// Creates a file in memory that has no path; with flag 1, `MFD_CLOEXEC`, programs do not inherit it.
int memfd_create(const char *name, unsigned int flags);

/// An epoll event: its flags, and a number that the caller chose.
struct epoll_event {
  uint32_t events;
  uint64_t data;
}
#ifdef __x86_64__
__attribute__((packed))
#endif
;

static const uint32_t EPOLLIN = 1, EPOLLOUT = 4, EPOLLERR = 8, EPOLLHUP = 16;
static const int EPOLL_CTL_ADD = 1, EPOLL_CTL_DEL = 2, EPOLL_CTL_MOD = 3;

/// Creates an epoll instance.
int epoll_create1(int flags);
/// Adds a descriptor to the epoll instance, removes it or changes its events.
int epoll_ctl(int list, int operation, int descriptor, struct epoll_event *event);
/// Waits until a descriptor is ready, or for a time in milliseconds.
int epoll_wait(int list, struct epoll_event *events, int count, int timeout);

/// Creates an eventfd: a counter that is readable while it is not zero.
int eventfd(unsigned int count, int flags);

/// Creates a signalfd for a set of signals, given as a `sigset_t`.
int signalfd(int descriptor, const void *signals, int flags);

/// Accepts a connection and sets flags such as `SOCK_NONBLOCK` on its descriptor.
int accept4(int descriptor, void *address, uint32_t *address_length, int flags);

/// Writes changed pages of a file to the disk; with flag 2, `SYNC_FILE_RANGE_WRITE`, it only starts
/// to. A `byte_count` of 0 means up to the end of the file.
int sync_file_range(int file, long offset, long byte_count, unsigned int flags);

/// Copies bytes inside the kernel, and advances both offsets; btrfs and XFS share the blocks.
long copy_file_range(int source, long *source_offset, int target, long *target_offset,
                     unsigned long byte_count, unsigned int flags);

/// Returns a value that the kernel has passed to the program at its start; 0 if there is none.
unsigned long getauxval(unsigned long type);

/// Starts a program with default signals, and returns its id or -1.
///
/// `streams` become its standard input, output and error. With `is_bound`, the kernel kills it when
/// the calling thread ends. If it cannot be executed, it says so and ends with status 127.
/// With `has_group`, it gets a process group of its own, and then cannot read the terminal.
/// Unless `gate_socket` is -1, it first calls `send_new_gate` with that socket.
int start_child(char *const *words, const int *streams, int is_bound, int has_group,
                int gate_socket);

/// Makes some system calls of this process and its children wait at a gate, and sends the gate's
/// descriptor through a socket. Where the kernel has no such gates, it only closes the socket.
void send_new_gate(int socket);

/// Returns the descriptor that `send_new_gate` has sent, or -1.
int receive_gate(int socket);

/// What a call at a gate does: `pwrite`, a sync, a rename, or a write to standard output or error.
static const int GATED_WRITE = 0, GATED_SYNC = 1, GATED_RENAME = 2, GATED_OUTPUT = 3;

/// Takes the next call that waits at a gate; returns what it does, or -1 if none waits.
///
/// `text` gets the path of its file, the new path of a rename, or the start of the output; it ends
/// with a zero, and is empty if this process may not look into the other.
int take_gated_call(int gate, uint64_t *id, char *text, unsigned long byte_count);

/// Lets a call go on, unless its thread has ended.
void pass_gated_call(int gate, uint64_t id);

/// Lets `free` give each block of some size back to the system at once.
void return_large_blocks(int byte_count);

/// Sets what is printed if the calling thread traps or crashes; an empty text for nothing.
void print_at_trap(const char *text);

/// Sets what is printed last, after the backtrace, if any thread traps or crashes.
void end_traps_with(const char *text);

/// Returns the commit of a released program, and an empty text for any other build.
const char *release_commit(void);

/// Gets the processors on which a thread may run, as a set of bits; 0 is the calling thread.
int sched_getaffinity(int thread, unsigned long byte_count, void *processors);
