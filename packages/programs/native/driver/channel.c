/* The two FIFOs to the simulator. Replies are sent in batches, each with its length in front. */
#include "driver.h"
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The simulator opens its ends at once, unless it has died. */
#define OPEN_TIMEOUT_SECONDS 30

static FILE *requests;
static int replies_fd = -1;
static char *batch;
static size_t batch_length = sizeof(uint32_t), batch_capacity;

void *resized(void *memory, size_t size) {
  memory = realloc(memory, size + 1);
  if (memory == NULL) exit(1);
  return memory;
}

static void interrupt(int number) {
}

void open_channel(void) {
  sigaction(SIGALRM, &(struct sigaction){.sa_handler = interrupt}, NULL);
  alarm(OPEN_TIMEOUT_SECONDS);
  requests = fopen("../requests", "re");
  if (requests != NULL) replies_fd = open("../replies", O_WRONLY | O_CLOEXEC);
  if (replies_fd < 0) exit(1);
  alarm(0);
}

/* Returns false when the simulator has ended. `bytes` is valid until the next call. */
bool read_request(struct frame *frame, char **bytes) {
  static char *buffer;
  if (fread(frame, sizeof *frame, 1, requests) != 1) return false;
  *bytes = buffer = resized(buffer, frame->length);
  return fread(buffer, 1, frame->length, requests) == frame->length;
}

bool is_simulator_gone(void) {
  struct pollfd channel = {.fd = fileno(requests)};
  return poll(&channel, 1, 0) > 0;
}

static void reserve(size_t length) {
  if (batch_length + length <= batch_capacity) return;
  batch_capacity = 2 * (batch_length + length);
  batch = resized(batch, batch_capacity);
}

void reply(enum frame_type type, uint32_t id, const void *bytes, size_t length) {
  struct frame frame = {type, id, length};
  reserve(sizeof frame + length);
  memcpy(batch + batch_length, &frame, sizeof frame);
  if (length > 0) memcpy(batch + batch_length + sizeof frame, bytes, length);
  batch_length += sizeof frame + length;
}

void send_replies(void) {
  reserve(0);
  uint32_t length = batch_length - sizeof length;
  memcpy(batch, &length, sizeof length);
  for (size_t sent = 0; sent < batch_length;) {
    ssize_t written = write(replies_fd, batch + sent, batch_length - sent);
    if (written < 0) exit(1);
    sent += written;
  }
  batch_length = sizeof length;
}

/* Reports a failed system call, and ends the driver. */
void die(const char *action) {
  char message[PATH_MAX + 100];
  snprintf(message, sizeof message, "%s: %s", action, strerror(errno));
  if (replies_fd < 0) {
    fputs(message, stderr);
  } else {
    reply(FAILED, SYSTEM_CALL, message, strlen(message));
    send_replies();
  }
  exit(1);
}
