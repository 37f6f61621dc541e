/*
 * System V shared memory, as anonymous memory that children inherit. A real segment would outlive a
 * killed server, and its id would differ from run to run. PostgreSQL has one at a time.
 */
#include "library.h"
#include <sys/mman.h>
#include <sys/shm.h>

#define SEGMENT_ID 1

static size_t segment_size;

REPLACES int shmget(key_t key, size_t size, int flags) {
  if (!(flags & IPC_CREAT)) return fail(ENOENT);
  segment_size = size;
  return SEGMENT_ID;
}

REPLACES void *shmat(int id, const void *address, int flags) {
  return mmap(NULL, segment_size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
}

REPLACES int shmdt(const void *address) {
  return munmap((void *)address, segment_size);
}

/* A server that asks about the segment of its predecessor learns that it is gone. */
REPLACES int shmctl(int id, int command, struct shmid_ds *state) {
  return command == IPC_RMID ? 0 : fail(EINVAL);
}
