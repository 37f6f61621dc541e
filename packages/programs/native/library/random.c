/* Random bytes from the seed. files.c serves /dev/urandom from them. */
#include "library.h"
#include <sys/random.h>

void fill_randomly(void *bytes, size_t length) {
  for (size_t at = 0; at < length; at++) ((uint8_t *)bytes)[at] = draw(&shared->random_bytes);
}

REPLACES ssize_t getrandom(void *bytes, size_t length, unsigned flags) {
  fill_randomly(bytes, length);
  return length;
}

REPLACES int getentropy(void *bytes, size_t length) {
  fill_randomly(bytes, length);
  return 0;
}

/* OpenSSL, which also mixes in what no replacement of libc reaches. */
REPLACES int RAND_bytes(unsigned char *bytes, int length) {
  fill_randomly(bytes, length);
  return 1;
}

REPLACES int RAND_status(void) {
  return 1;
}

REPLACES int RAND_poll(void) {
  return 1;
}
