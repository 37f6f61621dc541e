/**
 * V8 flags of a member, which shares its machine with others, and whose heap holds mostly
 * long-lived data. The size of the young generation cannot be set in a running process, so the
 * files in deploy/ set it.
 */

export const MEMBER_FLAGS: readonly string[] = [
  // Lets the heap grow 2.25 times between full collections, which alone free the buffers of old log
  // entries. V8's default heuristic leaves much garbage on a busy machine, and a lower limit spends
  // too much CPU time on full collections.
  '--heap-growing-percent=125',
];
