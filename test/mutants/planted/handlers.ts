/** Bugs in how a member shares its time among handlers, and in what it does after a timeout. */
import type { ProgramMutant } from '../mutant.ts';

const file = 'test/testbed/machine/slow-handlers.sim.test.ts';
const EVALUATION = 'packages/machine/src/tables/evaluation';
const PAUSE = { file, name: 'a pause fails no call, and holds nobody back' };
const SLOW_ROWS = { file, name: 'slow rows leave the time to other rows and to commands' };

/** test/testbed/machine/former-bugs.sim.test.ts finds these in CI. */
export const BAD_ROW_BUGS: readonly ProgramMutant[] = [
  {
    id: 'END-FORGOTTEN',
    title: 'a restarted member runs the row again that has ended its process (S33.rows)',
    file: `${EVALUATION}/time/held-work.ts`,
    find: '= endsOf(ends, work);',
    replace: '= endsOf([], work);',
    test: { file, name: 'a row that ends its process does so once for each member' },
  },
  {
    id: 'ROWS-COUNTED-TOGETHER',
    title: 'each sound row clears the timeouts of a slow one (S33.rows)',
    file: `${EVALUATION}/time/timeouts.ts`,
    find: "isWork(task) && task.kind !== 'query' &&",
    replace: "isWork(task) && task.kind !== 'timer' && task.kind !== 'query' &&",
    test: SLOW_ROWS,
  },
  {
    id: 'SLOW-ROWS-UNBOUNDED',
    title: 'slow rows have only their own backoffs (S33.rows)',
    file: `${EVALUATION}/time/held-work.ts`,
    find: 'charged / SLOW_SHARE',
    replace: '0 * charged / SLOW_SHARE',
    test: SLOW_ROWS,
  },
  {
    id: 'WHOLE-TIMER-HELD',
    title: 'one slow row holds back all rows of its timer (S33.rows)',
    file: `${EVALUATION}/time/held-work.ts`,
    find: 'const last = this.#timeouts.get(key);',
    replace: 'const last = this.#timeouts.get(key) ?? [...this.#timeouts.values()][0];',
    test: SLOW_ROWS,
  },
];

export const HANDLERS: readonly ProgramMutant[] = [
  ...BAD_ROW_BUGS,
  {
    id: 'NO-BUDGET',
    title: 'a member runs all handlers that wait before it looks at its timers (S33.budget)',
    file: 'packages/replica/src/evaluation/budget.ts',
    find: '    this.#maxPause = heartbeatInterval;',
    replace: '    this.#maxPause = this.#size = heartbeatInterval * Infinity;',
    test: { file, name: 'handlers within their limit only make calls slow' },
  },
  {
    id: 'OVERLAY-LOST',
    title: 'the overlay after a hard stop lacks the entries that are not applied',
    file: `${EVALUATION}/leader.ts`,
    find: 'this.#rebuild([...this.#pending, ...drafts',
    replace: 'this.#rebuild([...drafts',
    test: { file, name: 'a hard stop fails its call, and holds its caller back' },
  },
  {
    id: 'CODEC-KEPT',
    title: 'the codec is used again after a hard stop',
    file: 'packages/machine/src/values/cbor-x.ts',
    find: '  idle = null;\n',
    replace: '  idle ??= codec;\n',
    test: {
      file: 'test/machine/tables/hard-stops.system.test.ts',
      name: '600 stops leave all rows and keys as the answers say',
    },
  },
  {
    id: 'PAUSE-STORED',
    title: 'the answer to a paused command is stored under its idempotency key (S31.answer)',
    file: `${EVALUATION}/bookkeeping.ts`,
    find: "return kind === 'error' &&",
    replace:
      "return (failure.kind === 'postponed' ? failure.thrown.reason.includes('delayed') : kind === 'error') &&",
    test: PAUSE,
  },
  {
    id: 'PAUSE-BLAMED',
    title: 'a handler fails for a pause of its host (S33.blame)',
    file: `${EVALUATION}/time/timeouts.ts`,
    find: 'cpuTime >= OWN_FAULT_SHARE * limit',
    replace: 'cpuTime + limit >= OWN_FAULT_SHARE * limit',
    test: PAUSE,
  },
];
