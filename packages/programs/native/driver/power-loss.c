/* Undoes the writes to the server's log that no flush has made durable (library/disk.c). */
#include "driver.h"
#include <fcntl.h>
#include <ftw.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define SECTOR_BYTES 512

/* A write of which only the first `kept` bytes have reached the disk. */
struct lost_write {
  const struct unflushed_write *write;
  size_t kept;
};

static struct lost_write *lost;
static size_t lost_count;

static void undo(int fd, const struct lost_write *one) {
  const struct unflushed_write *write = one->write;
  off_t cut = write->offset + one->kept;
  if (one->kept < write->old_length) {
    const char *old = (const char *)(write + 1);
    if (pwrite(fd, old + one->kept, write->old_length - one->kept, cut) < 0) die("undoing a write");
  }
  off_t size = one->kept > 0 && cut > write->old_size ? cut : write->old_size;
  if (ftruncate(fd, size) < 0) die("undoing a write");
}

/* Files are found by inode, since the server may have renamed them. */
static int undo_in_file(const char *path, const struct stat *status, int kind, struct FTW *place) {
  if (kind != FTW_F || strstr(path, disk->log_marker) == NULL) return 0;
  int fd = open(path, O_WRONLY | O_CLOEXEC);
  if (fd < 0) die(path);
  for (size_t index = lost_count; index-- > 0;) {
    if (lost[index].write->inode == status->st_ino) undo(fd, &lost[index]);
  }
  close(fd);
  return 0;
}

/* Keeps the given share of the unflushed bytes, the oldest first, in whole sectors. */
void lose_power(uint32_t kept_ppm) {
  size_t total = 0, count = 0;
  EACH_UNFLUSHED(write) {
    total += write->length;
    count++;
  }

  size_t left = total * kept_ppm / 1000000;
  lost = resized(lost, count * sizeof *lost);
  lost_count = 0;
  EACH_UNFLUSHED(write) {
    if (left >= write->length) {
      left -= write->length;
      continue;
    }
    size_t into_sector = (write->offset + left) % SECTOR_BYTES;
    lost[lost_count++] = (struct lost_write){write, left > into_sector ? left - into_sector : 0};
    left = 0;
  }

  if (lost_count > 0 && nftw(".", undo_in_file, 16, FTW_PHYS) < 0) die("reading the data");
  disk->used = 0;
}
