/*
 * The server's data folder, which is the driver's working directory. A template is such a folder as
 * a sequence of frames, with each folder before its contents. Restoring one rewrites only what a
 * run has changed: restored files get the modification time 0, which any write replaces.
 */
#include "driver.h"
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

struct entry {
  const char *path;
  bool is_folder, is_intact;
  /* Of the path, its terminator and the contents. */
  size_t length;
};

/* Sorted by path, which keeps folders before their contents. */
static struct entry *entries;
static size_t entry_count;

static int by_path(const void *one, const void *other) {
  return strcmp(((const struct entry *)one)->path, ((const struct entry *)other)->path);
}

void load_template(int fd) {
  struct stat status;
  if (fstat(fd, &status) < 0) die("reading the template");
  size_t size = status.st_size;
  const char *bytes = size == 0 ? "" : mmap(NULL, size, PROT_READ, MAP_PRIVATE, fd, 0);
  if (bytes == MAP_FAILED) die("reading the template");
  close(fd);

  entries = resized(NULL, 0);
  struct frame frame;
  for (size_t at = 0; at < size; at += sizeof frame + frame.length) {
    errno = EBADMSG;
    if (size - at < sizeof frame) die("reading the template");
    memcpy(&frame, bytes + at, sizeof frame);
    const char *path = bytes + at + sizeof frame;
    if (size - at - sizeof frame < frame.length || memchr(path, '\0', frame.length) == NULL) {
      die("reading the template");
    }
    entries = resized(entries, (entry_count + 1) * sizeof *entries);
    entries[entry_count++] = (struct entry){path, frame.type == FOLDER, false, frame.length};
  }
  qsort(entries, entry_count, sizeof *entries, by_path);
}

void write_data_file(const char *path, size_t length) {
  int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  if (fd < 0) die(path);
  for (size_t at = strlen(path) + 1; at < length;) {
    ssize_t written = write(fd, path + at, length - at);
    if (written < 0) die(path);
    at += written;
  }
  close(fd);
}

static int remove_if_changed(const char *path, const struct stat *status, int kind,
                             struct FTW *place) {
  if (place->level == 0) return FTW_CONTINUE;
  struct entry *entry =
      bsearch(&(struct entry){.path = path}, entries, entry_count, sizeof *entries, by_path);
  bool is_untouched_file = kind == FTW_F && status->st_mtime == 0;
  if (entry != NULL && (entry->is_folder ? kind == FTW_D : is_untouched_file)) {
    entry->is_intact = true;
    return FTW_CONTINUE;
  }

  remove_tree(path);
  return FTW_SKIP_SUBTREE;
}

static void restore(const struct entry *entry) {
  if (entry->is_folder) {
    if (mkdir(entry->path, 0700) < 0) die(entry->path);
    return;
  }
  write_data_file(entry->path, entry->length);
  if (utimensat(AT_FDCWD, entry->path, (struct timespec[2]){0}, 0) < 0) die(entry->path);
}

void restore_template(void) {
  disk->used = 0;
  if (nftw(".", remove_if_changed, 16, FTW_PHYS | FTW_ACTIONRETVAL) < 0) die("reading the data");
  for (struct entry *entry = entries; entry < entries + entry_count; entry++) {
    if (!entry->is_intact) restore(entry);
    entry->is_intact = false;
  }
}

static int save_one(const char *path, const struct stat *status, int kind, struct FTW *place) {
  size_t path_length = strlen(path) + 1;
  if (kind == FTW_D && place->level > 0) reply(FOLDER, 0, path, path_length);
  if (kind != FTW_F) return 0;

  char *bytes = resized(NULL, path_length + status->st_size);
  memcpy(bytes, path, path_length);
  int fd = open(path, O_RDONLY | O_CLOEXEC);
  if (fd < 0 || read(fd, bytes + path_length, status->st_size) != status->st_size) die(path);
  close(fd);
  reply(FILE_CONTENTS, 0, bytes, path_length + status->st_size);
  free(bytes);
  return 0;
}

void save_data_folder(void) {
  if (nftw(".", save_one, 16, FTW_PHYS) < 0) die("reading the data");
}
