/** Proves that a member of 0.9.0 refuses the idempotency key of a client, and never drops it. */
import * as current from 'seedraft';
import { connect } from 'seedraft/client';
import { expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { freeAddress, startMember, temporaryFolder } from '../tools/members.ts';
import { importReleased, releasedBuild } from './build.ts';

const build = await releasedBuild('0.9.0');

const machineOf = ({ defineMachine, table }) =>
  defineMachine({
    state: () => ({ payments: table() }),
    caller: { schema: z.object({ id: z.string() }), fromToken: (id) => ({ id }) },
    commands: {
      pay: { access: 'public', run: ({ payments }) => payments.set(payments.size, true).size },
    },
  });

test.skipIf(build === null)('a command with a key does not run on a member of 0.9.0', async () => {
  const old = await importReleased(build, 'packages/seedraft/dist/index.js');
  const place = { id: 1, address: await freeAddress(), clientAddress: await freeAddress() };
  const node = await startMember(
    { ...place, data: temporaryFolder(), machine: machineOf(old) },
    old.createNode,
  );
  const client = await connect({ endpoints: [node.clientAddress], machine: machineOf(current) });
  onTestFinished(() => client.close());

  for (const user of [{}, { token: 'ada' }, { token: undefined }]) {
    const paid = client.commands.pay(undefined, { idempotencyKey: crypto.randomUUID(), ...user });
    await expect(paid).rejects.toThrow('members of 0.10.0 or later');
  }
  expect(await client.commands.pay()).toBe(1);
});
