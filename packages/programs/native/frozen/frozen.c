/*
 * Preloaded into initdb, together with library/random.c, so that every new database has the same
 * times and the same system identifier. initdb starts other programs, so it cannot take turns.
 */
#include "../library/library.h"
#include <sys/time.h>
#include <unistd.h>

/* 2026-12-01, before the time at which runs begin. */
#define FROZEN_SECONDS 1796083200

static struct process_state state;
struct process_state *shared = &state;

REPLACES int gettimeofday(struct timeval *time, void *zone) {
  *time = (struct timeval){.tv_sec = FROZEN_SECONDS};
  return 0;
}

REPLACES time_t time(time_t *copy) {
  if (copy != NULL) *copy = FROZEN_SECONDS;
  return FROZEN_SECONDS;
}

REPLACES pid_t getpid(void) {
  return FIRST_PID;
}

/* The false id must never reach a real process. */
REPLACES int kill(pid_t pid, int number) {
  return pid == FIRST_PID ? raise(number) : fail(ESRCH);
}
