/**
 * Proves that the order of runs changes no result of a campaign, and that its time limit does not
 * wait for runs.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { type CampaignOptions, runCampaign } from 'seedraft';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { FailureSaver } from '../../packages/testbed/src/campaign/failure-detail.ts';
import { Threads } from '../../packages/testbed/src/campaign/threads.ts';
import { Unreached } from '../../packages/testbed/src/campaign/unreached.ts';
import { NO_CONFIG } from '../../packages/testbed/src/config/load.ts';

afterEach(() => void vi.restoreAllMocks());

/** Its seeds differ in the number of members, and so in cost. */
const TEXT =
  'name: tiny\nworkload: { for: 400ms }\nswarm: [cluster]\nliveness: false\nbytes: false\n';
const scenario = (more = '') => ({ file: `tiny${more.length}.yaml`, text: TEXT + more });

const campaign = (options: Partial<CampaignOptions>) =>
  runCampaign({
    scenarios: [scenario()],
    root: '',
    seeds: { first: 1, last: 1000 },
    forMilliseconds: Infinity,
    unitMilliseconds: Infinity,
    workers: 1,
    signal: new AbortController().signal,
    onProgress: () => {},
    onLong: () => {},
    ...options,
  });

test('seeds are counted in order and give the same tally, in whatever order they run', async () => {
  const seeds = { first: 1, last: 10 };
  const counted: number[] = [];
  const sorted = await campaign({ seeds, workers: 2, onSeed: (seed) => counted.push(seed) });
  const plain = await campaign({ seeds, guide: { seedOf: String } });
  expect(counted).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
  expect(sorted.tally.record()).toEqual(plain.tally.record());
  expect(sorted.tally).toMatchObject({ passed: 10, twice: 1 });
});

test('a short run fails first, yet the lowest failing seed is reported first', async () => {
  const told: string[] = [];
  const { tally, beyond } = await campaign({
    scenarios: [scenario('expect: violation S1\n')],
    maxFailures: 1,
    onFirstFailure: ({ seed }) => told.push(seed),
  });
  expect(told).toEqual([expect.not.stringMatching(/^1$/)]);
  expect(tally.failures[0].seed).toBe('1');
  expect([...tally.failures, ...beyond].map(({ seed }) => seed)).toContain(told[0]);
});

test('a run that is under way at the time limit is abandoned, and does not count', async () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-campaign-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const module = path.join(folder, 'config.mjs');
  // The fourth run never ends. It is that of seed 3, since seed 1 runs twice.
  writeFileSync(
    module,
    `let runs = 0;
    export default {
      machine: () => ({ apply: () => 0, query: () => 0, snapshot: () => [].values(), restore() {} }),
      workload(client) {
        if (client === 0 && ++runs === 4) for (;;);
        return { next: () => ({ f: 'get', query: 0 }) };
      },
      model: { name: 'any', initial: () => 0, step: (state) => ({ state }) },
    };`,
  );

  const seedOf = (unit: number): string => {
    if (unit === 3) vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 1e9);
    return String(unit);
  };
  const config = { file: 'config.mjs', module };
  const { seeds, beyond } = await campaign({ config, forMilliseconds: 1e9, guide: { seedOf } });
  expect([seeds, beyond]).toEqual([{ first: 1, last: 2 }, []]);
});

test('after the time limit only the first failure of a kind is saved, and after Ctrl-C none', async () => {
  const out = mkdtempSync(path.join(tmpdir(), 'seedraft-campaign-'));
  onTestFinished(() => rmSync(out, { recursive: true }));
  const failing = scenario('expect: violation S1\n');
  const { tally } = await campaign({ scenarios: [failing], seeds: { first: 1, last: 3 } });
  const saved = async (hasTime, signal?) => {
    const saver = new FailureSaver(() => failing, out, NO_CONFIG, new Threads(false));
    const detailed = await saver.detail(tally.failures, () => hasTime, signal);
    return detailed.map(({ folder }) => folder !== null);
  };
  expect(await saved(true)).toEqual([true, true, true]);
  expect(await saved(false)).toEqual([true, false, false]);
  expect(await saved(true, AbortSignal.abort())).toEqual([false, false, false]);
});

test('a swarm is noted only if its runs have disturbed nothing but single messages', () => {
  const unreached = new Unreached(['struck.yaml', 'idle.yaml', null]);
  for (const [unit, faults] of [{ pause: 1 }, {}, {}, {}].entries())
    unreached.take({ unit, faults: { drop: 1 }, tried: { faults } });
  expect(unreached.notes).toEqual([expect.stringContaining('idle.yaml')]);
});

test('a failure in the second run of a seed is told, counted, and ends the campaign', async () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-campaign-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const module = path.join(folder, 'config.mjs');
  // Every run passes, but each has other states than the one before.
  writeFileSync(
    module,
    `let runs = 0;
    export default {
      machine() {
        let last = 0;
        return { apply: (run) => void (last = run), query: () => 0, snapshot: () => [last].values(), restore: ([one]) => void (last = one) };
      },
      workload(client) {
        if (client === 0) runs += 1;
        return { next: () => ({ f: 'put', command: runs }) };
      },
      model: { name: 'any', initial: () => 0, step: (state) => state, key: String, isReadOnly: () => false },
    };`,
  );

  const onFirstFailure = vi.fn();
  const { tally, seeds } = await campaign({
    config: { file: 'config.mjs', module },
    guide: { seedOf: String },
    seeds: { first: 1, last: 6 },
    maxFailures: 1,
    onFirstFailure,
  });
  const failure = { seed: '1', verdict: 'nondeterminism', twice: true };
  expect(onFirstFailure.mock.calls).toMatchObject([[failure, {}]]);
  expect(tally.failures).toMatchObject([failure]);
  expect(seeds.last).toBeLessThan(6);
});
