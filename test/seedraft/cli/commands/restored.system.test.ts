/** Proves that the tools read and print the large index and term of a restored cluster exactly. */
import { defineMachine, table } from 'seedraft';
import { connect } from 'seedraft/browser';
import { expect, onTestFinished, test } from 'vitest';
import { freeAddress, startMember } from '../../../tools/members.ts';
import { until } from '../../../tools/until.ts';
import { PATIENT, terminalWithRestoredMember } from './terminal.ts';

test('flags take the revisions and indexes that other commands print', async () => {
  const { node, data, text, json } = await terminalWithRestoredMember();
  await text('kv put k old');
  const { revision } = await json('kv get k --json');
  expect(`${revision}`).toHaveLength(16);
  await text(`kv cas k new --revision ${revision + 1}`, 1);
  await text(`kv cas k new --revision ${revision}`);
  for (const source of [data, node.clientAddress]) {
    const entry = await json(`debug entries ${source} --from ${revision} --to ${revision} --json`);
    expect(entry).toMatchObject({ index: revision, term: node.status().term });
  }

  const tools = ['status', 'backup saved', 'backup --check saved', 'snapshot'];
  for (const line of [...tools, `debug node ${node.clientAddress}`, `debug persisted ${data}`])
    expect(await text(line), line).toContain(`${node.status().commitIndex}`);
});

test('a member joins, leads and is removed, and the configuration can be forced', async () => {
  const { node, data, text } = await terminalWithRestoredMember();
  const joined = await startMember({ join: [node.clientAddress], config: PATIENT });
  await until('two voters', async () => (await text('member list')).match(/voter/g).length === 2);
  for (const id of [joined.id, node.id]) await text(`leader transfer ${id} --timeout 60s`);
  await text(`member remove ${joined.id} --timeout 60s`);
  await node.stop();
  expect(await text(`debug force-configuration ${data} --yes`)).toContain('seedraft-forced-');
});

test("rows are imported and exported, and a browser client's live query follows its command", async () => {
  const machine = defineMachine({
    state: () => ({ rows: table() }),
    commands: { add: ({ rows }) => void rows.set(rows.size, 'row') },
    queries: { count: ({ rows }) => rows.size },
  });
  const http = await freeAddress();
  const { text, write } = await terminalWithRestoredMember({ machine, apis: { http } });
  await text('call add');
  write('rows', (await text('rows export rows')).replace('0', '1'));
  await text('rows import rows rows');

  const page = connect({ urls: [`http://${http}`] });
  onTestFinished(() => page.close());
  const counts = page.live.count();
  for (const count of [3, 4]) {
    await page.commands.add();
    expect((await counts.next()).value).toBe(count);
  }
});
