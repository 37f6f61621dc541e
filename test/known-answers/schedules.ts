/** Schedules whose runs are pinned: each goes on after the election of n1. */
import { KvMachine } from '../../packages/kv/src/index.ts';
import type { RunOptions, ScenarioInput } from '../../sim/src/index.ts';

export interface Played extends Pick<RunOptions, 'machine'> {
  readonly cluster: ScenarioInput['cluster'];
  readonly steps: readonly string[];
}

export const ELECTION: readonly string[] = [
  'clock n1 5000ms',
  'clock n2 5000ms',
  'clock n3 5000ms',
  'tick n1',
  'deliver n1->n2 PreVote#0',
  'deliver n2->n1 PreVoteReply#0',
  'persisted n1',
  'deliver n1->n2 RequestVote#0',
  'persisted n2',
  'deliver n2->n1 RequestVoteReply#0',
  'persisted n1',
  'deliver n1->n2 AppendEntries#0',
  'persisted n2',
  'deliver n2->n1 AppendEntriesReply#0',
];

/** n2 takes over, and a client writes there. */
const HANDOVER: readonly string[] = [
  'tick n1',
  'tick n1',
  'deliver n1->n2 AppendEntries#1',
  'deliver n2->n1 AppendEntriesReply#1',
  'clock n2 20000ms',
  'tick n2',
  'deliver n2->n3 PreVote#0',
  'deliver n3->n2 PreVoteReply#0',
  'persisted n2',
  'deliver n2->n3 RequestVote#0',
  'persisted n3',
  'deliver n3->n2 RequestVoteReply#0',
  'c0#1 put k0 at n2',
  'persisted n2',
  'persisted n2',
  'deliver n2->n3 AppendEntries#0',
  'persisted n3',
  'deliver n3->n2 AppendEntriesReply#0',
  'deliver n2->n3 AppendEntries#1',
  'persisted n3',
  'deliver n3->n2 AppendEntriesReply#1',
];

/** Three members hold three different states, the same three in every run. */
let machines = 0;
class Unlike extends KvMachine {
  readonly #number = machines++ % 3;
  override digest(): { readonly hi: number; readonly lo: number } {
    return { hi: this.#number, lo: 0 };
  }
}

export const SCHEDULES: Readonly<Record<string, Played>> = {
  'steps: clients and faults': {
    cluster: { voters: 3 },
    steps: [
      ...HANDOVER,
      'c1 opens a session at n2',
      'persisted n2',
      'deliver n2->n3 AppendEntries#2',
      'persisted n3',
      'deliver n3->n2 AppendEntriesReply#2',
      'c1#1 put k1 at n2',
      'c1#1 put k1 at n2',
      'c2#1 get k0 at n2',
      'bit-rot n1',
      'crash n1 torn',
      'restart n1',
      'spawn n4',
      'single add learner n4 at n2',
      'fsync-failure n2',
      'persisted n2',
    ],
  },
  'steps: a lease beyond its clocks': {
    cluster: { voters: 3, raft: { leaseReads: true } },
    steps: [...HANDOVER, 'c1#1 lease-get k0 at n1'],
  },
  'steps: members unlike each other': {
    cluster: { voters: 3 },
    steps: HANDOVER,
    machine: () => new Unlike(),
  },
};
