/**
 * Proves that members of released versions answer a Status request sent right after the hello, and
 * that the current client can tell from the answer that the cluster was recreated.
 */
import { connect } from 'seedraft/client';
import { expect, onTestFinished, test } from 'vitest';
import { startMember } from '../tools/members/embedded.ts';
import { buildsWithPrevious, importReleased } from './build.ts';

const builds = await buildsWithPrevious('0.1.0');

test.skipIf(Object.values(builds).includes(null)).each(Object.keys(builds))(
  'a client opens a new session in a new cluster of %s',
  async (version) => {
    const { createNode } = await importReleased(builds[version], 'packages/seedraft/dist/index.js');
    const first = await startMember({ id: 1, cluster: 'same' }, createNode);
    const { clientAddress } = first;
    const open = async () => {
      const timeouts = { call: 60_000, connect: 60_000, session: 600_000 };
      const client = await connect({ endpoints: [clientAddress], timeouts });
      onTestFinished(() => client.close({ within: 0 }));
      await client.kv().count();
      return client.kv();
    };
    const old = await open();
    await old.put('first', 1);

    await first.stop();
    await startMember({ id: 1, cluster: 'same', clientAddress }, createNode);
    const other = await open();
    for (const value of [1, 2]) await other.put('theirs', value);
    await old.put('mine', 3);
    expect(await other.get('mine')).toMatchObject({ value: 3 });
  },
);
