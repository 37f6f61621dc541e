/** Proves: owners share the slots of an effect and the limit on pending ones, at a constant cost. */
import { defineMachine, table } from 'seedraft';
import { encode } from 'seedraft/codec';
import { expect, test, vi } from 'vitest';
import {
  callerOf,
  encodeKey,
  encodeRequest,
  layoutOf,
} from '../../../packages/machine/src/index.ts';
import { withoutKeysAndOwners } from '../../../packages/server/src/problems-of.ts';
import { anything, handlers } from './alone.ts';
import { Leading } from './leading.ts';

const DOWN = { thrown: new Error('down') };

function leaderWith(effect = {}) {
  const emitAll = (_, inputs, { emit }) => {
    for (const input of inputs) emit.call(input);
  };
  return new Leading(
    defineMachine({
      state: () => ({ rows: table() }),
      effects: {
        call: { input: anything, run() {}, onResult: 'called', concurrency: 2, ...effect },
      },
      commands: {
        ...handlers({ emit: emitAll }),
        called: {
          internal: true,
          input: anything,
          run: (state, { result }, context) => emitAll(state, result ?? [], context),
        },
      },
    }),
  );
}

/** Emits effects whose input is the id of their caller. */
const emitAs = (leader, id, count = 1) =>
  leader.send({
    call: encodeRequest('emit', Array(count).fill(id)),
    caller: callerOf({ id }).bytes,
  });

const inputsOf = (runs) => runs.map(({ input }) => input);
const ownersOf = (leader) =>
  Object.fromEntries(leader.listed.map(({ input, owner }) => [input, owner]));

test.each([false, true])('an effect overtakes the backlog of another owner: %s', (restarts) => {
  const leader = leaderWith({ concurrency: 1 });
  emitAs(leader, 'noisy', 50);
  const [hanging] = leader.begin();
  leader.date += 1;
  emitAs(leader, 'quiet');
  expect(leader.begin()).toEqual([]);
  leader.end(hanging, DOWN);
  if (restarts) {
    leader.restart();
    leader.end(leader.begin()[0], DOWN);
  }
  expect(inputsOf(leader.begin())).toEqual(['quiet']);
});

test('beside 10,000 hanging effects, another owner gets the next slot, or a free one at once', () => {
  const leader = leaderWith({ concurrency: 16 });
  for (let left = 10; left > 0; left -= 1) emitAs(leader, 'hangs', 1000);
  let hanging = [];
  while (hanging.length === 0) hanging = leader.begin();
  expect([hanging.length, leader.status.waiting]).toEqual([16, 10_000]);
  leader.date += 1;
  emitAs(leader, 'quiet');
  expect(leader.begin()).toEqual([]);
  leader.end(hanging[0], DOWN);
  const started = leader.begin();
  expect(inputsOf(started)).toEqual(['quiet']);

  leader.end(started[0], { result: [] });
  emitAs(leader, 'third');
  expect(inputsOf(leader.begin())).toEqual(['third']);
});

test('without a stated concurrency, 16 more slots serve owners that have no running effect', () => {
  const leader = leaderWith({ concurrency: undefined, owner: (input) => input });
  leader.command('emit', Array(40).fill('hangs'));
  expect(leader.begin()).toHaveLength(16);
  leader.command('emit', ['quiet', 'quiet']);
  expect(inputsOf(leader.begin())).toEqual(['quiet']);
  leader.command('emit', [...Array(30).keys()]);
  expect([leader.begin().length, leader.begin().length]).toEqual([15, 0]);
});

test('concurrencyPerOwner limits each owner, and cannot exceed concurrency', () => {
  const leader = leaderWith({ concurrency: 5, concurrencyPerOwner: 2, owner: (input) => input });
  leader.command('emit', [...'aaaabbbb']);
  const runs = leader.begin();
  expect(inputsOf(runs).sort()).toEqual([...'aabb']);
  leader.end(runs[0], { result: [] });
  expect(inputsOf(leader.begin())).toEqual([runs[0].input]);
  expect(() => leaderWith({ concurrencyPerOwner: 3 })).toThrow('raise effects.call.concurrency');
});

test('the status names an owner while its runs fail, and counts no others', () => {
  const leader = leaderWith({ concurrency: 6, owner: (input) => input });
  const owners = () => leader.machine.evaluation.builtIn().backlogs[0].failingOwners;
  leader.command('emit', Array(7).fill('down'));
  for (const run of leader.begin()) leader.end(run, DOWN);
  leader.date += 3000;
  leader.command('emit', Array(50).fill('sound'));
  expect([leader.status.failing, owners()]).toEqual([
    0,
    [{ owner: 'down', failedRuns: 6, waiting: 7 }],
  ]);
  const { down, sound } = Object.groupBy(leader.begin(), ({ input }) => input);
  leader.end(sound[0], { result: [] });
  expect(owners()).toHaveLength(1);
  const rows = { builtIn: leader.machine.evaluation.builtIn() };
  expect(JSON.stringify(withoutKeysAndOwners({ problems: [], rows }))).not.toContain('down');
  leader.end(down[0], { result: [] });
  expect(owners()).toBeUndefined();
});

