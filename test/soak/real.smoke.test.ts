/** Proves that the campaigns on real members still start, do their work and pass. */
import { expect, test } from 'vitest';
import { findChromium } from '../tools/chromium.ts';
import { temporaryFolder } from '../tools/members.ts';
import { smoke } from '../tools/smoke.ts';

function expectKillsAndWrites({ runs }) {
  const [kills, everything] = Object.values(runs);
  expect(kills.kills).toBeGreaterThan(0);
  expect(kills.ok + everything.ok).toBeGreaterThan(0);
}

test('chaos', async () => {
  expectKillsAndWrites((await smoke('chaos', '--json', '--out', temporaryFolder())).json());
});

test('chaos-disk', async () => {
  // With one member, the first two seeds kill nothing in so short a run.
  const flags = ['--first', '3', '--json', '--out', temporaryFolder()];
  expectKillsAndWrites((await smoke('chaos-disk', ...flags)).json());
});

test('backlog', async () => {
  const { killed, rowRate, batchRate } = (await smoke('backlog', '--json')).json();
  expect(killed.hasStruck).toBe(true);
  expect(Math.min(rowRate, batchRate)).toBeGreaterThan(0);
});

test('hard-stops', async () => {
  const { stops, invoices, liveResults } = (await smoke('hard-stops', '--json')).json();
  expect(stops).toBeGreaterThanOrEqual(20);
  expect(Math.min(invoices, liveResults)).toBeGreaterThan(1);
});

test('bad-rows', async () => {
  expect((await smoke('bad-rows', '--json')).json().heap.ends).toBe(1);
});

test('webhooks', async () => {
  const { hungRequests, term } = (await smoke('webhooks', '--json')).json();
  expect(Math.min(hungRequests, term)).toBeGreaterThan(1);
});

test('stores', async () => {
  expect((await smoke('stores')).stdout).toMatch(/Tests +2 passed \(2\)/);
});

test('frames', async () => {
  const { verdicts } = (await smoke('frames', '--json')).json();
  expect(Object.keys(verdicts)).toEqual(
    expect.arrayContaining(['client goodbye BAD_FRAME', 'proven peer closed']),
  );
});

test('snapshot-gap', async () => {
  const { stateBytes, sending } = (await smoke('snapshot-gap', '--json')).json();
  expect(stateBytes).toBeGreaterThan(2e6);
  expect(sending.gaps).toBeGreaterThan(0);
});

test.skipIf(findChromium() === null)('typing', async () => {
  expect((await smoke('typing', '--json')).json().inOrder).toBe(1);
});

test('join', async () => {
  expect(Object.keys((await smoke('join', '--json')).json().starts)).toHaveLength(4);
});

test('rollouts', async () => {
  expect((await smoke('rollouts', '--json')).json()).toMatchObject({ replaced: 1, failed: 0 });
});

test('large-tables', async () => {
  expect((await smoke('large-tables')).stdout).toMatch(/^upgrade and migrate: .*^restore: /ms);
});

test('endurance', async () => {
  expect((await smoke('endurance', '--json')).json().writes).toBeGreaterThan(0);
});
