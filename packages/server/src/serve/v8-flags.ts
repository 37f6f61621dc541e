/**
 * V8 flags of a member, which shares its machine with others, and whose heap holds mostly
 * long-lived data.
 */

export const MEMBER_FLAGS: readonly string[] = [
  // Limits the growth of the heap between full collections to 2.5 times. V8's default heuristic
  // leaves much garbage on a busy machine, and a lower limit spends too much CPU time on full
  // collections.
  '--heap-growing-percent=150',
  // For a young generation of a few megabytes, waking other threads costs more than it saves.
  '--no-parallel-scavenge',
];
