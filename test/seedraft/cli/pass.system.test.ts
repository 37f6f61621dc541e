/** Proves that when `seedraft fuzz` passes, it prints what it has tried and what it has not. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { runInProcess } from '../../tools/in-process.ts';
import { temporaryFolder } from '../../tools/members.ts';
import { shareSimulatorThread } from '../../tools/warm-thread.ts';

shareSimulatorThread();

/** In this config, leadership passes to the next member every second. */
const CONFIG = `function compact(log) { const inner = () => log; return inner(); }
class Log {
  size = () => ({ entries: 0 });
  #trim() {}
  grow() { if (this.size().entries > 9) compact(this.#trim()); }
}
export default { protocol: {
  name: 'turns', members: 2, messages: ['Unsent'], leads: (leads) => leads,
  member: ({ name, members }, leads = false) => ({ state: () => leads, step({ at }) {
    new Log().grow([].map((one) => one));
    leads = members[Math.floor(at / 1000) % 2] === name;
    return { deadline: at + 1000 };
  } }),
} };`;

async function fuzz(scenario, ...flags) {
  const cwd = temporaryFolder();
  writeFileSync(path.join(cwd, 'seedraft.config.js'), CONFIG);
  writeFileSync(path.join(cwd, 'own.json'), JSON.stringify({ name: 'own', ...scenario }));
  const { code, stdout } = await runInProcess({ cwd }, 'fuzz', 'own.json', '--workers=1', ...flags);
  expect(code).toBe(0);
  return flags.includes('--json') ? JSON.parse(stdout) : stdout.replace(/\s+/g, ' ');
}

const faults = [{ at: '1100ms', crash: 'n1', restart: '100ms', disk: 'torn' }];

test('a pass counts what was tried, and names the outermost uncalled functions', async () => {
  const split = {
    at: '1s',
    for: '10ms',
    partition: { shape: 'isolate', target: 'n2', direction: 'inbound' },
  };
  const scenario = {
    faults: [...faults, split],
    network: { drop: '1%' },
    workload: { for: '3500ms' },
  };
  const json = await fuzz(scenario, '--seeds=32', '--json', '--fail-on-untested');
  expect(json.tried).toEqual({
    clusters: 32,
    steps: json.events,
    faults: { crash: 32, partition: 32 },
    leaderChanges: 96,
  });
  expect(json.warnings).toEqual([
    'functions that were never called in 3 sampled seeds: compact (seedraft.config.js:1), #trim (seedraft.config.js:4)',
  ]);
});

test.each([[[]], [['--no-config']]])('a search counts all its short runs (%j)', async (flags) => {
  const { tried } = await fuzz({ search: 'steps' }, '--seeds=2', '--json', ...flags);
  expect(Math.min(tried.clusters, tried.faults.crash, tried.leaderChanges)).toBeGreaterThan(2);
});

test('--verbose names a type of message that a short campaign has not handled', async () => {
  expect(await fuzz({ swarm: 'all' }, '--seeds=1', '--verbose')).toContain('of type Unsent');
});

test('a calm tail is noted with a shorter length', async () => {
  expect(await fuzz({ faults }, '--seeds=1')).toMatch(
    /note: own.json is calm from 2s .* workload.for to 4s/,
  );
});

test.each([
  { faults, workload: { for: '20s' } },
  { faults: [{ at: '1s', pause: 'n1' }] },
  { faults: [{ at: '1s', crash: 'n1', restart: '1s..15s' }] },
])('no calm tail is noted in %j', async (scenario) => {
  expect(await fuzz(scenario, '--seeds=1')).not.toContain('calm');
});
