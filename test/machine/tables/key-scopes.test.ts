/**
 * Proves: the server keeps its idempotency keys when visitors are restricted, and from them, and
 * when its token is rotated.
 */
import { defineMachine, table } from 'seedraft';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { encodeRequest, keyedCall, withRoles } from '../../../packages/machine/src/index.ts';
import { keysIn } from '../../../packages/machine/src/tables/built-in/idempotency-keys.ts';
import { Alone } from './alone.ts';

const till = (version, access) =>
  defineMachine({
    version,
    state: () => ({ rows: table(), count: 0 }),
    commands: { pay: { ...access, input: z.int(), run: (state) => ++state.count } },
  });
const [OPEN, RESTRICTED, OPEN_AGAIN] = [till(1), till(2, { access: 'public' }), till(3)];
const REUSED = { rejected: 'KEY_REUSED' };

/** A call as a member with this version of the definition passes it on. */
const sentBy = (version, owner, amount = 5) =>
  keyedCall(version().spec, encodeRequest('pay', amount), 'order-17', owner);
const [SERVER, VISITOR] = [{}, { isVisitor: true }];

test("the server's key runs once when visitors become restricted, through either version", () => {
  const machine = new Alone(OPEN);
  expect(machine.send(sentBy(OPEN, SERVER))).toBe(1);
  machine.restart(RESTRICTED);
  expect([OPEN, RESTRICTED].map((one) => machine.send(sentBy(one, SERVER)))).toEqual([1, 1]);
  expect(machine.send(sentBy(RESTRICTED, SERVER, 6))).toMatchObject(REUSED);
  expect(machine.send(sentBy(RESTRICTED, VISITOR))).toMatchObject(REUSED);
});

test("the server's key runs once when the restriction is taken back", () => {
  const machine = new Alone(RESTRICTED);
  expect(machine.send(sentBy(OPEN, SERVER))).toBe(1);
  expect(machine.send(sentBy(RESTRICTED, VISITOR))).toBe(2);
  machine.restart(OPEN_AGAIN);
  expect(machine.send(sentBy(OPEN_AGAIN, SERVER))).toBe(1);
  expect(machine.send(sentBy(OPEN_AGAIN, VISITOR))).toBe(2);
});

test.for([OPEN, RESTRICTED])("a visitor cannot take the server's key in advance (%#)", (first) => {
  const machine = new Alone(first);
  expect(machine.send(sentBy(first, VISITOR))).toBe(1);
  machine.restart(RESTRICTED);
  expect([OPEN, RESTRICTED].map((one) => machine.send(sentBy(one, SERVER)))).toEqual([2, 2]);
  expect(machine.send(sentBy(RESTRICTED, VISITOR))).toBe(1);
});

test('visitors and the server share their keys while visitors are not restricted', () => {
  const machine = new Alone(OPEN);
  expect([SERVER, VISITOR].map((one) => machine.send(sentBy(OPEN, one)))).toEqual([1, 1]);
});

test('a key that 0.10.0 has stored counts for the server only with the same command and input', () => {
  const machine = new Alone(OPEN);
  expect(machine.send(sentBy(OPEN, SERVER))).toBe(1);
  machine.writeDirectly((transaction) => {
    const { isVisitor: _, ...row } = keysIn(transaction).get(['', 'order-17']);
    keysIn(transaction).set(['', 'order-17'], row);
  });
  machine.restart(RESTRICTED);
  expect([5, 6].map((amount) => machine.send(sentBy(RESTRICTED, SERVER, amount)))).toEqual([1, 2]);
});

const TOKENS = ['write', 'write', 'admin'].map((role, at) => ({ role, token: `token ${at}` }));
const [OLD, NEW, ADMIN] = TOKENS;
const byToken = ({ token }, amount = 5, tokens = TOKENS) =>
  withRoles(sentBy(OPEN, { token }, amount), tokens);

test("another token's key counts only for the same role, command and input", () => {
  const machine = new Alone(OPEN);
  expect(machine.send(byToken(OLD))).toBe(1);
  const rotated = [NEW, ADMIN];
  expect(rotated.map((one) => machine.send(byToken(one, 5, rotated)))).toEqual([1, 2]);
  expect([byToken(NEW, 6), sentBy(OPEN, SERVER)].map((call) => machine.send(call))).toEqual([3, 4]);
  expect(machine.send(byToken(OLD, 6))).toMatchObject(REUSED);
});

test('a key of 0.10.0 outlives its token, and has its role while the token is listed', () => {
  const machine = new Alone(OPEN);
  expect(machine.send(sentBy(OPEN, OLD))).toBe(1);
  expect(machine.send(byToken(NEW, 5, [NEW]))).toBe(1);
  expect([NEW, ADMIN].map((one) => machine.send(byToken(one)))).toEqual([1, 2]);
});

test('a call that a member of 0.10.0 forwards does not get the answer of another role', () => {
  const machine = new Alone(OPEN);
  const calls = [byToken(ADMIN), sentBy(OPEN, OLD), sentBy(OPEN, OLD), byToken(NEW)];
  expect(calls.map((call) => machine.send(call))).toEqual([1, 2, 2, 2]);
});
