/* What each descriptor of this process is, and reading and writing by its kind. */
#include "library.h"
#include <fcntl.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

/* The driver sets this as the server's limit. */
#define MAX_DESCRIPTORS (2 * MAX_CONNECTIONS)
/* In readings of the clock. Honest work reads the clock far more often than an empty socket. */
#define EMPTY_RECEIVE_WEIGHT 1000

static struct descriptor descriptors[MAX_DESCRIPTORS];

struct descriptor *descriptor_of(int fd) {
  static struct descriptor untracked;
  if (fd >= 0 && fd < MAX_DESCRIPTORS) return &descriptors[fd];
  untracked = (struct descriptor){.kind = OTHER};
  return &untracked;
}

/* Returns `fd`, which may be the -1 of a failed call. */
int track(int fd, enum descriptor_kind kind) {
  *descriptor_of(fd) = (struct descriptor){.kind = kind};
  return fd;
}

/* Asks the driver to wake this task when something happens on the connection, if `fd` is one. */
void watch(int fd, bool wants_to_write) {
  struct descriptor *descriptor = descriptor_of(fd);
  struct connection *connection = &shared->connections[descriptor->connection_index];
  if (self == NULL || connection->id == 0 || connection->id != descriptor->connection_id) return;
  connection->watcher = self - shared->tasks;
  connection->wants_to_write = wants_to_write;
}

REPLACES int pipe2(int fds[2], int flags) {
  if (REAL(pipe2)(fds, flags) < 0) return -1;
  track(fds[0], PIPE);
  track(fds[1], PIPE);
  return 0;
}

REPLACES int pipe(int fds[2]) {
  return pipe2(fds, 0);
}

REPLACES int eventfd(unsigned count, int flags) {
  return track(REAL(eventfd)(count, flags), PIPE);
}

REPLACES int close(int fd) {
  if (descriptor_of(fd)->kind == PIPE) wake_all();
  track(fd, OTHER);
  return REAL(close)(fd);
}

/* Rests until a blocking pipe or socket is readable. Returns false if its timeout ends first. */
static bool await_readable(int fd) {
  enum descriptor_kind kind = descriptor_of(fd)->kind;
  if ((kind != PIPE && kind != TCP_SOCKET) || fcntl(fd, F_GETFL) & O_NONBLOCK) return true;

  struct timeval timeout = {0};
  getsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, &(socklen_t){sizeof timeout});
  int millis = timeout.tv_sec * 1000 + timeout.tv_usec / 1000;
  int ready;
  do {
    ready = poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, millis == 0 ? -1 : millis);
  } while (ready < 0 && errno == EINTR);
  return ready != 0;
}

REPLACES ssize_t read(int fd, void *bytes, size_t length) {
  return await_readable(fd) ? REAL(read)(fd, bytes, length) : fail(EAGAIN);
}

/* What `read` becomes with _FORTIFY_SOURCE. */
REPLACES ssize_t __read_chk(int fd, void *bytes, size_t length, size_t capacity) {
  return length > capacity ? fail(EINVAL) : read(fd, bytes, length);
}

/* While PostgreSQL shuts down, it waits for its replica in a busy loop. */
REPLACES ssize_t recv(int fd, void *bytes, size_t length, int flags) {
  ssize_t received = REAL(recv)(fd, bytes, length, flags);
  if (received >= 0 || errno != EAGAIN) return received;
  note_busy_call(EMPTY_RECEIVE_WEIGHT);
  return fail(EAGAIN);
}

REPLACES ssize_t write(int fd, const void *bytes, size_t length) {
  enum descriptor_kind kind = descriptor_of(fd)->kind;
  if (kind == PIPE) wake_all();
  if (kind == LOG_FILE) {
    bool appends = fcntl(fd, F_GETFL) & O_APPEND;
    note_log_write(fd, lseek(fd, 0, appends ? SEEK_END : SEEK_CUR), length);
  }
  return REAL(write)(fd, bytes, length);
}

REPLACES ssize_t pwrite(int fd, const void *bytes, size_t length, off_t offset) {
  if (descriptor_of(fd)->kind == LOG_FILE) note_log_write(fd, offset, length);
  return REAL(pwrite)(fd, bytes, length, offset);
}

ALSO_REPLACES(pwrite64, pwrite);
