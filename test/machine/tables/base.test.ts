/** Proves that guards run in order before their handlers, and that a faulty one admits nobody. */
import { defineBase, defineMachine, reject, table } from 'seedraft';
import { expect, test } from 'vitest';
import { encodeRequest, encodeState } from '../../../packages/machine/src/index.ts';
import { Alone, anything, START } from './alone.ts';

const app = defineBase({
  state: () => ({ users: table().set('ada', { isAdmin: true, calls: 0 }).set('bob', {}) }),
  caller: { schema: anything, fromToken() {} },
});
const loggedIn = app.guard(({ users }, { caller }) =>
  caller ? { user: users.get(caller.id) } : reject('LOG_IN'),
);
const admin = loggedIn.guard((_, { user }) => user.isAdmin || reject('FORBIDDEN'));
const start = (call, queries) => new Alone(defineMachine({ ...app, commands: { call }, queries }));
const as = (id, name) => ({ call: encodeRequest(name), caller: encodeState({ id }) });

test('a handler gets what its guards have found, and can change it', () => {
  const alone = start(
    admin.command((_, __, { user, caller, time }) => [++user.calls, caller.id, time]),
  );
  expect(alone.command('call').rejected).toBe('LOG_IN');
  expect(alone.send(as('bob', 'call')).rejected).toBe('FORBIDDEN');
  alone.send(as('ada', 'call'));
  expect(alone.send(as('ada', 'call'))).toEqual([2, 'ada', START]);
});

test('a guard does not make a query depend on the time', () => {
  const alone = start(() => {}, {
    still: admin.query(() => 1),
    timed: admin.query({ run: (_, __, { time }) => time }),
  });
  alone.tick();
  const waiting = ['still', 'timed'].map((name) => ({ query: as('ada', name) }));
  expect(alone.machine.evaluation.query(waiting, Infinity)).toMatchObject([
    { readsTime: false },
    { readsTime: true },
  ]);
});

test.each(
  [false, 'ada', undefined, null, Promise.resolve({}), new Error('no'), [], [].values()].map(
    (value) => [value],
  ),
)('a guard cannot return %o', (value) => {
  const alone = start(app.guard(() => value).command(() => 'ran'));
  expect(alone.command('call').rejected).toBe('MACHINE_ERROR');
});

test('a malformed guard or handler is refused when it is defined', () => {
  expect(() => app.guard(async () => ({}))).toThrow('a guard must be a synchronous function');
  expect(() => start(admin.command(async () => {}))).toThrow(
    'commands.call.run must be synchronous',
  );
  expect(() => start(admin.command({}))).toThrow('commands.call.run must be a function');
});
