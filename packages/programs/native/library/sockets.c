/*
 * TCP sockets. Each is really a Unix socket to the driver, so the server can neither be reached
 * from the real network nor reach it, whatever its settings say.
 */
#include "library.h"
#include <netdb.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>

static const struct sockaddr_un incoming = {AF_UNIX, INCOMING_SOCKET};
static const struct sockaddr_un outgoing = {AF_UNIX, OUTGOING_SOCKET};

static bool is_tcp(int fd) {
  return descriptor_of(fd)->kind == TCP_SOCKET;
}

static void attach_connection(int fd, int index) {
  *descriptor_of(fd) = (struct descriptor){TCP_SOCKET, index, shared->connections[index].id};
}

static int copy_address(const struct sockaddr_in *from, struct sockaddr *to, socklen_t *length) {
  if (to == NULL) return 0;
  memcpy(to, from, *length < sizeof *from ? *length : sizeof *from);
  *length = sizeof *from;
  return 0;
}

REPLACES int socket(int family, int type, int protocol) {
  bool is_stream = (type & ~(SOCK_NONBLOCK | SOCK_CLOEXEC)) == SOCK_STREAM;
  if (family != AF_INET || !is_stream) return fail(EAFNOSUPPORT);
  return track(REAL(socket)(AF_UNIX, type, 0), TCP_SOCKET);
}

/* A server has one port, so a second socket fails with EADDRINUSE. */
REPLACES int bind(int fd, __CONST_SOCKADDR_ARG address, socklen_t length) {
  return REAL(bind)(fd, (const struct sockaddr *)&incoming, sizeof incoming);
}

REPLACES int accept4(int listener, __SOCKADDR_ARG address, socklen_t *length, int flags) {
  int fd = REAL(accept4)(listener, (struct sockaddr *)NULL, NULL, flags);
  if (fd < 0) return -1;

  int index = 0;
  recv(fd, &index, sizeof index, MSG_DONTWAIT);
  attach_connection(fd, index);
  copy_address(&shared->connections[index].peer, address.__sockaddr__, length);
  return fd;
}

REPLACES int accept(int listener, __SOCKADDR_ARG address, socklen_t *length) {
  return accept4(listener, address, length, 0);
}

/* Succeeds at once. If the simulated peer refuses, the server sees the connection closed. */
REPLACES int connect(int fd, __CONST_SOCKADDR_ARG address, socklen_t length) {
  if (!is_tcp(fd) || address.__sockaddr__->sa_family != AF_INET) return fail(ENETUNREACH);
  int index = add_connection(2 * shared->dialed + 1, address.__sockaddr_in__);
  if (index < 0) return fail(EADDRNOTAVAIL);
  if (REAL(connect)(fd, (const struct sockaddr *)&outgoing, sizeof outgoing) < 0) {
    shared->connections[index].id = 0;
    return -1;
  }

  shared->dialed++;
  send(fd, &index, sizeof index, MSG_NOSIGNAL);
  attach_connection(fd, index);
  return 0;
}

REPLACES int getsockname(int fd, __SOCKADDR_ARG address, socklen_t *length) {
  if (!is_tcp(fd)) return fail(ENOTSOCK);
  return copy_address(&shared->address, address.__sockaddr__, length);
}

REPLACES int getpeername(int fd, __SOCKADDR_ARG address, socklen_t *length) {
  struct descriptor *descriptor = descriptor_of(fd);
  struct connection *connection = &shared->connections[descriptor->connection_index];
  if (connection->id == 0 || connection->id != descriptor->connection_id) return fail(ENOTCONN);
  return copy_address(&connection->peer, address.__sockaddr__, length);
}

/* The simulated machine decides about delays and keepalive. */
REPLACES int setsockopt(int fd, int level, int name, const void *value, socklen_t length) {
  return level == SOL_SOCKET ? REAL(setsockopt)(fd, level, name, value, length) : 0;
}

REPLACES int getsockopt(int fd, int level, int name, void *value, socklen_t *length) {
  if (level == SOL_SOCKET) return REAL(getsockopt)(fd, level, name, value, length);
  memset(value, 0, *length);
  return 0;
}

/* Only numeric addresses resolve, since names would be sent to the real DNS. */
REPLACES int getaddrinfo(const char *host, const char *service, const struct addrinfo *hints,
                         struct addrinfo **found) {
  struct addrinfo numeric = hints == NULL ? (struct addrinfo){0} : *hints;
  numeric.ai_flags = (numeric.ai_flags | AI_NUMERICHOST) & ~AI_ADDRCONFIG;
  return REAL(getaddrinfo)(host, service, &numeric, found);
}

REPLACES int getnameinfo(const struct sockaddr *address, socklen_t length, char *host,
                         socklen_t host_length, char *service, socklen_t service_length,
                         int flags) {
  return REAL(getnameinfo)(address, length, host, host_length, service, service_length,
                           flags | NI_NUMERICHOST);
}
