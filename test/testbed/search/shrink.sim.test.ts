/**
 * Proves, on machines with two bugs, that shrunk calls meet the same bug as the original ones, and
 * that a client could make each of them. A plain model is the judge of both.
 */
import * as fc from 'fast-check';
import { defineMachine, reject, table } from 'seedraft';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { shrink } from './searching.ts';

const POSITIONS = 12;
/** The shrinker prefers smaller numbers than the schema allows. */
const MIN_TURN = 3;

/** Users turn a dial, and each bug strikes at some of its positions. */
function dial(bugs) {
  const throwsAt = (at, { position }) =>
    bugs[at].kind === 'exception' && bugs[at].positions.includes(position);
  const checks = (wanted, stateOf) =>
    Object.fromEntries(
      bugs
        .filter(({ kind }) => kind === wanted)
        .map(({ positions }) => [
          `not ${positions}`,
          (given) => !positions.includes(stateOf(given).position),
        ]),
    );
  const machine = defineMachine({
    state: () => ({ users: table(), position: 0 }),
    caller: { schema: z.object({ id: z.string().min(1) }), fromToken() {} },
    commands: {
      join: { input: z.string().min(2), run: ({ users }, id) => void users.set(id, true) },
      leave: { input: z.string().min(2), run: ({ users }, id) => users.delete(id) },
      turn: {
        input: z.int().min(MIN_TURN),
        // The handler trusts its caller, so the calls would also fail without any `join`.
        run(state, by, { caller }) {
          if (caller === undefined) return reject('LOG_IN');
          state.position = (state.position + by) % POSITIONS;
          // Exceptions are told apart by their line.
          if (throwsAt(0, state)) throw new Error('the first bug');
          if (throwsAt(1, state)) throw new Error('the second bug');
        },
      },
    },
    invariants: checks('invariant', (state) => state),
  });
  const callers = ({ users }) => Array.from(users.keys(), (id) => ({ id }));
  return { machine, callers, rules: checks('rule', ({ after }) => after) };
}

/** Returns the first bug that the valid calls meet, and those calls and positions up to it. */
function model(bugs, calls) {
  const users = new Set();
  const valid = [];
  const visited = [0];
  for (const call of calls) {
    const { f, input, caller } = call;
    if (!(f === 'turn' ? input >= MIN_TURN && users.has(caller?.id) : input.length >= 2)) continue;
    valid.push(call);
    if (f === 'join') users.add(input);
    else if (f === 'leave') users.delete(input);
    else visited.push((visited.at(-1) + input) % POSITIONS);
    const bug = bugs.find((one) => one.positions.includes(visited.at(-1)));
    if (bug !== undefined) return { bug, valid, visited };
  }
  return { bug: null, valid, visited };
}

const anyKind = fc.constantFrom('invariant', 'rule', 'exception');
const anyCall = fc
  .tuple(
    fc.constantFrom('join', 'join', 'leave', 'turn', 'turn', 'turn', 'turn'),
    fc.constantFrom('ada', 'bob'),
    fc.integer({ min: MIN_TURN, max: 7 }),
  )
  .map(([f, id, by]) => (f === 'turn' ? { f, input: by, caller: { id } } : { f, input: id }));

test('shrunk calls meet the same bug, with valid inputs and with callers who exist', async () => {
  let [before, after] = [0, 0];
  const calls = fc.array(anyCall, { maxLength: 25, size: 'max' });
  const property = fc.property(anyKind, anyKind, calls, (kind, otherKind, drawn) => {
    // The calls meet the first bug late, and the second lies wherever they do not go.
    const visited = [...new Set(model([], drawn).visited)];
    fc.pre(visited.length > 2);
    const bugs = [
      { kind, positions: visited.slice(-1) },
      {
        kind: otherKind,
        positions: [...Array(POSITIONS).keys()].filter((one) => !visited.includes(one)),
      },
    ];
    const { bug, valid } = model(bugs, drawn);
    const shrunk = shrink(dial(bugs), valid);
    expect(model(bugs, shrunk)).toMatchObject({ bug, valid: shrunk });
    expect(shrunk.length).toBeLessThanOrEqual(valid.length);
    before += valid.length;
    after += shrunk.length;
  });
  await fc.assert(property, { numRuns: 40 });
  expect(after).toBeLessThan(0.75 * before);
});
