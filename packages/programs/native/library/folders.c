/* Lists folders by name. The real order depends on the file system, and on earlier runs. */
#include "library.h"
#include <dirent.h>
#include <stdlib.h>
#include <string.h>

struct listing {
  DIR *folder;
  struct dirent *entries;
  size_t count, position;
  struct listing *next;
};

static struct listing *listings;

static int by_name(const void *one, const void *other) {
  return strcmp(((const struct dirent *)one)->d_name, ((const struct dirent *)other)->d_name);
}

static struct listing *read_listing(DIR *folder) {
  struct listing *listing = calloc(1, sizeof *listing);
  if (listing == NULL) abort();
  listing->folder = folder;

  size_t capacity = 0;
  for (struct dirent *entry; (entry = REAL(readdir)(folder)) != NULL;) {
    if (listing->count == capacity) {
      capacity = 2 * capacity + 16;
      listing->entries = realloc(listing->entries, capacity * sizeof *entry);
      if (listing->entries == NULL) abort();
    }
    struct dirent *copy = &listing->entries[listing->count++];
    *copy = (struct dirent){.d_ino = 1, .d_reclen = sizeof *copy, .d_type = entry->d_type};
    strcpy(copy->d_name, entry->d_name);
  }

  if (listing->count > 0) qsort(listing->entries, listing->count, sizeof(struct dirent), by_name);
  return listing;
}

/* Returns the link to the folder's listing, which is NULL if it has none. */
static struct listing **link_to(DIR *folder) {
  struct listing **link = &listings;
  while (*link != NULL && (*link)->folder != folder) link = &(*link)->next;
  return link;
}

REPLACES struct dirent *readdir(DIR *folder) {
  struct listing **link = link_to(folder);
  if (*link == NULL) *link = read_listing(folder);
  struct listing *listing = *link;
  return listing->position < listing->count ? &listing->entries[listing->position++] : NULL;
}

/* The two structures are the same on 64-bit systems. */
REPLACES struct dirent64 *readdir64(DIR *folder) {
  return (struct dirent64 *)readdir(folder);
}

REPLACES int closedir(DIR *folder) {
  struct listing **link = link_to(folder);
  struct listing *listing = *link;
  if (listing != NULL) {
    *link = listing->next;
    free(listing->entries);
    free(listing);
  }
  return REAL(closedir)(folder);
}
