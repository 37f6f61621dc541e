/*
 * The driver of one server. It owns the server's folder, processes and sockets, and lets the server
 * run when the simulator asks, until all its tasks wait.
 */
#pragma once
#include "../common/shared.h"
#include <stddef.h>

/* The frames of requests and replies. src/servers/frames.ts describes them. */
enum frame_type {
  RESET = 'R',
  FOLDER = 'M',
  FILE_CONTENTS = 'W',
  START = 'S',
  EXECUTE = 'X',
  SIGNAL = 'I',
  KILL = 'K',
  POWER_LOSS = 'P',
  OPEN = 'O',
  DATA = 'D',
  END = 'E',
  CLOSE = 'C',
  CREDIT = 'A',
  FLUSH = 'F',
  RUN = 'G',
  SAVE = 'V',
  OUTPUT = 'L',
  WOKEN = 'U',
  WROTE_LOG = 'N',
  EXITED = 'Q',
  DEADLINE = 'T',
  FAILED = '!',
};

/* The id of a FAILED frame. */
enum failure { NOT_STARTED = 1, NOT_LOADED, STUCK, SYSTEM_CALL };

/* `length` bytes follow it. */
struct frame {
  uint32_t type, id, length;
};

/* channel.c */
void open_channel(void);
bool read_request(struct frame *frame, char **bytes);
bool is_simulator_gone(void);
void reply(enum frame_type type, uint32_t id, const void *bytes, size_t length);
void send_replies(void);
_Noreturn void die(const char *action);
void *resized(void *memory, size_t size);

/* private-folder.c */
void enter_private_folder(const char *parent);
void keep_private_folder_clean(void);
void remove_tree(const char *path);

/* data-folder.c */
void load_template(int fd);
void restore_template(void);
void write_data_file(const char *path_and_contents, size_t length);
void save_data_folder(void);

/* power-loss.c */
void lose_power(uint32_t kept_ppm);

/* launch.c */
struct launch {
  int library_fd, shared_fd;
  char **command;
};
extern struct launch launch;
bool can_fix_addresses(void);
pid_t launch_server(char *more_words, size_t length);
void report_output(void);
void report_exit(pid_t pid);

/* server.c */
void start_server(uint32_t seed, char *bytes, size_t length);
void signal_server(int number);
void kill_server(void);
void complete_flush(uint32_t task);
void run_server(int64_t now, int64_t wall_clock);

/* connections.c */
void listen_for_server(void);
void open_connection(uint32_t id, const char *peer);
void pass_to_connection(const struct frame *frame, const char *bytes);
bool deliver_to_server(void);
bool collect_from_server(void);
void drop_connections(void);
struct sockaddr_in address_from(const char *bytes);

/* An IPv4 address and a port, in network byte order. */
#define ADDRESS_BYTES 6
