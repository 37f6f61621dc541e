/** Proves that a member of the previous release honours the idempotency key of a client. */
import * as current from 'seedraft';
import { connect } from 'seedraft/client';
import { expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { freeAddress, startMember, temporaryFolder } from '../tools/members.ts';
import { importReleased, releasedBuild } from './build.ts';

const build = await releasedBuild();

const machineOf = ({ defineMachine, table }) =>
  defineMachine({
    state: () => ({ payments: table() }),
    caller: { schema: z.object({ id: z.string() }), fromToken: (id) => ({ id }) },
    commands: {
      pay: { access: 'public', run: ({ payments }) => payments.set(payments.size, true).size },
    },
  });

test.skipIf(build === null)('a repeated command with a key runs once', async () => {
  const old = await importReleased(build, 'packages/seedraft/dist/index.js');
  const place = { id: 1, address: await freeAddress(), clientAddress: await freeAddress() };
  const node = await startMember(
    { ...place, data: temporaryFolder(), machine: machineOf(old) },
    old.createNode,
  );
  const client = await connect({ endpoints: [node.clientAddress], machine: machineOf(current) });
  onTestFinished(() => client.close());

  for (const [at, user] of [{}, { token: 'ada' }, { token: undefined }].entries()) {
    const options = { idempotencyKey: crypto.randomUUID(), ...user };
    const pay = () => client.commands.pay(undefined, options);
    expect([await pay(), await pay()]).toEqual([at + 1, at + 1]);
  }
  expect(await client.commands.pay()).toBe(4);
});
