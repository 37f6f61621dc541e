/* Starts the server's first process in surroundings that are the same on every start. */
#include "driver.h"
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

struct launch launch;

/* What the server prints goes to a file in memory, so that it never blocks. */
static int output_fd = -1;
static off_t output_reported;

/* Addresses reach clients, for instance through the memory figures of Redis's INFO. */
bool can_fix_addresses(void) {
  return personality(ADDR_NO_RANDOMIZE) >= 0;
}

/* The command, followed by words that each end with a zero byte. */
static char **command_with(char *words, size_t length) {
  size_t count = 0;
  while (launch.command[count] != NULL) count++;
  char **command = resized(NULL, (count + length + 1) * sizeof *command);
  memcpy(command, launch.command, count * sizeof *command);
  for (char *word = words; word < words + length; word += strlen(word) + 1) command[count++] = word;
  command[count] = NULL;
  return command;
}

static void limit(int resource, rlim_t most) {
  struct rlimit limits;
  getrlimit(resource, &limits);
  limits.rlim_cur = limits.rlim_max < most ? limits.rlim_max : most;
  setrlimit(resource, &limits);
}

/* Writes errno to `errors` if the server cannot be executed. */
static _Noreturn void become_server(char **command, pid_t driver, int errors) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (getppid() != driver) _exit(1);
  limit(RLIMIT_CORE, 0);
  limit(RLIMIT_NOFILE, 2 * MAX_CONNECTIONS);
  limit(RLIMIT_STACK, 8 << 20);
  signal(SIGPIPE, SIG_DFL);

  errors = fcntl(errors, F_DUPFD_CLOEXEC, SHARED_FD + 1);
  dup2(output_fd, STDOUT_FILENO);
  dup2(output_fd, STDERR_FILENO);
  dup2(launch.library_fd, LIBRARY_FD);
  dup2(launch.shared_fd, SHARED_FD);

  char *environment[] = {"LD_PRELOAD=" LIBRARY_PATH, "TZ=UTC", "LC_ALL=C", NULL};
  execve(command[0], command, environment);
  int code = errno;
  _exit(write(errors, &code, sizeof code) < 0 ? 126 : 127);
}

pid_t launch_server(char *more_words, size_t length) {
  close(output_fd);
  output_fd = memfd_create("output", MFD_CLOEXEC);
  output_reported = 0;
  if (output_fd < 0 || fcntl(output_fd, F_SETFL, O_APPEND) < 0) die("memfd_create");

  int errors[2];
  if (pipe2(errors, O_CLOEXEC) < 0) die("pipe");
  char **command = command_with(more_words, length);
  pid_t driver = getpid(), pid = fork();
  if (pid < 0) die("fork");
  if (pid == 0) become_server(command, driver, errors[1]);
  free(command);

  close(errors[1]);
  int code;
  if (read(errors[0], &code, sizeof code) > 0) {
    reply(FAILED, NOT_STARTED, strerror(code), strlen(strerror(code)));
  }
  close(errors[0]);
  return pid;
}

void report_output(void) {
  static char text[1 << 16];
  for (ssize_t length; (length = pread(output_fd, text, sizeof text, output_reported)) > 0;) {
    reply(OUTPUT, 0, text, length);
    output_reported += length;
  }
}

/* Waits for the process. Its last lines come first, since they tell why it has ended. */
void report_exit(pid_t pid) {
  int status = 0;
  waitpid(pid, &status, 0);
  report_output();
  reply(EXITED, WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status), NULL, 0);
}
