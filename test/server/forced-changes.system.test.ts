/** Proves that every caller reads why a change of members is refused, and can force it. */
import { connect } from 'seedraft/client';
import { expect, onTestFinished, test } from 'vitest';
import { runInProcess } from '../tools/in-process.ts';
import { planMembers } from '../tools/members/cluster.ts';
import { startMember, untilBound } from '../tools/members.ts';
import { until } from '../tools/until.ts';

/** Three members, of which one has stopped. The timeouts are long, so that the leader stays. */
async function startDegraded() {
  const all = (await planMembers(3)).map(({ id, peerAddress, clientAddress }) => ({
    id,
    address: peerAddress,
    clientAddress,
  }));
  const config = { electionTimeoutMin: 3000, electionTimeoutMax: 6000 };
  const nodes = await Promise.all(
    all.map((self, at) => startMember({ ...self, peers: all.toSpliced(at, 1), config })),
  );
  await until('a leader', () => nodes.some((node) => node.isLeader));
  const leader = nodes.find((node) => node.isLeader);
  await untilBound(leader);
  const [dead, healthy] = nodes.filter((node) => node !== leader);
  await dead.stop();
  const run = (...words) =>
    runInProcess({}, ...words, '--endpoints', leader.clientAddress, '--timeout', '60s');
  return { leader, dead, healthy, run };
}

const untilRemoved = (leader, { id }) =>
  until('the change', () => leader.status().configuration.members.every((one) => one.id !== id));

test('every caller reads the refusal, and its remedy makes the change', async () => {
  const { leader, dead, healthy, run } = await startDegraded();
  const cause = `member ${dead.id} (n${dead.id}) is silent`;
  const refusal = { code: 'LAGGING', message: expect.stringContaining(cause) };
  const client = await connect({
    endpoints: [leader.clientAddress],
    timeouts: { connect: 60_000 },
  });
  onTestFinished(() => client.close({ within: 0 }));

  await expect(client.members.remove(healthy.id, { timeout: 60_000 })).rejects.toMatchObject(
    refusal,
  );
  await expect(healthy.leave()).rejects.toMatchObject(refusal);
  expect(await run('member', 'remove', `${healthy.id}`)).toMatchObject({
    stderr: expect.stringContaining(cause),
  });

  const forced = run('member', 'remove', `${healthy.id}`, '--force');
  await untilRemoved(leader, healthy);
  await leader.stop();
  expect((await forced).stderr).not.toContain(cause);
});
