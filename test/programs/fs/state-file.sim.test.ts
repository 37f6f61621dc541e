/**
 * Proves: the default swarm breaks a state file that is rewritten in place, even if every write is
 * synced, and does not break one that is replaced by a rename.
 */
import path from 'node:path';
import { loadConfig } from 'seedraft';
import { expect, test } from 'vitest';
import { relevantPast } from '../../../sim/src/index.ts';
import { simulate } from '../../tools/struck.ts';
import { recorderOf } from '../recorded.ts';

const SEEDS = Array.from({ length: 30 }, (_, at) => at + 1);
const configOf = (way: string) =>
  loadConfig(path.join(import.meta.dirname, `state/${way}.config.ts`));

test.each(['sync', 'async'])('rewriting in place is found: %s', async (way) => {
  const config = await configOf(way);
  expect(SEEDS.some((seed) => simulate(config, 'swarm', seed).rule === 'the state is intact')).toBe(
    true,
  );
});

test('a synchronous call is interrupted after the given number of changes', async () => {
  const config = await configOf('sync');
  const verdictAfter = (changes: number) => {
    const faults = [
      { at: '500ms', 'crash-in-write': 'app-1', changes, disk: 'kept', restart: '1ms' },
    ];
    return simulate(config, { name: 'one', workload: { for: '1s' }, faults }, 1).verdict;
  };
  // Truncate, write, sync, and truncate again.
  expect([1, 2, 3, 4].map(verdictAfter)).toEqual(['violation', 'pass', 'pass', 'violation']);
});

test('the explanation shows the change after which the program crashed', async () => {
  const { play } = await recorderOf('fs/state/sync.config.ts');
  const faults = [{ at: '500ms', 'crash-in-write': 'app-1', disk: 'kept', restart: '1ms' }];
  const { steps } = relevantPast(play({ workload: { for: '1s' }, faults }).recording);
  const story = steps.map(({ why }) => why).join('\n');
  expect(story).toContain('app-1 truncates /data/state.json');
  expect(story).toContain('app-1 crashes while it changes its files');
});

test('write, sync, rename and a sync of the folder pass', async () => {
  const config = await configOf('rename');
  expect(new Set(SEEDS.map((seed) => simulate(config, 'swarm', seed).verdict))).toEqual(
    new Set(['pass']),
  );
});
