/*
 * Durability of the server's log. A flush takes the time that the simulated disk gives it, so other
 * sessions run during a commit. Until then the old contents are kept, for a power loss
 * (driver/power-loss.c). All other files are durable at once.
 */
#include "library.h"
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Not on the stack, from where real inodes and times could reach the WAL as padding. */
static struct stat status;

void note_log_write(int fd, off_t offset, size_t length) {
  if (self != NULL) self->has_written_log = true;
  if (fstat(fd, &status) < 0) return;
  size_t behind = offset < status.st_size ? status.st_size - offset : 0;
  size_t old_length = behind < length ? behind : length;
  size_t needed = size_of(&(struct unflushed_write){.old_length = old_length});

  /* Like the kernel, write everything back when much is dirty. */
  if (disk->used + needed > MAX_UNFLUSHED_BYTES) {
    disk->used = 0;
    return;
  }

  struct unflushed_write *entry = (void *)(disk->unflushed + disk->used);
  if (old_length > 0 && pread(fd, entry + 1, old_length, offset) != (ssize_t)old_length) return;
  *entry = (struct unflushed_write){
      .number = disk->writes++,
      .inode = status.st_ino,
      .offset = offset,
      .old_size = status.st_size,
      .length = length,
      .old_length = old_length,
  };
  disk->used += needed;
}

/* Makes the writes to this file durable whose number is below `end`. */
static void forget_writes(int fd, uint64_t end) {
  if (fstat(fd, &status) < 0) return;
  size_t kept = 0;
  for (size_t at = 0, size; at < disk->used; at += size) {
    struct unflushed_write *entry = (void *)(disk->unflushed + at);
    size = size_of(entry);
    if (entry->inode == status.st_ino && entry->number < end) continue;
    memmove(disk->unflushed + kept, entry, size);
    kept += size;
  }
  disk->used = kept;
}

/* A new file may have the inode of a deleted one. */
void note_log_opened(int fd) {
  if (fstat(fd, &status) == 0 && status.st_size == 0) forget_writes(fd, disk->writes);
}

REPLACES int fsync(int fd) {
  if (self == NULL || descriptor_of(fd)->kind != LOG_FILE) return 0;

  uint64_t end = disk->writes;
  self->flush = FLUSH_WANTED;
  while (self->flush != NOT_FLUSHING) rest(NEVER, NULL);
  forget_writes(fd, end);
  return 0;
}

REPLACES int fdatasync(int fd) {
  return fsync(fd);
}

REPLACES int syncfs(int fd) {
  disk->used = 0;
  return 0;
}

/* Redis cuts off a torn end of its log. Undoing earlier writes must not bring that back. */
REPLACES int truncate(const char *path, off_t length) {
  disk->used = 0;
  return REAL(truncate)(path, length);
}

ALSO_REPLACES(truncate64, truncate);
