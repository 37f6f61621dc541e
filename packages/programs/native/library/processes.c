/* Processes, threads and signals. The server sees only virtual process ids. */
#include "library.h"
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

/* Returns a runnable task in the caller's process, or NULL if there are too many. */
static struct task *add_task(void) {
  int index = FIRST_PROCESS;
  while (index < shared->task_count && shared->tasks[index].state != FREE) index++;
  if (index == MAX_TASKS) return NULL;

  if (index == shared->task_count) shared->task_count++;
  shared->tasks[index] = (struct task){
      .state = RUNNABLE,
      .real_pid = self->real_pid,
      .pid = self->pid,
      .parent_pid = self->parent_pid,
      .deadline = NEVER,
      .alarm = NEVER,
  };
  return &shared->tasks[index];
}

REPLACES pid_t fork(void) {
  struct task *child = add_task();
  if (child == NULL) return fail(EAGAIN);
  child->parent_pid = self->pid;
  child->pid = shared->next_pid++;

  sigset_t blocked;
  block_signals(&blocked);
  pid_t real_pid = REAL(fork)();
  if (real_pid == 0) {
    /* If the driver is killed, the first process dies, and then its children. */
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (REAL(getppid)() != self->real_pid) raise(SIGKILL);
    self = child;
    await_turn(self, NULL);
  } else if (real_pid > 0) {
    child->real_pid = real_pid;
  } else {
    child->state = FREE;
  }
  restore_signals(&blocked);
  return real_pid > 0 ? child->pid : real_pid;
}

struct thread_start {
  struct task *task;
  void *(*run)(void *);
  void *argument;
  sigset_t blocked;
};

static void *run_thread(void *given) {
  struct thread_start *start = given;
  self = start->task;
  await_turn(self, NULL);
  restore_signals(&start->blocked);

  void *result = start->run(start->argument);

  block_signals(NULL);
  self->state = FREE;
  self = NULL;
  give_turn(choose_task());
  return result;
}

REPLACES int pthread_create(pthread_t *thread, const pthread_attr_t *attributes,
                            void *(*run)(void *), void *argument) {
  static struct thread_start starts[MAX_TASKS];
  struct task *task = self == NULL ? NULL : add_task();
  if (task == NULL) return EAGAIN;
  task->is_thread = true;

  struct thread_start *start = &starts[task - shared->tasks];
  *start = (struct thread_start){.task = task, .run = run, .argument = argument};
  block_signals(&start->blocked);
  int result = REAL(pthread_create)(thread, attributes, run_thread, start);
  restore_signals(&start->blocked);
  if (result != 0) task->state = FREE;
  return result;
}

/* The driver waits until the process is gone, and lets nobody run meanwhile. */
__attribute__((destructor)) static void leave(void) {
  if (self == NULL) return;
  block_signals(NULL);
  self->state = DYING;
  self = NULL;
  give_turn(DRIVER);
}

REPLACES void _exit(int code) {
  leave();
  _Exit(code);
}

REPLACES pid_t getpid(void) {
  return self == NULL ? FIRST_PID : self->pid;
}

REPLACES pid_t getppid(void) {
  return self == NULL ? 1 : self->parent_pid;
}

/* Linux shares the processors by session, so a new one would escape the simulator's priority. */
REPLACES pid_t setsid(void) {
  return getpid();
}

static bool is_process(const struct task *task) {
  return task->state != FREE && !task->is_thread;
}

static struct connection *connection_of(const struct task *task) {
  EACH_CONNECTION(one) {
    if (one->id != 0 && &shared->tasks[one->watcher] == task) return one;
  }
  return NULL;
}

/* In PostgreSQL a session that releases a lock signals the one that waits for it. */
static void note_signal(const struct task *target) {
  struct connection *from = connection_of(self), *to = connection_of(target);
  if (from != NULL && to != NULL && from != to) to->woken_by = from->id;
}

static int signal_process(struct task *target, int number) {
  if (number == 0 || target->state == ZOMBIE) return 0;
  if (number != SIGKILL) {
    note_signal(target);
    wake(target);
    return REAL(kill)(target->real_pid, number);
  }

  sigset_t blocked;
  block_signals(&blocked);
  REAL(kill)(target->real_pid, SIGKILL);
  target->state = DYING;
  rest(NEVER, NULL);
  restore_signals(&blocked);
  return 0;
}

/* Reaches only the server's own processes. A process group stands for its leader. */
REPLACES int kill(pid_t pid, int number) {
  EACH_TASK(task) {
    if (is_process(task) && task->pid == abs(pid)) return signal_process(task, number);
  }
  return fail(ESRCH);
}

REPLACES pid_t waitpid(pid_t pid, int *status, int options) {
  for (;;) {
    bool has_children = false;
    EACH_TASK(task) {
      if (!is_process(task) || task->parent_pid != getpid()) continue;
      if (pid > 0 && task->pid != pid) continue;
      has_children = true;
      if (task->state != ZOMBIE) continue;

      REAL(waitpid)(task->real_pid, status, 0);
      task->state = FREE;
      return task->pid;
    }

    if (!has_children) return fail(ECHILD);
    if (options & WNOHANG) return 0;
    rest(NEVER, NULL);
  }
}

/* Other programs would run outside of the simulation: `archive_command`, `COPY ... PROGRAM`. */
REPLACES int system(const char *command) {
  return fail(ENOSYS);
}

REPLACES FILE *popen(const char *command, const char *mode) {
  errno = ENOSYS;
  return NULL;
}
