/** Proves that each kind of client learns as data which field or unique index is to blame. */
import { defineMachine, table } from 'seedraft';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { errorOf } from '../../packages/machine/src/browser/errors.ts';
import { encodeRequest } from '../../packages/machine/src/index.ts';
import { MachineServer } from './machine-server.ts';

const commands = {
  add: {
    input: z.object({ email: z.email('No address'), tags: z.array(z.string('No tag')) }),
    run: ({ users }, user) => void users.set(users.size, user),
  },
};
const withTables = defineMachine({
  state: () => ({ users: table().unique('email', ({ email }) => email) }),
  commands,
});
const replayed = defineMachine({ state: () => ({ users: new Map() }), commands });
const INVALID = { email: 'ada', tags: ['a', 1] };
const BLAMED = {
  code: 'INVALID_INPUT',
  details: 'input.email: No address; input.tags.1: No tag',
  issues: [
    { path: ['email'], message: 'No address' },
    { path: ['tags', 1], message: 'No tag' },
  ],
};

test.each([withTables, replayed])('an invalid input has its paths: %#', async (definition) => {
  const server = new MachineServer(definition);
  const { error } = (await server.send('POST /commands/add', INVALID)).json;
  expect(error).toMatchObject(BLAMED);
  expect(errorOf('add', error)).toMatchObject(BLAMED);
  await expect(definition.calls({}).commands.add(INVALID)).rejects.toMatchObject(BLAMED);

  const many = await server.send('POST /commands/add', { ...INVALID, tags: Array(1000).fill(1) });
  expect(many.json.error.issues.length).toBeGreaterThan(50);
  expect(many.text.length).toBeLessThan(5000);
  const malformed = await server.send('POST /commands/add', { $date: 'soon' });
  expect(malformed.json.error.issues).toMatchObject([{ path: [] }]);
});

test('a duplicate names its index, also in the answer that its key has kept', async () => {
  const server = new MachineServer(withTables);
  const add = (key) =>
    server.send(
      'POST /commands/add',
      { email: 'ada@example.com', tags: [] },
      { 'idempotency-key': key },
    );
  await add('first');
  for (const { json } of [await add('second'), await add('second')])
    expect(errorOf('add', json.error)).toMatchObject({
      code: 'DUPLICATE_KEY',
      table: 'users',
      index: 'email',
    });
});

test('a replayed machine keeps the answer that members of earlier releases keep', () => {
  expect(replayed().apply(encodeRequest('add', INVALID), { time: 0 })).toHaveLength(2);
});
