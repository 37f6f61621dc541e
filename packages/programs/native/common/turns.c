/* Passes the turn between the tasks of a server and the driver. */
#include "shared.h"
#include <errno.h>
#include <linux/futex.h>
#include <sys/syscall.h>
#include <unistd.h>

/* A woken task checks again what it waits for, so waking too many is harmless. */
void wake(struct task *task) {
  if (task->state == WAITING) task->state = RUNNABLE;
}

void wake_all(void) {
  EACH_TASK(task) {
    wake(task);
  }
}

/*
 * The seed chooses among the runnable tasks. The driver is next if there is none, or if a process
 * is dying, since that happens in real time.
 */
int choose_task(void) {
  int runnable = 0;
  EACH_TASK(task) {
    if (task->state == DYING) return DRIVER;
    if (task->state == RUNNABLE) runnable++;
  }

  int skipped = runnable > 1 ? (int)(draw(&shared->random_order) % runnable) : 0;
  EACH_TASK(task) {
    if (task->state == RUNNABLE && skipped-- == 0) return task - shared->tasks;
  }
  return DRIVER;
}

void give_turn(int index) {
  struct task *task = &shared->tasks[index];
  shared->holder = index;
  task->state = RUNNING;
  __atomic_store_n(&task->has_turn, 1, __ATOMIC_RELEASE);
  syscall(SYS_futex, &task->has_turn, FUTEX_WAKE, 1, NULL, NULL, 0);
}

/* Returns false if the timeout passed first. Leaves errno as it was. */
bool await_turn(struct task *task, const struct timespec *real_timeout) {
  int old_errno = errno;
  bool is_late = false;
  while (!is_late && !__atomic_exchange_n(&task->has_turn, 0, __ATOMIC_ACQUIRE)) {
    long result = syscall(SYS_futex, &task->has_turn, FUTEX_WAIT, 0, real_timeout, NULL, 0);
    is_late = result < 0 && errno == ETIMEDOUT;
  }
  errno = old_errno;
  return !is_late;
}
