/* Attaches a process to the driver, and lets a task rest while others run. */
#include "library.h"
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

/* Constructors of other libraries may ask for the time before `attach` has run. */
static struct process_state before_attaching;

struct process_state *shared = &before_attaching;
struct disk_state *disk;
__thread struct task *self;

#define MAX_BUSYNESS 100000
#define BUSY_REST_MICROS 10000

/* The weight of the calls since the last rest that a busy loop would make. */
static unsigned busyness;

/*
 * PostgreSQL copies uninitialized padding from its stack to the WAL, and with it the stack canary,
 * which is random in each process.
 */
static void fix_stack_canary(void) {
#ifdef __x86_64__
  __asm__ volatile("movq %0, %%fs:0x28" : : "r"(0x7365656472616600));
#endif
}

__attribute__((constructor)) static void attach(void) {
  struct shared_memory *memory =
      mmap(NULL, sizeof *memory, PROT_READ | PROT_WRITE, MAP_SHARED, SHARED_FD, 0);
  if (memory == MAP_FAILED) abort();
  close(SHARED_FD);
  close(LIBRARY_FD);
  fix_stack_canary();

  shared = &memory->processes;
  disk = &memory->disk;
  self = &shared->tasks[FIRST_PROCESS];
  await_turn(self, NULL);
  shared->is_library_loaded = true;
}

void block_signals(sigset_t *old) {
  sigset_t all;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, old);
}

void restore_signals(const sigset_t *old) {
  pthread_sigmask(SIG_SETMASK, old, NULL);
}

static bool is_signal_due(const sigset_t *blocked) {
  sigset_t pending;
  sigemptyset(&pending);
  sigpending(&pending);
  if (sigisemptyset(&pending)) return false;

  for (int number = 1; number < NSIG; number++) {
    if (sigismember(&pending, number) == 1 && sigismember(blocked, number) == 0) return true;
  }
  return false;
}

/*
 * Gives up the turn until the task is woken or the deadline has come. Signals are blocked
 * meanwhile, so that no handler runs out of turn. Returns whether a signal was delivered.
 */
bool rest(int64_t deadline, const void *awaited) {
  if (self == NULL) return false;
  sigset_t blocked;
  block_signals(&blocked);
  busyness = 0;

  self->deadline = deadline;
  self->awaited = awaited;
  self->state = WAITING;
  give_turn(choose_task());
  await_turn(self, NULL);
  self->deadline = NEVER;
  self->awaited = NULL;

  if (self->alarm <= shared->now) {
    self->alarm = NEVER;
    raise(SIGALRM);
  }
  bool is_interrupted = is_signal_due(&blocked);
  restore_signals(&blocked);
  return is_interrupted;
}

/* Time stands still while code runs, so a loop that waits without blocking must be made to rest. */
void note_busy_call(unsigned weight) {
  busyness += weight;
  if (busyness > MAX_BUSYNESS) rest(shared->now + BUSY_REST_MICROS, NULL);
}
