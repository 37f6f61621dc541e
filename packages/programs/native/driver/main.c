/*
 * usage: driver PARENT LIBRARY TEMPLATE LOG_MARKER COMMAND...
 *
 * Creates a private folder in PARENT, prints it, and continues in the background until the
 * simulator closes the channel or dies. Then it kills the server and removes the folder.
 */
#include "driver.h"
#include <fcntl.h>
#include <grp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/stat.h>
#include <unistd.h>

#define NOBODY 65534

struct process_state *shared;
struct disk_state *disk;

/* Moves a descriptor out of the way of those that the server inherits. */
static int moved_up(int fd, const char *name) {
  int moved = fd < 0 ? -1 : fcntl(fd, F_DUPFD_CLOEXEC, SHARED_FD + 1);
  if (moved < 0) die(name);
  close(fd);
  return moved;
}

static void share_memory(void) {
  launch.shared_fd = moved_up(memfd_create("shared", 0), "memfd_create");
  struct shared_memory *memory;
  if (ftruncate(launch.shared_fd, sizeof *memory) < 0) die("ftruncate");
  memory = mmap(NULL, sizeof *memory, PROT_READ | PROT_WRITE, MAP_SHARED, launch.shared_fd, 0);
  if (memory == MAP_FAILED) die("mmap");
  shared = &memory->processes;
  disk = &memory->disk;
}

/* PostgreSQL refuses to run as root, and no server should. */
static void drop_root(void) {
  if (geteuid() != 0) return;
  if (setgroups(0, NULL) < 0 || setgid(NOBODY) < 0 || setuid(NOBODY) < 0) die("becoming nobody");
  prctl(PR_SET_DUMPABLE, 1);
}

/* The data folder stays open as DATA_FD, so that DATA_PATH is valid in the driver too. */
static void open_data_folder(void) {
  if (mkdir("data", 0700) < 0 || chdir("data") < 0) die("creating the data folder");
  if (getcwd(disk->folder, sizeof disk->folder) == NULL) die("getcwd");
  int fd = moved_up(open(".", O_RDONLY | O_DIRECTORY), "opening the data folder");
  if (dup2(fd, DATA_FD) < 0) die("dup2");
  close(fd);
}

/* In its own process group the driver survives a signal to the simulator's, and can clean up. */
static void detach(void) {
  fflush(stdout);
  pid_t pid = fork();
  if (pid < 0) die("fork");
  if (pid > 0) _exit(0);

  setpgid(0, 0);
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  int null = open("/dev/null", O_RDWR | O_CLOEXEC);
  for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++) dup2(null, fd);
  close(null);
}

static void run(const char *bytes) {
  double times[2];
  memcpy(times, bytes, sizeof times);
  run_server(times[0], times[1]);
}

static void handle(const struct frame *frame, char *bytes) {
  switch (frame->type) {
  case RESET:
    kill_server();
    restore_template();
    break;
  case FOLDER:
    if (mkdir(bytes, 0700) < 0) die(bytes);
    break;
  case FILE_CONTENTS:
    write_data_file(bytes, frame->length);
    break;
  case START:
    start_server(frame->id, bytes, frame->length);
    break;
  case SIGNAL:
    signal_server(frame->id);
    break;
  case KILL:
    kill_server();
    break;
  case POWER_LOSS:
    kill_server();
    lose_power(frame->id);
    break;
  case OPEN:
    open_connection(frame->id, bytes);
    break;
  case FLUSH:
    complete_flush(frame->id);
    break;
  case RUN:
    run(bytes);
    send_replies();
    break;
  case EXECUTE:
    report_exit(launch_server(bytes, frame->length));
    send_replies();
    break;
  case SAVE:
    save_data_folder();
    send_replies();
    break;
  default:
    pass_to_connection(frame, bytes);
  }
}

int main(int count, char **arguments) {
  if (count < 6) {
    fputs("usage: driver PARENT LIBRARY TEMPLATE LOG_MARKER COMMAND...\n", stderr);
    return 2;
  }
  umask(077);
  signal(SIGPIPE, SIG_IGN);

  /* These are opened first, since the cache may be in root's home. */
  launch.library_fd = moved_up(open(arguments[2], O_RDONLY), arguments[2]);
  load_template(moved_up(open(arguments[3], O_RDONLY), arguments[3]));
  share_memory();
  snprintf(disk->log_marker, sizeof disk->log_marker, "%s", arguments[4]);
  launch.command = arguments + 5;

  /* Holds the number free. */
  dup2(launch.library_fd, DATA_FD);
  drop_root();
  enter_private_folder(arguments[1]);
  if (mkfifo("requests", 0600) < 0 || mkfifo("replies", 0600) < 0) die("mkfifo");
  open_data_folder();
  listen_for_server();
  printf("%d %s", can_fix_addresses(), disk->folder);
  detach();

  keep_private_folder_clean();
  atexit(kill_server);
  open_channel();
  struct frame frame;
  for (char *bytes; read_request(&frame, &bytes);) handle(&frame, bytes);
  return 0;
}
