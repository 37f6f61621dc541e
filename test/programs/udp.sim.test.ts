/**
 * Proves that a run does not wait for a TCP port of programs that use only UDP, and that its
 * recording shows whether each datagram was delivered, lost or duplicated.
 */
import { expect, test } from 'vitest';
import { recorderOf } from './recorded.ts';

const { play } = await recorderOf('gossip/seedraft.config.ts');
const workload = { for: '2s', clients: 1, rate: 1 };

test('a program that listens only on UDP counts as ready, and its datagrams are recorded', () => {
  const { result, recording } = play({ workload });
  expect([result.verdict, result.warnings]).toEqual(['pass', undefined]);
  expect(recording.messages).toHaveLength(20);
  expect(recording.messages.filter(({ from }) => from === 'peer-2')[0]).toMatchObject({
    to: 'peer-1',
    type: 'UDP',
    detail: 'value 1 of peer-2 (to 239.1.1.1:5000)',
    deliveredAt: expect.any(Number),
  });
});

test('duplicated and lost datagrams are recorded, and a restart can rebind its port', () => {
  const { result, recording } = play({
    workload,
    network: { drop: '20%', duplicate: '20%' },
    faults: [{ at: '450ms', crash: 'peer-1', for: '200ms' }],
  });
  expect(result.rule).toBe('hears ten values');
  const fates = recording.messages.map(
    ({ isCopy, lost }) => lost?.reason ?? (isCopy ? 'copy' : 'read'),
  );
  expect(new Set(fates)).toEqual(new Set(['read', 'copy', 'dropped', 'down']));
  expect(recording.header.diagnosis!.steps.map(({ why }) => why)).toContainEqual(
    expect.stringMatching(
      /^peer-2 sends UDP value \d+ of peer-2 to peer-1 \(239.1.1.1:5000\): it is lost/,
    ),
  );
  expect(JSON.stringify(recording.header.diagnosis)).not.toContain('connection');
  const last = recording.messages.findLast(({ to, lost }) => to === 'peer-1' && lost === null);
  expect(last!.sentAt).toBeGreaterThan(700_000);
});

test('clients wait for the TCP port of a program that binds UDP first', async () => {
  const late = await recorderOf('gossip/late-http.config.ts');
  const { faults } = late.play({ workload }).recording;
  expect(faults.find(({ name }) => name === 'ready').from).toBeGreaterThanOrEqual(2_000_000);
});

test('a UDP service is reported as unused only if no datagram has reached it', async () => {
  const peers = await recorderOf('gossip/no-client.config.ts');
  const warningsWith = (drop) =>
    peers.play({ workload: { for: '2s' }, network: { drop } }).result.warnings.join();
  expect(warningsWith('100%')).toContain('peer listens, but nothing connected');
  expect(warningsWith('0%')).not.toContain('nothing connected');
});