test('an owner with quick effects keeps its share of the slots beside one whose attempts hang', () => {
  const leader = leaderWith({ concurrency: 4 });
  emitAs(leader, 'hangs', 20);
  emitAs(leader, 'quick', 20);
  const runs = leader.begin();
  for (const run of runs) {
    if (run.input === 'hangs') continue;
    leader.end(run, { result: [] });
    runs.push(...leader.begin());
  }
  expect(inputsOf(runs).slice(0, 22).sort()).toEqual([
    ...Array(2).fill('hangs'),
    ...Array(20).fill('quick'),
  ]);
});

test('first attempts and due retries of one owner alternate', () => {
  const leader = leaderWith({ concurrency: 1 });
  leader.command('emit', Array(3).fill('retry'));
  for (let left = 3; left > 0; left -= 1) leader.end(leader.begin()[0], DOWN);
  leader.command('emit', Array(3).fill('first'));
  leader.date += 1000;
  const order = Array.from({ length: 6 }, () => {
    const [run] = leader.begin();
    leader.end(run, { result: [] });
    return run.input;
  });
  expect(order.join()).toMatch(/^(first,retry,?){3}$|^(retry,first,?){3}$/);
});

test('the owner is the one that is named, or the caller, also through a result command', () => {
  const long = 'é'.repeat(2000);
  const named = { a: 'tenant', b: 7, c: `${long}1`, d: `${long}2`, wrong: {} };
  const leader = leaderWith({ owner: (input) => named[input] });
  emitAs(leader, 'ann');
  leader.end(leader.begin()[0], { result: ['next', 'a'] });
  leader.command('emit', ['server', 'b', 'c', 'd']);
  const { c, d, ...others } = ownersOf(leader);
  expect(others).toEqual({ next: 'ann', a: 'tenant', server: '', b: 7 });
  expect([c.length < 50, c === d]).toEqual([true, false]);
  expect(leader.command('emit', ['wrong']).details).toContain('effects.call.owner must return');
});

test('the limit on pending effects falls on the owner who fills it', () => {
  const leader = leaderWith();
  const { evaluation } = leader.machine;
  emitAs(leader, 'noisy');

  // The counts are forged, since 100,000 real effects would take seconds.
  const set = (name, value) => evaluation.write([leader.date, name, value], 9);
  set(layoutOf('$effects').count, encode(99_999));
  for (const key of ['owned effects', ['owned effects', 'noisy']])
    set(layoutOf('$counters').rows + encodeKey(key), encode([1, encode(99_999)]));
  const answers = [
    emitAs(leader, 'noisy'),
    emitAs(leader, 'noisy'),
    emitAs(leader, 'quiet', 100),
    leader.command('emit', ['server']),
    emitAs(leader, 'noisy'),
  ];
  const REFUSED = 'TOO_MANY_EFFECTS';
  expect(answers.map((answer) => answer?.rejected)).toEqual([
    undefined,
    REFUSED,
    undefined,
    undefined,
    REFUSED,
  ]);
});

test('an effect that has ended leaves no count of its owner', () => {
  const leader = leaderWith();
  emitAs(leader, 'ann', 2);
  const [done, dropped] = leader.begin();
  leader.end(done, { result: [] });
  leader.send({ effects: ['drop', [dropped.key]] });
  expect(leader.chunks().flat().join()).not.toContain('owned effects');
});

test('choosing an effect reads as little beside 2,500 owners that wait as beside 10', () => {
  const readsBeside = (owners) => {
    const leader = leaderWith({ owner: (input) => input });
    leader.command('emit', [...Array(owners).keys()]);
    // A new leader reads a long backlog in parts, and starts nothing before it has seen all owners.
    let [runs, turns] = [[], 0];
    for (; runs.length === 0; turns += 1) runs = leader.begin();
    leader.end(runs[0], DOWN);
    const seek = vi.spyOn(leader.machine.rows, 'seek');
    expect(leader.begin()).toHaveLength(1);
    return [turns, seek.mock.calls.length];
  };
  const [, reads] = readsBeside(10);
  expect(readsBeside(2500)).toEqual([2, reads]);
});

test('an effect from below feature level 6 has no owner, and takes turns as the shared one', () => {
  const leader = leaderWith({ concurrency: 1, owner: () => 'tenant' });
  for (let left = 3; left > 0; left -= 1) leader.emitBelowLevel6('call', 'old');
  const [hanging] = leader.begin();
  emitAs(leader, 'new');
  expect(ownersOf(leader)).toEqual({ old: undefined, new: 'tenant' });
  leader.end(hanging, DOWN);
  expect(inputsOf(leader.begin())).toEqual(['new']);
});
