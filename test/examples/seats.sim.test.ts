/**
 * Runs the box offices with one of them cut off. Proves: members embedded in web servers sell each
 * seat once, and stale reads are found.
 */
import path from 'node:path';
import { loadConfig, simulate } from 'seedraft';
import { afterAll, expect, test, vi } from 'vitest';
import { TempProject } from '../tools/temp-project.ts';

const folder = new TempProject('examples/seats');
afterAll(() => {
  folder.remove();
  vi.unstubAllEnvs();
});

const faults = [{ at: '2500ms', partition: { around: 'office-1' }, for: '4500ms' }];
const scenario = { name: 'apart', workload: { for: '7s', clients: 6, rate: 12 }, faults };

function configWith(reads: string) {
  vi.stubEnv('READS', reads);
  return loadConfig(path.join(folder.path, 'seedraft.config.ts'));
}

test('a seat that was sold is offered again only by stale reads', async () => {
  const stale = await configWith('stale');
  // Three of four seeds show it.
  const seed = [1, 2, 3, 4, 5, 6, 7, 8].find((one) =>
    /^seat \d+ was sold to guest-\d, and then/.test(simulate(stale, scenario, one).sentence ?? ''),
  );
  expect(seed).toBeDefined();

  const { verdict, operations } = simulate(await configWith('linearizable'), scenario, seed!);
  expect(verdict).toBe('pass');
  expect(operations.acknowledged).toBeGreaterThan(20);
});
