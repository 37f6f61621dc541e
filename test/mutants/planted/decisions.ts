/** Bugs in a member's decisions on disputes, graceful stops, and moves between disk and memory. */
import type { Mutant } from '../mutant.ts';

const STOP = 'packages/replica/src/graceful-stop.ts';
const OWN_SNAPSHOTS = 'packages/replica/src/snapshots/own-snapshots.ts';
const SENDER = 'packages/replica/src/snapshots/sender.ts';
const STOPS = ['elections/graceful-stops'];
const ACCEPTED = ['disks/accepted-state'];
const source = 'the manual';

export const decisions: readonly Mutant[] = [
  {
    id: 'DISPUTE-DROPS-LOG',
    title: 'a snapshot in a dispute drops the entries that an absent voter needs to end it',
    file: OWN_SNAPSHOTS,
    find: 'taking.keepsLog = taking.isOwnState && this.isDisputeOpen;',
    replace: 'taking.keepsLog = taking.isOwnState && this.isDisputeOpen && taking.index < 0;',
    expectedRule: 'S23',
    scenarios: ['regressions/dispute-beside-an-absent-voter'],
    source: 'seedraft 0.10.0',
  },
  {
    id: 'DISPUTE-LOG-IN-MEMORY',
    title: 'a disputed member keeps its log only until it restarts',
    file: OWN_SNAPSHOTS,
    find: 'taking.keepsLog ? 0 : Math.max(',
    replace: 'taking.index < 0 ? 0 : Math.max(',
    expectedRule: 'S23',
    scenarios: ['regressions/dispute-beside-an-absent-voter'],
    budget: 600,
    source,
  },
  {
    id: 'DISPUTED-COPY',
    title: 'a disputed leader sends its state to a member that lags',
    file: SENDER,
    find: 'if (state.isDisputed) return true;\n\n    const isNewest',
    replace: 'if (state.isDisputed && size < 0) return true;\n\n    const isNewest',
    also: [
      {
        file: SENDER,
        find: 'if (!this.#member.state.isDisputed) this',
        replace: 'if (!this.#member.state.isSuspended) this',
      },
    ],
    expectedRule: 'S23',
    scenarios: ACCEPTED,
    budget: 600,
    source,
  },
  {
    id: 'EARLY-ORDER-COUNTS',
    title: 'a file accept-state from before the dispute accepts the state',
    file: 'packages/replica/src/guards/accept-order.ts',
    find: 'else if (this.dueAt === Infinity) this.#takeOrder();',
    replace: 'else if (this.dueAt === Infinity) this.dueAt = this.#member.now + 1;',
    expectedRule: 'S23',
    scenarios: ACCEPTED,
    source,
  },
  {
    id: 'ORDER-IGNORED',
    title: 'accept-state ends no dispute',
    file: 'packages/replica/src/guards/accept-order.ts',
    find: 'this.#comparison.accept();',
    replace: 'if (this.#member.state.disk?.isCorrupt) this.#comparison.accept();',
    expectedRule: 'S23',
    scenarios: ACCEPTED,
    source,
  },
  {
    id: 'STOP-KEEPS-LEAD',
    title: 'a leader stops gracefully without handing over',
    file: STOP,
    find: 'this.#otherVoters().length > 0',
    replace: 'this.#otherVoters().length > 9',
    expectedRule: 'S23',
    scenarios: STOPS,
    source,
  },
  {
    id: 'STOP-OVERRUNS',
    title: 'a step of a graceful stop may take more than the time that is left',
    file: STOP,
    find: '(order.deadline - member.now) * STEP_SHARE',
    replace: '(order.deadline - member.now) / STEP_SHARE',
    expectedRule: 'S23',
    scenarios: STOPS,
    source,
  },
  {
    id: 'STOP-CUTS-CLIENTS',
    title: 'a graceful stop does not wait for open requests',
    file: STOP,
    find: "['drain', () => this.#isDrained]",
    replace: "['drain', () => this.#isDrained || !member.isLeader]",
    expectedRule: 'S23',
    scenarios: STOPS,
    source,
  },
  {
    id: 'STOP-FORGETS-ARCHIVE',
    title: 'a graceful stop does not wait for the upload of the last entries',
    file: STOP,
    find: 'if (!isArchived()) yield',
    replace: 'if (!isArchived() && member.isLeader) yield',
    expectedRule: 'S23',
    scenarios: STOPS,
    source,
  },
  {
    id: 'MOVE-UNFINISHED',
    title: 'a move into memory waits for an ordinary snapshot',
    file: 'packages/replica/src/snapshots/snapshots.ts',
    find: 'this.#movedAt = this.#member.raft.log.lastIndex;',
    replace: 'this.#movedAt = this.#member.raft.log.firstIndex - 1;',
    expectedRule: 'S23',
    scenarios: STOPS,
    budget: 600,
    source,
  },
];
