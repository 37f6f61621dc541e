/**
 * V8 flags of a member, which shares its machine with others, and whose heap holds mostly
 * long-lived data.
 */
import type { V8Flags } from '#support/v8-flags';

export const MEMBER_FLAGS: V8Flags = [
  // Limits the growth of the heap between full collections to 2.5 times. V8's default heuristic
  // leaves much garbage on a busy machine, and a lower limit spends too much CPU time on full
  // collections.
  ['--heap-growing-percent=150', [20, 22, 24]],
  // For a young generation of a few megabytes, waking other threads costs more than it saves.
  ['--no-parallel-scavenge', [20, 22, 24]],
  // Optimises code that runs once per turn three times earlier. With only a few hundred turns per
  // second, a member would otherwise take most of a minute to reach its full speed.
  ['--interrupt-budget=20000', [20]],
];
