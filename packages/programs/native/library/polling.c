/* Waiting for descriptors and for time. Each call asks the kernel without blocking, and rests. */
#include "library.h"
#include <poll.h>
#include <sys/epoll.h>
#include <sys/select.h>
#include <unistd.h>

/* A negative timeout never ends. */
static int64_t deadline_after(int64_t micros) {
  return micros < 0 ? NEVER : shared->now + micros;
}

/* Rests, and returns whether to look again. After a signal it sets `result` to -1. */
static bool keeps_waiting(int64_t deadline, int *result) {
  if (*result != 0 || shared->now >= deadline) return false;
  if (rest(deadline, NULL)) *result = fail(EINTR);
  return *result == 0;
}

REPLACES int epoll_ctl(int epoll, int operation, int fd, struct epoll_event *event) {
  if (operation != EPOLL_CTL_DEL) watch(fd, event->events & EPOLLOUT);
  return REAL(epoll_ctl)(epoll, operation, fd, event);
}

REPLACES int epoll_wait(int epoll, struct epoll_event *events, int capacity, int millis) {
  int64_t deadline = deadline_after(millis * 1000LL);
  int ready;
  do {
    ready = REAL(epoll_wait)(epoll, events, capacity, 0);
  } while (keeps_waiting(deadline, &ready));
  return ready;
}

/* glibc declares `fds` as write-only, so GCC takes the events that the caller set as undefined. */
#if defined(__GNUC__) && !defined(__clang__)
#pragma GCC diagnostic ignored "-Wmaybe-uninitialized"
#endif

REPLACES int poll(struct pollfd *fds, nfds_t count, int millis) {
  for (nfds_t index = 0; index < count; index++) watch(fds[index].fd, fds[index].events & POLLOUT);

  int64_t deadline = deadline_after(millis * 1000LL);
  int ready;
  do {
    ready = REAL(poll)(fds, count, 0);
  } while (keeps_waiting(deadline, &ready));
  return ready;
}

/* What `poll` becomes with _FORTIFY_SOURCE. */
REPLACES int __poll_chk(struct pollfd *fds, nfds_t count, int millis, size_t capacity) {
  return count > capacity / sizeof *fds ? fail(EINVAL) : poll(fds, count, millis);
}

REPLACES int select(int count, fd_set *reads, fd_set *writes, fd_set *errors,
                    struct timeval *timeout) {
  fd_set *sets[] = {reads, writes, errors};
  fd_set asked[3] = {0};
  for (int set = 0; set < 3; set++) {
    if (sets[set] != NULL) asked[set] = *sets[set];
  }
  for (int fd = 0; fd < count; fd++) {
    if (FD_ISSET(fd, &asked[0]) || FD_ISSET(fd, &asked[1])) watch(fd, FD_ISSET(fd, &asked[1]));
  }

  int64_t deadline = deadline_after(timeout ? timeout->tv_sec * 1000000 + timeout->tv_usec : -1);
  int ready;
  do {
    for (int set = 0; set < 3; set++) {
      if (sets[set] != NULL) *sets[set] = asked[set];
    }
    ready = REAL(select)(count, reads, writes, errors, &(struct timeval){0});
  } while (keeps_waiting(deadline, &ready));
  return ready;
}

REPLACES int nanosleep(const struct timespec *duration, struct timespec *remaining) {
  int64_t deadline = deadline_after(micros_of(duration));
  int result = 0;
  while (keeps_waiting(deadline, &result)) continue;

  int64_t left = deadline > shared->now ? deadline - shared->now : 0;
  if (remaining != NULL) *remaining = (struct timespec){left / 1000000, left % 1000000 * 1000};
  return result;
}

REPLACES int usleep(useconds_t micros) {
  return nanosleep(&(struct timespec){micros / 1000000, micros % 1000000 * 1000}, NULL);
}

REPLACES unsigned sleep(unsigned seconds) {
  struct timespec remaining;
  nanosleep(&(struct timespec){seconds, 0}, &remaining);
  return remaining.tv_sec;
}
