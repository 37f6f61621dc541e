/* Starts and kills the server, and lets its tasks run until all of them wait. */
#include "driver.h"
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

/* While a task runs, the driver looks this often whether it has crashed. */
#define CHECK_MILLIS 50
/* The real time after which a server that has not come to rest is given up. */
#define STUCK_SECONDS 60

static bool is_up;
static time_t step_began;

static time_t real_seconds(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec;
}

/* `bytes` holds the machine's address, and then further words of the command. */
void start_server(uint32_t seed, char *bytes, size_t length) {
  kill_server();
  unlink(INCOMING_SOCKET);

  uint64_t random = seed;
  shared->random_bytes = draw(&random);
  shared->random_order = draw(&random);
  shared->address = address_from(bytes);
  shared->next_pid = FIRST_PID + 1;
  shared->task_count = FIRST_PROCESS + 1;

  struct task *first = &shared->tasks[FIRST_PROCESS];
  *first = (struct task){
      .state = RUNNABLE,
      .pid = FIRST_PID,
      .parent_pid = 1,
      .deadline = NEVER,
      .alarm = NEVER,
  };
  first->real_pid = launch_server(bytes + ADDRESS_BYTES, length - ADDRESS_BYTES);
  is_up = true;
}

/* The driver is the subreaper of all these processes, so their ids cannot have been reused. */
void kill_server(void) {
  EACH_TASK(task) {
    if (task->state != FREE) kill(task->real_pid, SIGKILL);
  }
  while (wait(NULL) > 0) continue;

  drop_connections();
  memset(shared, 0, sizeof *shared);
  is_up = false;
}

void signal_server(int number) {
  if (!is_up) return;
  kill(shared->tasks[FIRST_PROCESS].real_pid, number);
  wake(&shared->tasks[FIRST_PROCESS]);
}

void complete_flush(uint32_t index) {
  if (index >= MAX_TASKS || shared->tasks[index].flush != FLUSH_REPORTED) return;
  shared->tasks[index].flush = NOT_FLUSHING;
  wake(&shared->tasks[index]);
}

static bool has_died(pid_t pid, int timeout_millis) {
  struct pollfd process = {.fd = syscall(SYS_pidfd_open, pid, 0), .events = POLLIN};
  if (process.fd < 0 && errno != ESRCH) die("pidfd_open, which needs Linux 5.3");
  bool is_dead = process.fd < 0 || poll(&process, 1, timeout_millis) > 0;
  close(process.fd);
  return is_dead;
}

static void end_with_first_process(struct task *first) {
  if (!shared->is_library_loaded) reply(FAILED, NOT_LOADED, NULL, 0);
  collect_from_server();
  report_exit(first->real_pid);
  first->state = FREE;
  kill_server();
}

/* Waits until the kernel has closed the files of a process and has signalled its parent. */
static void bury(struct task *dying) {
  has_died(dying->real_pid, -1);
  /* The kernel announces a death and sends SIGCHLD under one lock, which this call takes too. */
  waitid(P_ALL, 0, &(siginfo_t){0}, WEXITED | WNOHANG | WNOWAIT);

  EACH_TASK(task) {
    if (task->state == FREE || task->pid != dying->pid) continue;
    task->state = task->is_thread ? FREE : ZOMBIE;
    task->flush = NOT_FLUSHING;
  }
  if (dying->pid == FIRST_PID) end_with_first_process(&shared->tasks[FIRST_PROCESS]);
  wake_all();
}

static void give_up(void) {
  reply(FAILED, shared->is_library_loaded ? STUCK : NOT_LOADED, NULL, 0);
  report_output();
  kill_server();
}

static void await_own_turn(void) {
  const struct timespec interval = {.tv_nsec = CHECK_MILLIS * 1000000L};
  while (!await_turn(&shared->tasks[DRIVER], &interval)) {
    if (is_simulator_gone()) exit(0);

    /* A process that a signal has killed cannot return the turn. */
    struct task *holder = &shared->tasks[shared->holder];
    if (holder != shared->tasks && has_died(holder->real_pid, 0) && holder->state == RUNNING) {
      holder->state = DYING;
      return;
    }
    if (real_seconds() - step_began > STUCK_SECONDS) {
      give_up();
      return;
    }
  }
}

static void run_tasks(void) {
  for (;;) {
    EACH_TASK(task) {
      if (task->state == DYING) bury(task);
    }
    int next = choose_task();
    if (next == DRIVER) return;
    give_turn(next);
    await_own_turn();
  }
}

/* Tells the simulator what the tasks wait for: flushes, and the earliest time. */
static void report_waiting(void) {
  int64_t earliest = NEVER;
  EACH_TASK(task) {
    if (task->state != WAITING) continue;
    if (task->deadline < earliest) earliest = task->deadline;
    if (task->alarm < earliest) earliest = task->alarm;
    if (task->flush != FLUSH_WANTED) continue;
    task->flush = FLUSH_REPORTED;
    reply(FLUSH, task - shared->tasks, NULL, 0);
  }
  if (earliest != NEVER) reply(DEADLINE, 0, &(double){earliest}, sizeof(double));
}

void run_server(int64_t now, int64_t wall_clock) {
  if (!is_up) return;
  step_began = real_seconds();
  shared->now = now;
  shared->wall_clock = wall_clock;
  EACH_TASK(task) {
    if (task->deadline <= now || task->alarm <= now) wake(task);
  }

  deliver_to_server();
  for (bool has_woken = true; has_woken;) {
    run_tasks();
    has_woken = collect_from_server();
    has_woken |= deliver_to_server();
  }
  report_output();
  report_waiting();
}
