/** Proves: limits reach the leader over real connections, whichever member has started last. */

import { expect, onTestFinished, test } from 'vitest';
import { put } from '../../packages/kv/src/index.ts';
import { command, DEFAULT_TIMES, NodeCluster } from '../tools/members.ts';

test('the leader enforces the state limit of a follower, and its new limit after a restart', async () => {
  const cluster = await NodeCluster.start(3, DEFAULT_TIMES);
  onTestFinished(() => cluster.stop());
  await cluster.put('large', 'x'.repeat(2000));
  const leader = await cluster.leader();
  const small = (leader.id % 3) + 1;
  const other = (small % 3) + 1;
  const restart = async (id: number, overrides = {}) => {
    await cluster.node(id).stop();
    await cluster.boot(id, overrides);
  };
  const write = (id: number) => () => cluster.node(id).request(command(put('', 'more', 1)));
  const refused = { code: 'STATE_LIMIT', reason: expect.stringContaining(`Member ${small} is`) };

  await restart(small, { maxStateBytes: 1000 });
  await expect.poll(write(leader.id)).toMatchObject(refused);

  await restart(other);
  await cluster.converged();
  const transfer = () => leader.request({ type: 'TransferLeadership', target: other });
  await expect
    .poll(async () => (await transfer()) && cluster.node(other).status().role)
    .toBe('leader');
  await expect.poll(write(other)).toMatchObject(refused);

  await restart(small);
  await expect.poll(write(other)).toMatchObject({ type: 'Ok' });
});
