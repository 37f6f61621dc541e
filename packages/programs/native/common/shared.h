/*
 * The memory that the driver shares with all processes of a server. Only the task that has the turn
 * runs, so nothing here needs a lock.
 */
#pragma once
#include <limits.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>
#include <time.h>

#define MAX_TASKS 1024
#define MAX_CONNECTIONS 1024
#define MAX_UNFLUSHED_BYTES (16 << 20)
#define NEVER INT64_MAX

/* Descriptors that the server inherits. Paths through them are the same in every run. */
enum { DATA_FD = 3, LIBRARY_FD = 4, SHARED_FD = 5 };
#define DATA_PATH "/proc/self/fd/3"
#define LIBRARY_PATH "/proc/self/fd/4"

/* Unix sockets beside the data folder: the server listens on the first, the driver on the second.
 */
#define INCOMING_SOCKET DATA_PATH "/../incoming"
#define OUTGOING_SOCKET DATA_PATH "/../outgoing"

/* Indexes of tasks. */
enum { DRIVER = 0, FIRST_PROCESS = 1 };
#define FIRST_PID 100

enum task_state { FREE, RUNNING, RUNNABLE, WAITING, DYING, ZOMBIE };
enum flush_state { NOT_FLUSHING, FLUSH_WANTED, FLUSH_REPORTED };

/* A process or thread. */
struct task {
  /* A futex. */
  uint32_t has_turn;
  enum task_state state;
  enum flush_state flush;
  bool is_thread;
  /* Since the driver last looked. */
  bool has_written_log;
  pid_t real_pid;
  /* The ids that the server sees. */
  pid_t pid, parent_pid;
  /* The semaphore or condition variable that it waits for. */
  const void *awaited;
  int64_t deadline, alarm;
};

/* A simulated TCP connection. Its Unix socket begins with the index of this entry. */
struct connection {
  /* 0 if the entry is free. The simulator gives even ids, and the server odd ones. */
  uint32_t id;
  struct sockaddr_in peer;
  /* The task that polled it last. */
  int watcher;
  bool wants_to_write;
  /* The connection whose process has just signalled the watcher, as when it releases a lock. */
  uint32_t woken_by;
};

/* A write to the server's log that a power loss can undo. The overwritten bytes follow it. */
struct unflushed_write {
  uint64_t number;
  ino_t inode;
  off_t offset, old_size;
  size_t length, old_length;
};

/* The state of one start of the server. Times are in microseconds. */
struct process_state {
  int64_t now, wall_clock;
  uint64_t random_bytes, random_order;
  struct sockaddr_in address;
  bool is_library_loaded;
  int holder, task_count, connection_count;
  pid_t next_pid;
  uint32_t dialed, accepted_by_driver;
  struct task tasks[MAX_TASKS];
  struct connection connections[MAX_CONNECTIONS];
};

/* The state of the disk, which outlives the server's processes. */
struct disk_state {
  char folder[PATH_MAX];
  /* Files whose path contains this text are the server's log: the WAL or the AOF. */
  char log_marker[32];
  uint64_t writes;
  size_t used;
  _Alignas(struct unflushed_write) char unflushed[MAX_UNFLUSHED_BYTES];
};

struct shared_memory {
  struct process_state processes;
  struct disk_state disk;
};

extern struct process_state *shared;
extern struct disk_state *disk;

#define EACH_TASK(task)                                                                            \
  for (struct task *task = shared->tasks + 1; task < shared->tasks + shared->task_count; task++)

#define EACH_CONNECTION(one)                                                                       \
  for (struct connection *one = shared->connections;                                               \
       one < shared->connections + shared->connection_count; one++)

#define EACH_UNFLUSHED(one)                                                                        \
  for (struct unflushed_write *one = (void *)disk->unflushed;                                      \
       (char *)one < disk->unflushed + disk->used; one = (void *)((char *)one + size_of(one)))

static inline size_t size_of(const struct unflushed_write *write) {
  return sizeof *write + (write->old_length + 7) / 8 * 8;
}

/* SplitMix64. */
static inline uint64_t draw(uint64_t *state) {
  uint64_t bits = *state += 0x9e3779b97f4a7c15;
  bits = (bits ^ bits >> 30) * 0xbf58476d1ce4e5b9;
  bits = (bits ^ bits >> 27) * 0x94d049bb133111eb;
  return bits ^ bits >> 31;
}

/* turns.c */
void wake(struct task *task);
void wake_all(void);
int choose_task(void);
void give_turn(int index);
bool await_turn(struct task *task, const struct timespec *real_timeout);

/* connection-table.c */
int add_connection(uint32_t id, const struct sockaddr_in *peer);
