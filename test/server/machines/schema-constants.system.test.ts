/**
 * Proves that the commands of a replayed machine do not share a default of their schema. The fixture
 * `schema-default` shows that a log of 0.8.0, whose commands did, keeps its meaning.
 */
import { defineMachine } from 'seedraft';
import { expect, test } from 'vitest';
import * as z from 'zod';
import { freeAddress, startMember, temporaryFolder } from '../../tools/members.ts';

/** Each member gets its own constant, as it would in its own process. */
const users = () =>
  defineMachine({
    state: () => ({ users: [] }),
    commands: {
      add: {
        input: z.object({ roles: z.array(z.string()) }).default({ roles: [] }),
        run: ({ users }, access) => void users.push(access),
      },
      promote: { input: z.int(), run: ({ users }, at) => void users[at].roles.push(`admin ${at}`) },
    },
    queries: { roles: ({ users }) => users.map(({ roles }) => roles.join()) },
  });

test('each command of a replayed machine gets its own default, also in a replay', async () => {
  const place = {
    address: await freeAddress(),
    clientAddress: await freeAddress(),
    data: temporaryFolder(),
  };
  const node = await startMember({ ...place, machine: users() });
  await node.commands.add();
  await node.commands.add();
  await node.commands.promote(0);
  expect(await node.queries.roles()).toEqual(['admin 0', '']);
  await node.stop();

  const again = await startMember({ ...place, machine: users() });
  expect(await again.queries.roles()).toEqual(['admin 0', '']);
});
