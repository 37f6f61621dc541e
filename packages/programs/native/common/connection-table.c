/* The table of connections, to which both the driver and the server add. */
#include "shared.h"

/* Returns the index of the new entry, or -1 if the table is full. */
int add_connection(uint32_t id, const struct sockaddr_in *peer) {
  int index = 0;
  while (index < shared->connection_count && shared->connections[index].id != 0) index++;
  if (index == MAX_CONNECTIONS) return -1;

  if (index == shared->connection_count) shared->connection_count++;
  shared->connections[index] = (struct connection){.id = id, .peer = *peer};
  return index;
}
