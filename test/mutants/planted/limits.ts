/** Bugs in the limits of the state. */
import type { Mutant } from '../mutant.ts';

const LIMITS = 'packages/replica/src/clients/state-limits.ts';

export const limits: readonly Mutant[] = [
  {
    id: 'FORWARDED-UNCOUNTED',
    title: "a leader's window of commands does not count those that followers forward",
    file: 'packages/replica/src/loop.ts',
    find: 'clients.window === null || !member.isLeader',
    replace: 'clients.window === null || member.id > 0',
    expectedRule: 'S22',
    scenarios: ['regressions/writes-through-two-followers'],
    source: '0.10.0: under a limit of 40 MiB, writes through two followers reached 142 MiB',
  },
  {
    id: 'OWN-LIMIT-ONLY',
    title: 'a leader ignores the lower limit of another voter',
    file: LIMITS,
    find: 'return isLeader ? this.fullVoter(this.#aliveSince()) : 0;',
    replace: 'return isLeader ? this.fullVoter(Infinity) : 0;',
    expectedRule: 'S22',
    scenarios: [],
    source: 'every member holds the whole state, so the smallest one would run out of memory',
  },
  {
    id: 'HEAP-UNLIMITED',
    title: "the heap's limit is ignored",
    file: LIMITS,
    find: 'state.heapBytes > heapBytes;',
    replace: 'state.heapBytes > heapBytes + 2 ** 30;',
    expectedRule: 'S22',
    scenarios: ['disks/no-room-for-state'],
    source: 'the heap is smaller than the memory, and a full one ends the process',
  },
  {
    id: 'HEADROOM-IGNORED',
    title: 'a leader lets the state grow on a nearly full disk',
    file: LIMITS,
    find: '(isLeader && this.#isDiskNearlyFull())',
    replace: '(!id && this.#isDiskNearlyFull())',
    expectedRule: 'S22',
    scenarios: ['disks/no-room-for-state'],
    source: 'a full disk refuses the deletions that would free it',
  },
];
