/*
 * The library that is preloaded into an unmodified server. It replaces the functions of libc that
 * block or that tell of the real world, and knows no protocol.
 */
#pragma once
#include "../common/shared.h"
#include <dlfcn.h>
#include <errno.h>
#include <signal.h>
#include <stddef.h>

/* Marks a replacement of a function of libc. All other names are hidden from the server. */
#define REPLACES __attribute__((visibility("default")))

/* Gives a replacement a second name, such as that of its variant for large files. */
#define ALSO_REPLACES(second, first)                                                               \
  extern __typeof__(second) second __attribute__((alias(#first), visibility("default")))

/* The function of libc that a replacement hides. */
#define REAL(name)                                                                                 \
  ({                                                                                               \
    static __typeof__(&name) found;                                                                \
    if (found == NULL) found = dlsym(RTLD_NEXT, #name);                                            \
    found;                                                                                         \
  })

static inline int fail(int code) {
  errno = code;
  return -1;
}

/* task.c */
/* The calling task; NULL before the library is attached and once the process is exiting. */
extern __thread struct task *self __attribute__((tls_model("initial-exec")));
void block_signals(sigset_t *old);
void restore_signals(const sigset_t *old);
bool rest(int64_t deadline, const void *awaited);
void note_busy_call(unsigned weight);

/* clock.c */
int64_t micros_of(const struct timespec *time);

/* descriptors.c */
enum descriptor_kind { OTHER, PIPE, TCP_SOCKET, LOG_FILE };
struct descriptor {
  enum descriptor_kind kind;
  /* Set for a connected socket. The entry may have been reused since, hence the id. */
  int connection_index;
  uint32_t connection_id;
};
struct descriptor *descriptor_of(int fd);
int track(int fd, enum descriptor_kind kind);
void watch(int fd, bool wants_to_write);

/* disk.c */
void note_log_write(int fd, off_t offset, size_t length);
void note_log_opened(int fd);

/* random.c */
void fill_randomly(void *bytes, size_t length);
