/** Proves that `member`, `leader`, `snapshot` and `level` change a cluster as they say. */
import { expect, test } from 'vitest';
import { freeAddress, startMember } from '../../../tools/members.ts';
import { until } from '../../../tools/until.ts';
import { PATIENT, terminalWithMember } from './terminal.ts';

test('a member is added, changed and removed', async () => {
  const { node, text, json, refuses } = await terminalWithMember();
  const [a, b] = [await freeAddress(), await freeAddress()];
  const added = await json(`member add --peer ${a} --client ${b} --name two --json`);
  expect(added.start).toContain(
    `serve --join ${node.clientAddress} --id 2 --name two --peer-listen ${a} --client-listen ${b} `,
  );
  expect(await text('member list')).toMatch(new RegExp(`^ *2 +two +learner +${a} +${b}`, 'm'));

  expect(await text(`member update 2 --peer ${b} --client ${a}`)).toBe('member 2 is changed\n');
  const { members } = await json('member update 2 --name second --json');
  expect(members[1]).toMatchObject({ name: 'second', peerAddress: b, clientAddress: a });
  expect(await text('member remove 2')).toBe('member 2 is removed\n');
  expect(await json('member list --json')).toMatchObject({ members: [{ id: 1 }], outgoing: null });

  await refuses('member update 2 --name x', 'There is no member 2');
  await refuses('member update 1', 'Nothing to change');
  await refuses('member remove n1', 'n1: give the number of a member');
  await refuses(`member add --peer here --client ${b}`, '--peer here: give host:port');
  await refuses('member ticket here', 'here: give host:port');
  await refuses(`member ticket ${a} --client here`, '--client here: give host:port');
});

test('learners become voters by a join, a promotion or a replacement, and one of them leads', async () => {
  const { node, text, json, seedraft } = await terminalWithMember();
  const roles = async () =>
    (await json('member list --json')).members.map(({ name, role }) => `${name} ${role}`);
  const learner = async (name) => {
    const [address, clientAddress] = [await freeAddress(), await freeAddress()];
    const { start, ...ticket } = await json(
      `member ticket ${address} --client ${clientAddress} --name ${name} --json`,
    );
    expect(start).toContain(`--learner --peer-listen ${address} --client-listen ${clientAddress} `);
    return startMember({ address, clientAddress, ticket, config: PATIENT });
  };
  const onceCaughtUp = (line) => until(line, async () => (await seedraft(line)).stdout || null);

  const two = await learner('two');
  expect(await text('member join 2 --stay-joint --timeout 1m')).toBe(
    '1 n1 (voter), 2 two (voter); joint with the previous voters 1\n',
  );
  expect(await text('member list')).toContain('(joint with the previous voters 1)');
  expect(await text('member leave-joint')).toBe('1 n1 (voter), 2 two (voter)\n');
  await learner('three');
  expect(await onceCaughtUp('member promote 3')).toBe('member 3 is a voter\n');
  const four = await learner('four');
  expect((await roles()).slice(2)).toEqual(['three voter', 'four learner']);
  expect(await onceCaughtUp('member replace 3 4 --force')).toBe('member 4 has replaced member 3\n');
  await expect.poll(roles).toEqual(['n1 voter', 'two voter', 'four voter']);

  const { index } = await json(`snapshot --at ${two.clientAddress} --json`);
  expect([node.status().snapshotIndex, two.status().snapshotIndex]).toEqual([0, index]);
  expect(await text('snapshot')).toBe(
    `the snapshot covers everything up to entry ${node.status().snapshotIndex}\n`,
  );
  expect(await text(`debug node ${node.clientAddress}`)).toMatch(
    /^leader +itself$.*^ *4 +four +voter +\d+/ms,
  );
  expect(await text(`debug node ${two.clientAddress}`)).toContain(
    `member 1 ${node.clientAddress}\n`,
  );
  expect(await text('level raise')).toMatch(/^the cluster is at feature level [1-9]\d*\n$/);
  expect(await json('leader transfer 4 --json')).toEqual({ leader: 4 });
  await expect.poll(() => four.isLeader).toBe(true);

  await text(`member ticket ${two.peerAddress}`, 69);
  await two.stop();
  expect(await text(`member ticket ${two.peerAddress}`)).toMatch(/^member 2 is reserved/);
  expect(await text(`member ticket ${two.peerAddress} --lost-disk`)).toMatch(
    /^member 5 is reserved .* member join 5\n$/s,
  );
});
