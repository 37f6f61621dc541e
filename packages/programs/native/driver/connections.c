/* The driver's ends of the server's connections. None of its calls blocks. */
#include "driver.h"
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* The bytes that the server may send before the simulator grants more, as a TCP window. */
#define INITIAL_CREDIT (256 << 10)
#define SOCKET_FLAGS (SOCK_NONBLOCK | SOCK_CLOEXEC)

/* Has the same index as its entry in the shared table. */
struct end {
  bool is_open;
  int fd;
  char *unsent;
  size_t unsent_length, credit;
  /* Whether the end of the stream follows the unsent bytes. */
  bool is_ending;
};

static struct end ends[MAX_CONNECTIONS];
static int listener;

static struct end *end_of(const struct connection *connection) {
  return &ends[connection - shared->connections];
}

static void wake_watcher(const struct connection *connection) {
  wake(&shared->tasks[connection->watcher]);
}

static void drop(struct connection *connection) {
  struct end *end = end_of(connection);
  if (end->is_open) close(end->fd);
  free(end->unsent);
  *end = (struct end){0};
  connection->id = 0;
}

void drop_connections(void) {
  EACH_CONNECTION(connection) {
    drop(connection);
  }
  for (int fd; (fd = accept4(listener, NULL, NULL, SOCKET_FLAGS)) >= 0;) close(fd);
}

struct sockaddr_in address_from(const char *bytes) {
  struct sockaddr_in address = {.sin_family = AF_INET};
  memcpy(&address.sin_addr, bytes, 4);
  memcpy(&address.sin_port, bytes + 4, 2);
  return address;
}

void listen_for_server(void) {
  const struct sockaddr_un address = {AF_UNIX, OUTGOING_SOCKET};
  listener = socket(AF_UNIX, SOCK_STREAM | SOCKET_FLAGS, 0);
  if (bind(listener, (const void *)&address, sizeof address) < 0 || listen(listener, 128) < 0) {
    die("listening on " OUTGOING_SOCKET);
  }
}

void open_connection(uint32_t id, const char *peer) {
  const struct sockaddr_un server = {AF_UNIX, INCOMING_SOCKET};
  struct sockaddr_in address = address_from(peer);
  int fd = socket(AF_UNIX, SOCK_STREAM | SOCKET_FLAGS, 0);
  int index = add_connection(id, &address);
  if (index < 0 || connect(fd, (const void *)&server, sizeof server) < 0) {
    if (index >= 0) shared->connections[index].id = 0;
    close(fd);
    reply(CLOSE, id, NULL, 0);
    return;
  }

  send(fd, &index, sizeof index, 0);
  ends[index] = (struct end){.is_open = true, .fd = fd, .credit = INITIAL_CREDIT};
  wake(&shared->tasks[FIRST_PROCESS]);
}

static void apply(struct connection *connection, const struct frame *frame, const char *bytes) {
  struct end *end = end_of(connection);
  uint32_t credit;
  switch (frame->type) {
  case DATA:
    end->unsent = resized(end->unsent, end->unsent_length + frame->length);
    memcpy(end->unsent + end->unsent_length, bytes, frame->length);
    end->unsent_length += frame->length;
    break;
  case CREDIT:
    memcpy(&credit, bytes, sizeof credit);
    end->credit += credit;
    break;
  case END:
    end->is_ending = true;
    break;
  case CLOSE:
    wake_watcher(connection);
    drop(connection);
  }
}

/* Ignores frames for a connection that the server has closed meanwhile. */
void pass_to_connection(const struct frame *frame, const char *bytes) {
  EACH_CONNECTION(connection) {
    if (connection->id == frame->id) apply(connection, frame, bytes);
  }
}

/* Returns whether the server got anything. */
bool deliver_to_server(void) {
  bool has_delivered = false;
  EACH_CONNECTION(connection) {
    struct end *end = end_of(connection);
    ssize_t sent = end->unsent_length == 0 ? 0 : send(end->fd, end->unsent, end->unsent_length, 0);
    if (sent > 0) {
      end->unsent_length -= sent;
      memmove(end->unsent, end->unsent + sent, end->unsent_length);
    }

    bool ends_now = end->is_ending && end->unsent_length == 0;
    if (ends_now) {
      shutdown(end->fd, SHUT_WR);
      end->is_ending = false;
    }
    if (sent <= 0 && !ends_now) continue;
    wake_watcher(connection);
    has_delivered = true;
  }
  return has_delivered;
}

static void accept_dialed(void) {
  for (; shared->accepted_by_driver < shared->dialed; shared->accepted_by_driver++) {
    int index, fd = accept4(listener, NULL, NULL, SOCKET_FLAGS);
    if (fd < 0 || recv(fd, &index, sizeof index, 0) != sizeof index) die("accept");
    ends[index] = (struct end){.is_open = true, .fd = fd, .credit = INITIAL_CREDIT};

    const struct connection *connection = &shared->connections[index];
    char peer[ADDRESS_BYTES];
    memcpy(peer, &connection->peer.sin_addr, 4);
    memcpy(peer + 4, &connection->peer.sin_port, 2);
    reply(OPEN, connection->id, peer, sizeof peer);
  }
}

static void collect(struct connection *connection) {
  static char bytes[INITIAL_CREDIT];
  struct end *end = end_of(connection);
  while (end->credit > 0) {
    ssize_t length = read(end->fd, bytes, end->credit < sizeof bytes ? end->credit : sizeof bytes);
    if (length < 0 && errno == EAGAIN) return;
    if (length <= 0) {
      reply(CLOSE, connection->id, NULL, 0);
      drop(connection);
      return;
    }
    reply(DATA, connection->id, bytes, length);
    end->credit -= length;
  }
}

/* The first process has no session of its own: Redis serves all connections in it. */
static void report_log_writes(void) {
  EACH_CONNECTION(connection) {
    if (connection->id == 0 || connection->watcher == FIRST_PROCESS) continue;
    const struct task *watcher = &shared->tasks[connection->watcher];
    if (watcher->has_written_log) reply(WROTE_LOG, connection->id, NULL, 0);
  }
  EACH_TASK(task) {
    task->has_written_log = false;
  }
}

/* Returns whether that has made room for a task that waits to write. */
bool collect_from_server(void) {
  static struct pollfd polled[MAX_CONNECTIONS];
  accept_dialed();
  report_log_writes();
  EACH_CONNECTION(connection) {
    const struct end *end = end_of(connection);
    polled[end - ends] = (struct pollfd){.fd = end->credit > 0 ? end->fd : -1, .events = POLLIN};
    if (connection->id != 0 && connection->woken_by != 0) {
      reply(WOKEN, connection->id, &connection->woken_by, sizeof connection->woken_by);
    }
    connection->woken_by = 0;
  }
  if (poll(polled, shared->connection_count, 0) <= 0) return false;

  bool has_woken = false;
  EACH_CONNECTION(connection) {
    if (polled[end_of(connection) - ends].revents == 0) continue;
    if (connection->wants_to_write) wake_watcher(connection);
    has_woken |= connection->wants_to_write;
    collect(connection);
  }
  return has_woken;
}
