/*
 * The folder with the server's data and sockets. Its driver holds a lock on it, so a folder without
 * a lock was left by a driver that was killed, and the next driver removes it.
 */
#include "driver.h"
#include <dirent.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define PREFIX "seedraft-server-"
#define PATTERN PREFIX "XXXXXX"

static char own_path[PATH_MAX];

static int remove_one(const char *path, const struct stat *status, int kind, struct FTW *place) {
  remove(path);
  return 0;
}

/* Follows no links. */
void remove_tree(const char *path) {
  nftw(path, remove_one, 16, FTW_DEPTH | FTW_PHYS | FTW_MOUNT);
}

/* Returns the descriptor that holds the lock, or -1 if the folder is locked, gone or not ours. */
static int lock_folder(const char *name) {
  int fd = open(name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
  if (fd < 0) return -1;
  struct stat status;
  bool is_locked = flock(fd, LOCK_EX | LOCK_NB) == 0 && lstat(name, &status) == 0;
  if (is_locked && status.st_uid == geteuid()) return fd;
  close(fd);
  return -1;
}

static void remove_leftovers(void) {
  DIR *parent = opendir(".");
  if (parent == NULL) return;
  for (struct dirent *entry; (entry = readdir(parent)) != NULL;) {
    const char *name = entry->d_name;
    if (strlen(name) != strlen(PATTERN) || strncmp(name, PREFIX, strlen(PREFIX)) != 0) continue;
    int lock = lock_folder(name);
    if (lock < 0) continue;
    remove_tree(name);
    close(lock);
  }
  closedir(parent);
}

void enter_private_folder(const char *parent) {
  if (chdir(parent) < 0) die(parent);
  remove_leftovers();

  /* Another driver may take the new folder for a leftover before it is locked. */
  for (int attempts = 0; attempts < 100; attempts++) {
    char name[] = PATTERN;
    if (mkdtemp(name) == NULL) die(parent);
    if (lock_folder(name) < 0) continue;
    if (chdir(name) < 0 || getcwd(own_path, sizeof own_path) == NULL) die(name);
    return;
  }
  die("locking a folder");
}

static void remove_own(void) {
  remove_tree(own_path);
}

void keep_private_folder_clean(void) {
  atexit(remove_own);
}
