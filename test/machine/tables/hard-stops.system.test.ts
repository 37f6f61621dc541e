/**
 * Proves that a real hard stop, at any moment of a job, loses and garbles nothing: every answer and
 * every row equals a model's, with entries pending, a small cache, and a codec that grows its
 * buffer.
 */
import { defineMachine, table } from 'seedraft';
import { expect, test } from 'vitest';
import { encodeRequest } from '../../../packages/machine/src/index.ts';
import { cheapestWatchdog } from '../../../packages/node/src/runtime/hard-stop.ts';
import { timeLimit } from '../../../packages/node/src/runtime/time-limit.ts';
import { Alone, Disk, handlers } from './alone.ts';

const ACCOUNTS = 60;
const rowOf = (count) => ({
  count,
  cents: 1_000_000 + count,
  tags: new Map(Array.from({ length: 20 }, (_, n) => [n, { count }])),
  note: 'x'.repeat(count % 3 === 0 ? 9000 : 10),
});

const bank = defineMachine({
  state: () => ({ accounts: table().index('count', ({ count }) => count) }),
  commands: handlers({
    deposit({ accounts }, id) {
      accounts.by.count.first();
      const before = accounts.get(id) ?? rowOf(0);
      accounts.set(id, rowOf(before.count + 1));
      return before.cents;
    },
  }),
  queries: handlers({ all: ({ accounts }) => new Map(accounts.by.count.entries()) }),
});

test('600 stops leave all rows and keys as the answers say', () => {
  const alone = new Alone(bank, new Disk());
  const { inTime } = timeLimit(2, 2, cheapestWatchdog);
  const counts = new Map();
  const answered = [];
  let [stops, sent] = [0, 0];
  alone.inTime = (action) => {
    const isInTime = inTime(action);
    stops += Number(!isInTime);
    return isInTime;
  };
  const next = () => {
    sent += 1;
    const id = (sent * sent + (sent >> 7)) % ACCOUNTS;
    return { id, call: encodeRequest('deposit', id), key: ['', `key ${sent}`] };
  };

  while (stops < 600 || answered.length < 200) {
    // No timeout of the test could end this synchronous loop.
    expect(sent, 'hard stops no longer strike').toBeLessThan(100_000 * (stops + 1));
    // Earlier timeouts are forgotten, so no command is held back.
    alone.clock += 60_000;
    const proposals = Array.from({ length: 50 }, () => [next(), next()]);
    const commands = proposals.flat();
    for (const [at, result] of alone
      .evaluate(...proposals)
      .flat()
      .entries()) {
      if (result?.rejected === 'TRY_AGAIN') continue;
      const count = counts.get(commands[at].id) ?? 0;
      expect(result).toBe(rowOf(count).cents);
      counts.set(commands[at].id, count + 1);
      answered.push([commands[at], result]);
    }
    alone.apply(alone.pending.length >> 1);
    if (stops % 5 === 0) {
      alone.machine.disk.save();
      alone.query('all');
    }
  }

  alone.inTime = Alone.prototype.inTime;
  alone.apply();
  for (const [command, result] of answered) expect(alone.send(command)).toBe(result);
  alone.restart();
  expect(alone.query('all')).toEqual(
    new Map(Array.from(counts, ([id, count]) => [id, rowOf(count)])),
  );
});
