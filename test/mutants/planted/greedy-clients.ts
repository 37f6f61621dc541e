/** Bugs in how a member bounds its work and memory for clients, and in the order of its replies. */
import type { ProgramMutant } from '../mutant.ts';

const file = 'test/node/greedy-clients.system.test.ts';
const LIVE = 'test/server/machines/slow-live-queries.system.test.ts';
const MEMBERS = 'test/programs/members.sim.test.ts';
const OVERLOAD = 'test/core/overload.sim.test.ts';
const QUEUE = 'packages/wire/src/send-queue.ts';

export const GREEDY_CLIENTS: readonly ProgramMutant[] = [
  {
    id: 'NEW-WRITES-FIRST',
    title: "a client's new writes overtake its refused ones",
    file: 'packages/client/src/engine/outbox.ts',
    find: 'if (this.refused.holdNew(unit)) return true;',
    replace: 'if (this.#begunWrites < 0 && this.refused.holdNew(unit)) return true;',
    also: [
      {
        file: 'packages/client/src/engine/refused-writes.ts',
        find: 'place <= unit.place) + 1',
        replace: 'place <= Infinity) + 1',
      },
    ],
    rule: 'no write of an import starves',
    test: { file: MEMBERS, name: "a client's new writes wait behind its refused ones" },
  },
  {
    id: 'NO-ROOM-KEPT',
    title: 'an overloaded leader keeps no room for the clients that it has refused',
    file: 'packages/core/src/overload.ts',
    find: 'sum + one.size, 0);',
    replace: 'sum + 0 * one.size, 0);',
    rule: 'no write of an import starves',
    test: { file: OVERLOAD, name: 'get their turns' },
  },
  {
    id: 'SHARE-KEPT',
    title: "a client keeps the part of an overloaded leader's queue that it has once got",
    file: 'packages/core/src/overload.ts',
    find: '    queued <= UNSHARED_PART *',
    replace: '    queued >= 0 * UNSHARED_PART *',
    rule: 'no write of an import starves',
    test: { file: OVERLOAD, name: 'get equal shares' },
  },
  {
    id: 'READS-AT-ONCE',
    title: 'a member answers all reads of a connection whose replies are unsent',
    file: 'packages/replica/src/clients/deferred-reads.ts',
    find: 'connection.room > 0',
    replace: 'connection.room > -Infinity',
    test: { file, name: 'reads wait for earlier replies, while commands and probes do not' },
  },
  {
    id: 'BURST-CUT-OFF',
    title: 'a member answers a burst of reads at once, and cuts the client off for the backlog',
    file: 'packages/replica/src/clients/deferred-reads.ts',
    find: 'connection.room > 0',
    replace: 'connection.room > -Infinity',
    also: [
      {
        file: 'packages/node/src/clients/client-output.ts',
        find: 'this.#excess > MAX_EXCESS',
        replace: 'this.#excess > -MAX_EXCESS',
      },
    ],
    rule: 'a client that keeps reading is not cut off',
    test: { file, name: 'reads wait for earlier replies, while commands and probes do not' },
  },
  {
    id: 'READS-HOLD-THREAD',
    title: 'reads have no budget of time',
    file: 'packages/replica/src/clients/queries.ts',
    find: 'now: stopwatch,',
    replace: 'now: () => 0 * stopwatch(),',
    test: { file, name: 'slow reads leave the thread to other work, and connections take turns' },
  },
  {
    id: 'READS-TAKE-CREDITS',
    title: "a client's reads leave no credits for its commands",
    file: 'packages/client/src/engine/connection.ts',
    find: 'Math.floor(credits / FOR_COMMANDS)',
    replace: 'Math.floor(0 / FOR_COMMANDS)',
    test: { file: 'test/client/slow-links.test.ts', name: 'reads leave credits for commands' },
  },
  {
    id: 'VALUE-FOR-EACH',
    title: 'each watcher gets its own copy of a value',
    file: 'packages/node/src/clients/event-memory.ts',
    find: '> RECENT_VALUES)',
    replace: '> 0 * RECENT_VALUES)',
    test: { file, name: 'a value counts once for all its watchers, and reaches each of them' },
  },
  {
    id: 'REPLY-PASSES-RESULT',
    title: "a command's reply overtakes a live result, which the client then discards",
    file: QUEUE,
    find: 'leaving.index < index;',
    replace: 'leaving.index < -index;',
    rule: "without a fault, calls end within a multiple of their bytes' time",
    test: { file: LIVE, name: 'stays behind a result that is leaving' },
  },
  {
    id: 'RESULT-KEEPS-INDEX',
    title: 'a live result that replies have passed leaves with its old index',
    file: QUEUE,
    find: 'Math.max(index, this.#port.currentIndex(requestId))',
    replace: 'Math.max(index, 0)',
    test: { file: LIVE, name: 'a reply passes the results that wait' },
  },
  {
    id: 'EVERY-RESULT',
    title: 'a slow client gets every outdated live result',
    file: QUEUE,
    find: 'this.#results.set(requestId, queued);',
    replace: 'this.#results.clear();',
    test: { file: LIVE, name: 'a newer result takes the place of one that waits' },
  },
  {
    id: 'LARGE-FIRST-WINDOW',
    title: 'a renewal waits for 4 s of an upload on a link that was not measured yet',
    file: 'packages/wire/src/client-flow.ts',
    find: 'MIN_WINDOW + Math.floor(SLOW_LINK * this.#roundTrip)',
    replace: 'IDLE_WINDOW + SLOW_LINK',
    test: {
      file: 'test/wire/flow.test.ts',
      name: 'an urgent frame soon overtakes the first upload',
    },
  },
];
