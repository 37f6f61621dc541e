/* Opening files. Those that tell of the real machine are hidden or replaced. */
#include "library.h"
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define RANDOM_FILE_BYTES 4096

static bool starts_with(const char *text, const char *prefix) {
  return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* Without /proc/cpuinfo, Valkey also stops reading the processor's cycle counter as its clock. */
static bool is_hidden(const char *path) {
  if (starts_with(path, DATA_PATH)) return false;
  return starts_with(path, "/proc/") || starts_with(path, "/sys/");
}

static bool is_random(const char *path) {
  return strcmp(path, "/dev/urandom") == 0 || strcmp(path, "/dev/random") == 0;
}

static int open_random(void) {
  char bytes[RANDOM_FILE_BYTES];
  fill_randomly(bytes, sizeof bytes);
  int fd = track(memfd_create("random", 0), OTHER);
  return fd < 0 || pwrite(fd, bytes, sizeof bytes, 0) < 0 ? -1 : fd;
}

static bool is_log(const char *path) {
  return disk != NULL && disk->log_marker[0] != '\0' && strstr(path, disk->log_marker) != NULL;
}

REPLACES int open(const char *path, int flags, ...) {
  va_list rest_of_arguments;
  va_start(rest_of_arguments, flags);
  mode_t mode = flags & (O_CREAT | O_TMPFILE) ? va_arg(rest_of_arguments, mode_t) : 0;
  va_end(rest_of_arguments);

  if (is_hidden(path)) return fail(ENOENT);
  if (is_random(path)) return open_random();
  int fd = openat(AT_FDCWD, path, flags, mode);
  if (fd < 0 || !is_log(path)) return track(fd, OTHER);
  note_log_opened(fd);
  return track(fd, LOG_FILE);
}

ALSO_REPLACES(open64, open);

REPLACES FILE *fopen(const char *path, const char *mode) {
  if (is_random(path)) return fdopen(open_random(), mode);
  if (!is_hidden(path)) return REAL(fopen)(path, mode);
  errno = ENOENT;
  return NULL;
}

ALSO_REPLACES(fopen64, fopen);

/* Servers tell clients their folder, whose real name differs between runs. */
REPLACES char *getcwd(char *buffer, size_t size) {
  char *path = REAL(getcwd)(buffer, size);
  if (path == NULL || disk == NULL || strcmp(path, disk->folder) != 0) return path;
  return strncpy(path, DATA_PATH, strlen(disk->folder));
}
