/* Clocks and timers. They show the simulated machine's time, which stands still while code runs. */
#include "library.h"
#include <string.h>
#include <sys/resource.h>
#include <sys/time.h>

static int64_t read_clock(bool is_wall_clock) {
  note_busy_call(1);
  return is_wall_clock ? shared->wall_clock : shared->now;
}

int64_t micros_of(const struct timespec *time) {
  return time->tv_sec * 1000000 + (time->tv_nsec + 999) / 1000;
}

REPLACES int clock_gettime(clockid_t clock, struct timespec *time) {
  int64_t micros = read_clock(clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE);
  *time = (struct timespec){micros / 1000000, micros % 1000000 * 1000};
  return 0;
}

REPLACES int gettimeofday(struct timeval *time, void *zone) {
  int64_t micros = read_clock(true);
  *time = (struct timeval){micros / 1000000, micros % 1000000};
  return 0;
}

REPLACES time_t time(time_t *copy) {
  time_t seconds = read_clock(true) / 1000000;
  if (copy != NULL) *copy = seconds;
  return seconds;
}

/* Fires once: neither server sets an interval. */
REPLACES int setitimer(__itimer_which_t which, const struct itimerval *timer,
                       struct itimerval *old) {
  int64_t micros = timer->it_value.tv_sec * 1000000 + timer->it_value.tv_usec;
  if (old != NULL) memset(old, 0, sizeof *old);
  if (self != NULL && which == ITIMER_REAL) self->alarm = micros ? shared->now + micros : NEVER;
  return 0;
}

/* Code takes no time. */
REPLACES int getrusage(__rusage_who_t who, struct rusage *usage) {
  memset(usage, 0, sizeof *usage);
  return 0;
}

REPLACES clock_t clock(void) {
  return 0;
}
