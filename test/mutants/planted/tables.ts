/** Bugs in tables. Swarm seeds have none, so the runs of a definition with tables catch these. */
import type { ProgramMutant } from '../mutant.ts';

const file = 'test/testbed/machine/tables.sim.test.ts';
const LOST_ENTRIES = {
  file,
  name: 'a leader that is cut off leaves no trace of what it has evaluated',
};
const UPGRADE = {
  file,
  name: 'a migration and a rollback agree with the model, in memory and on disk',
};
const SMALL_LIMITS = { file, name: 'a migration and a drill pass with the least limits' };
const DRAWN_LIMITS = { file, name: 'timers and migrations pass with the limits that seeds draw' };

export const TABLES: readonly ProgramMutant[] = [
  {
    id: 'NO-BASE-CHECK',
    title: 'an entry takes effect on another state than it was evaluated on',
    file: 'packages/replica/src/state/execution.ts',
    find: '    return evaluated?.[0] !== index || evaluated[1] !== this.#evaluation!.head().index;',
    replace: '    return evaluated === null && index > 0;',
    test: { file, name: 'an entry that was evaluated on another state has no effect' },
  },
  {
    id: 'EARLY-ANSWER',
    title: 'the leader answers a command as soon as it has evaluated it',
    file: 'packages/replica/src/loop.ts',
    find: '    if (commits.length > 0) this.#applier.commit(commits);',
    replace: `    for (const proposal of message.type === 'Propose' ? message.proposals : []) {
      const { evaluated, kind } = decodeProposal(proposal)!;
      const entry = evaluated && kind !== TICK && member.raft.log.entryAt(evaluated[0]);
      if (!entry || entry.data !== proposal.data || commits.length > 0) continue;
      const result = { outcome: 'committed', index: entry.index, term: entry.term } as const;
      clients.onReply({ type: 'ProposalReply', id: proposal.id, result });
      clients.onApplied(entry, { refused: null, value: evaluated[3] });
      this.#answered.add(proposal.id);
    }
    if (commits.length >= 1) this.#applier.commit(commits);`,
    also: [
      {
        file: 'packages/replica/src/loop.ts',
        find: '  #onReply(reply: Reply): void {',
        replace:
          '  readonly #answered = new Set<number>();\n  #onReply(reply: Reply): undefined {\n    if (this.#answered.has(reply.id)) return;',
      },
      {
        file: 'packages/replica/src/loop.ts',
        find: "} from '../../core/src/index.ts';",
        replace:
          '} from "../../core/src/index.ts";\nimport { decodeProposal, TICK } from \'./contract/envelope.ts\';',
      },
    ],
    test: LOST_ENTRIES,
  },
  {
    id: 'OVERLAY-KEPT',
    title: 'the overlay survives a lost leadership',
    file: 'packages/replica/src/evaluation/evaluator.ts',
    find: '      this.#discard(0);\n      this.#machine.resign();',
    replace: '      for (const lost of this.#pending.splice(0)) this.#forget(lost);',
    test: LOST_ENTRIES,
  },
  {
    id: 'QUERY-SEES-OVERLAY',
    title: 'a query on the leader reads rows that are not committed',
    file: 'packages/machine/src/tables/machine.ts',
    find: '      view: applied,',
    replace: '      view: this.#leader.rows,',
    also: [
      {
        file: 'packages/machine/src/tables/evaluation/leader.ts',
        find: '  get dueAt(): number {',
        replace: '  get rows(): Overlay {\n    return this.#overlay;\n  }\n  public get dueAt() {',
      },
    ],
    test: LOST_ENTRIES,
  },
  {
    id: 'INDEX-MISSES-UPDATE',
    title: 'a row that changes keeps its earlier entry in an index',
    file: 'packages/machine/src/tables/transactions/table-rows.ts',
    find: 'for (const entry of removed) transaction',
    replace: 'for (const entry of isThere ? [] : removed) transaction',
    test: UPGRADE,
  },
  {
    id: 'LATER-ROWS',
    title: 'a handler runs on rows of a later version',
    file: 'packages/replica/src/evaluation/deployment.ts',
    find: '    return version === 0 || version === this.#version;',
    replace: '    return version === 0 || version >= this.#version;',
    also: [
      {
        file: 'packages/machine/src/tables/evaluation/executor.ts',
        find: '    if (catalog.version > declarations.version) {',
        replace: '    if (catalog.version < 0) {',
      },
    ],
    test: UPGRADE,
  },
  {
    id: 'UNIQUE-DROPPED',
    title: 'a leader drops a unique index that another voter declares (S22.unique)',
    file: 'packages/replica/src/evaluation/unique-indexes.ts',
    find: 'return droppedBy(declared);',
    replace: 'return droppedBy(declared).slice(1);',
    test: {
      file: 'test/testbed/machine/indexes.sim.test.ts',
      name: 'a unique index outlasts the leaders of a deployment and a rollback',
    },
  },
  {
    id: 'OLD-ROW',
    title: 'the leader does not notice an old row from a damaged disk',
    file: 'packages/machine/src/tables/rows/tree.ts',
    find: '    if (bytes === undefined || (crc32c(bytes) | 0) !== checksum) throw',
    replace: '    if (bytes === undefined || checksum === 0.5) throw',
    test: { file, name: 'a leader stops at an old row from its disk' },
  },
  {
    id: 'OWN-DATE',
    title: 'a leader whose clock is a year ahead moves the date',
    file: 'packages/replica/src/evaluation/announcements.ts',
    find: 'reached + MAX_SKEW)',
    replace: 'reached + Infinity)',
    test: LOST_ENTRIES,
  },
  {
    id: 'ONE-BATCH-MIGRATED',
    title: 'a migration ends after its first full batch',
    file: 'packages/machine/src/tables/evaluation/draft.ts',
    find: 'migrated.isAtEnd = name === undefined;',
    replace: 'migrated.isAtEnd = name === undefined || count === migratedRows - 1;',
    test: DRAWN_LIMITS,
  },
  {
    id: 'MERGED-PAGE-KEPT',
    title: 'a page stays in the storage after a merge',
    file: 'packages/machine/src/tables/rows/tree.ts',
    find: 'nameOfPage(parent.height - 1, right.low)',
    replace: 'nameOfPage(parent.height, right.low)',
    test: SMALL_LIMITS,
  },
  {
    id: 'CACHED-ROWS-KEPT',
    title: 'a scan gets the cached rows of a leaf that has changed',
    file: 'packages/machine/src/tables/rows/tree.ts',
    find: '    if (page instanceof Leaf) this.#rows.forget(page);',
    replace: '    if (page instanceof Leaf && page.length < 0) this.#rows.forget(page);',
    test: DRAWN_LIMITS,
  },
  {
    id: 'CURSOR-MISSES-WRITE',
    title: 'a scan misses what its own handler writes ahead of it',
    file: 'packages/machine/src/tables/transactions/transaction.ts',
    find: '    this.#version += 1;',
    replace: '    this.#version += 0;',
    test: {
      file: 'test/machine/tables/scans.test.ts',
      name: 'a scan sees what its own handler writes ahead of it',
    },
  },
  {
    id: 'TIMERS-ASLEEP',
    title: 'timers and migrations wait for the next heartbeat',
    file: 'packages/replica/src/evaluation/tables.ts',
    find: 'this.#evaluator.dueAt, this.#tickAt, this.#effectsAt',
    replace: 'this.#evaluator.dueAt, this.#effectsAt',
    test: DRAWN_LIMITS,
  },
];
