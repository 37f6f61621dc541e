/**
 * Proves with a member's HTTP API that a browser client's slow operations do not hold up its other
 * ones.
 */
import { defineMachine, table } from 'seedraft';
import { connect } from 'seedraft/browser';
import { expect, onTestFinished, test, vi } from 'vitest';
import { z } from 'zod';
import {
  inputKey,
  readLive,
  subscribeLive,
} from '../../../packages/machine/src/browser/live-store.ts';
import { answerOf, ENTRY_FULL } from '../../../packages/machine/src/tables/evaluation/answers.ts';
import { failed } from '../../../packages/machine/src/tables/evaluation/executor.ts';
import { MachineServer } from '../../api/machine-server.ts';
import { Network } from './network.ts';

/**
 * Connects a browser client to a member. The operations `report` and `statistic` advance the
 * member's clock, so that they exceed the time limit for handlers. `block` does so without using
 * the CPU, and so does `save` in its first `host.pauses` runs.
 */
function openPage(host = { pauses: 0 }) {
  let [spent, paused] = [0, 0];
  const block = ({ notes }) => {
    paused += 250;
    return notes.size;
  };
  const save = ({ notes }) => {
    if (host.pauses > 0) {
      host.pauses -= 1;
      paused += 250;
    }
    return notes.set(notes.size, true).size;
  };
  const slow = ({ notes }) => {
    spent += 250;
    return notes.size;
  };
  const server = new MachineServer(
    defineMachine({
      state: () => ({ notes: table() }),
      caller: { schema: z.object({ id: z.string() }), fromToken: (id) => ({ id }) },
      commands: { report: slow, block, save },
      queries: { statistic: slow, mine: ({ notes }, _, { caller }) => caller && notes.size },
    }),
  );
  Object.assign(server.cluster.member(1).supervisor, {
    timeout: 250,
    now: () => performance.now() + spent + paused,
    cpuTime: () => spent,
  });
  const client = connect({ urls: [''], token: 'ada' });
  onTestFinished(() => {
    client.close();
    vi.unstubAllGlobals();
  });
  return { server, client, network: new Network(server) };
}

test('saves take under a second, although another command and a live query exceed their time limit', async () => {
  const { client, network } = openPage();
  const { statistic, mine } = client.live;
  const { key } = inputKey(undefined);
  for (const query of [statistic, mine]) subscribeLive(query, key, () => {});
  const [codes, saved] = [new Set(), []];
  for (let round = 1; round <= 10; round += 1) {
    client.commands.report().catch(({ code }) => codes.add(code));
    void client.commands.save().then((size) => saved.push(size));
    await network.run(1000);
    expect([saved.at(-1), readLive(mine, key).data]).toEqual([round, round]);
  }
  expect([...codes]).toEqual(['LIMIT_EXCEEDED', 'TRY_AGAIN']);
  expect(readLive(statistic, key).error.code).toBe('LIMIT_EXCEEDED');
});

test('commands stay in order while the leader answers that it is busy', async () => {
  const { server, client, network } = openPage();
  const busy = answerOf(failed(ENTRY_FULL)).slice(0, 2);
  server.replies = Array(7).fill({ type: 'Ok', index: 1, value: busy });
  const saves = Promise.all([client.commands.save(), client.commands.save()]);
  await network.run(6000, 20);
  expect([await saves, server.replies]).toEqual([[1, 2], []]);
});

test('all queued saves are stored, although the host pauses during the first one', async () => {
  const host = { pauses: 4 };
  const { client, network } = openPage(host);
  const saves = Promise.all([1, 2, 3].map(() => client.commands.save().catch(({ code }) => code)));
  await network.run(8000, 20);
  expect([await saves, host.pauses]).toEqual([[1, 2, 3], 0]);
});

test('a command whose handler blocks gives way to another operation within a second', async () => {
  const { client, network } = openPage();
  const seen = [];
  client.commands.block().catch(({ code }) => seen.push(code));
  void client.commands.save().then(() => seen.push('saved'));
  await network.run(1000);
  expect(seen).toEqual(['TRY_AGAIN', 'saved']);
});

test('a live query that is throttled for being slow delays neither other live queries nor a command', async () => {
  const { client, network } = openPage();
  const seen = [];
  client.queries.statistic().catch(({ code }) => seen.push(code));
  await network.run(100);
  client.live.statistic();
  void client.live
    .mine()
    .next()
    .then(() => seen.push('result'));
  void client.commands.save().then(() => seen.push('saved'));
  await network.run(200);
  expect(seen.sort()).toEqual(['LIMIT_EXCEEDED', 'result', 'saved']);
});
