/* Semaphores, mutexes and condition variables. */
#include "library.h"
#include <pthread.h>
#include <semaphore.h>

#define MUTEX_RETRY_MICROS 1000

static void wake_those_awaiting(const void *awaited) {
  EACH_TASK(task) {
    if (task->awaited == awaited) wake(task);
  }
}

REPLACES int sem_wait(sem_t *semaphore) {
  while (sem_trywait(semaphore) != 0) {
    if (rest(NEVER, semaphore)) return fail(EINTR);
  }
  return 0;
}

REPLACES int sem_post(sem_t *semaphore) {
  wake_those_awaiting(semaphore);
  return REAL(sem_post)(semaphore);
}

/*
 * A mutex is taken only if its owner rests, which is rare. Retrying leaves the unlock to libc:
 * allocators call it, and looking up the real function could allocate.
 */
REPLACES int pthread_mutex_lock(pthread_mutex_t *mutex) {
  int result;
  while ((result = pthread_mutex_trylock(mutex)) == EBUSY) {
    rest(shared->now + MUTEX_RETRY_MICROS, NULL);
  }
  return result;
}

static int await_condition(pthread_cond_t *condition, pthread_mutex_t *mutex, int64_t deadline) {
  if (shared->now >= deadline) return ETIMEDOUT;
  pthread_mutex_unlock(mutex);
  rest(deadline, condition);
  pthread_mutex_lock(mutex);
  return shared->now >= deadline ? ETIMEDOUT : 0;
}

REPLACES int pthread_cond_wait(pthread_cond_t *condition, pthread_mutex_t *mutex) {
  return await_condition(condition, mutex, NEVER);
}

REPLACES int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex,
                                    const struct timespec *until) {
  /* The condition does not tell its clock, but the two clocks are decades apart. */
  int64_t micros = micros_of(until);
  bool is_wall_clock = micros > shared->wall_clock / 2;
  int64_t deadline = is_wall_clock ? micros - shared->wall_clock + shared->now : micros;
  return await_condition(condition, mutex, deadline);
}

REPLACES int pthread_cond_broadcast(pthread_cond_t *condition) {
  wake_those_awaiting(condition);
  return 0;
}

/* POSIX allows waking more than one. */
ALSO_REPLACES(pthread_cond_signal, pthread_cond_broadcast);
