/** Proves that the report of a member holds the input at which its core threw, without commands. */
import { readFileSync } from 'node:fs';
import { InvariantError, Raft } from 'seedraft/core';
import { expect, onTestFinished, test, vi } from 'vitest';
import { command, NodeCluster } from '../tools/members.ts';

test('the fatal input ends the last messages, and is given in full', async () => {
  const cluster = await NodeCluster.start(1);
  onTestFinished(() => cluster.stop());
  const node = await cluster.leader();
  const { step } = Raft.prototype;
  const planted = vi.spyOn(Raft.prototype, 'step').mockImplementation(function (message) {
    if (message.type === 'Propose') throw new InvariantError('S8', 'planted');
    return step.call(this, message);
  });
  onTestFinished(() => planted.mockRestore());

  node.request(command({ op: 'put', key: 'password', value: 'secret' })).catch(() => {});
  expect((await node.stopped).code).toBe('INVARIANT_BROKEN');
  const { report } = await cluster.event('Stopped');
  const { fatalInput, lastMessages } = JSON.parse(readFileSync(report, 'utf8'));
  expect(lastMessages.at(-1)).toMatch(/ Propose .*-> threw$/);
  expect(fatalInput).toMatchObject({
    type: 'Propose',
    proposals: [{ data: expect.stringMatching(/^\d+ bytes$/) }],
  });
});
