/**
 * Proves what `status` shows of each member, and that it exits with 1 if the cluster is unhealthy.
 */
import { defineMachine, table } from 'seedraft';
import { expect, test } from 'vitest';
import { Client } from '../../../../packages/client/src/client.ts';
import {
  claimDirectory,
  writeClusterFile,
} from '../../../../packages/server/src/local-cluster/cluster-file.ts';
import { freeAddress } from '../../../tools/members.ts';
import { spyOn, terminalWithMember, terminalWithoutLeader } from './terminal.ts';

/** Changes what members answer. The limit for each member is lifted, since the host may be busy. */
function editAnswers(edit = () => ({})) {
  const { status } = Client.prototype;
  return spyOn(Client.prototype, 'status').mockImplementation(async function (options) {
    const answer = await status.call(this, { ...options, timeout: 60_000 });
    return { ...answer, ...edit(answer) };
  });
}

test('a healthy member is shown with its state, and has 4 s or --timeout to answer', async () => {
  const { node, text, json } = await terminalWithMember();
  const asked = editAnswers();
  const shown = await text('status');
  expect(shown).toMatch(/^ *1 +n1 +leader +voter +\d+ +1\.\.\d+ +\d+ +\d+ +\d+ +[0-9a-f]{8,} /m);
  expect(shown).not.toMatch(/\n\n|rows/);
  expect(await json('status --timeout 1m --json')).toMatchObject({
    leader: 1,
    voters: 1,
    hasMajority: true,
    diverged: [],
    members: [{ id: 1, vote: 'voter', address: node.clientAddress }],
  });
  expect(asked.mock.calls.flatMap(([options]) => options?.timeout ?? [])).toEqual([4000, 60_000]);
});

test('a cluster whose members are all too old is refused', async () => {
  const { refuses } = await terminalWithMember();
  editAnswers(() => ({ version: '0.8.0' }));
  await refuses('status --timeout 1m', /runs\s+seedraft\s+0\.8\.0,\s+which\s+cannot\s+work/);
});

test('tables are shown, and handlers once one has run', async () => {
  const machine = defineMachine({
    state: () => ({ 'a\nb': table() }),
    commands: { add: (state) => void state['a\nb'].set(1, 1) },
  });
  const { node, text } = await terminalWithMember({ machine });
  await expect.poll(() => node.status().rows.version).toBe(1);
  expect(await text('status --timeout 1m')).toMatch(
    /^the rows have version 1\n\ntable .*\na\\nb +0 +0 +none\n(?!\n)/m,
  );
  await node.commands.add();
  expect(await text('status --timeout 1m')).toMatch(/\n\nhandler .*\nadd +command +1 +0 +0 /);
});

test('a diverged or damaged member is marked, even if it does not answer', async () => {
  const { text, json } = await terminalWithMember();
  await text(`member ticket ${await freeAddress()}`);
  let changes = {};
  editAnswers(() => changes);
  const diverged = (subject) => ({
    problems: [{ code: 'STATE_DIVERGED', subject, sentence: 'It differs.', since: 0 }],
  });

  expect(await text('status')).toMatch(/^ *2 +n2 +not started +learner( +\?){8}$/m);
  changes = diverged('2');
  expect(await text('status', 1)).toMatch(/^ *2 +n2 .*learner( +\?){5} +diverged +\? /m);
  changes = diverged('1');
  expect(await text('status', 1)).toMatch(/^ *1 +n1 +leader .* diverged /m);
  expect((await json('status --json', 1)).diverged).toEqual([1]);
  changes = { damaged: 'a bad \u001b block' };
  const shown = await text('status');
  expect(shown).toMatch(/^ *1 +n1 +leader .* damaged /m);
  expect(shown).not.toContain('\u001b');
  changes = { role: 'follower', leader: 0 };
  expect(await json('status --json', 1)).toMatchObject({ leader: 0, hasMajority: true });
});

test('a missing majority is a failure, with the line that starts a local member again', async () => {
  const { node, text, json, file } = await terminalWithoutLeader();
  editAnswers(() => ({ role: 'leader', leader: 1 }));
  expect(await json('status --json', 1)).toMatchObject({
    leader: 1,
    hasMajority: false,
    members: [{ id: 1 }, { id: 2, unreachable: expect.any(String) }],
  });
  const { peerAddress: peer, clientAddress: client } = node.status().configuration.members[1];
  const members = [
    {
      id: 2,
      name: 'n2',
      peer,
      client,
      http: '',
      data: 'd2',
      pid: process.pid,
      start: ['--data', 'd2'],
    },
  ];
  await claimDirectory(file('.'), '');
  await writeClusterFile({ version: 1, cluster: 'seedraft', pid: process.pid, members }, file('.'));
  expect(await text('status', 1)).toMatch(/ n2 +no answer .* serve --data d2/s);
});
