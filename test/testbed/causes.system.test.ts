/**
 * Proves that a failure's cause is printed once, within the first five lines, that a pass prints
 * little, and that output fits the terminal. Shrinking returns a result on time whatever the user's
 * code does, and the regression test that it writes compiles.
 */

import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { afterAll, describe, expect, test } from 'vitest';
import { explain, explanationText } from '../../packages/testbed/src/reporters/explanation.ts';
import { defineScenario, scenarioToPlan } from '../../sim/src/index.ts';
import { ROOT } from '../mutants/root.ts';
import { runProgram, runSeedraft } from '../tools/command.ts';
import { runInProcess } from '../tools/in-process.ts';
import { importWithBug } from '../tools/planted.ts';
import { withSomeSeed } from '../tools/seeds.ts';
import { unguarded } from '../tools/unguarded.ts';
import { shareSimulatorThread } from '../tools/warm-thread.ts';

shareSimulatorThread();

const place = mkdtempSync(path.join(tmpdir(), 'seedraft-causes-'));
afterAll(() => rmSync(place, { recursive: true }));

const firstLines = (text: string): string =>
  text.split('\n').slice(0, 5).join(' ').replaceAll(/ +/g, ' ');

const SEEDS = { 'STATE-CUT': 1, 'FOLLOWER-READ': 2, 'HASTY-FAILURE': 2 };

test.each([
  [
    'STATE-CUT',
    {
      cluster: { voters: 3, snapshot: { everyEntries: 20 }, raft: { snapshotChunkBytes: 64 } },
      workload: { for: '1500ms', clients: 3, rate: 100, keys: 30 },
      faults: [{ at: '1200ms', crash: 'follower', restart: '100ms' }],
    },
    /differ after (n\d) restored a snapshot .* k\d+\.status is "found" on n\d and "missing" on \1;.* \1 crashes/,
  ],
  [
    'FOLLOWER-READ',
    {
      cluster: { voters: 3 },
      workload: { for: '1500ms', clients: 6, callers: 1, rate: 150, sticky: '60%' },
    },
    /served a \w+ read when it had applied only up to index \d+, below the read index (\d+) The read is get\(\{"key":"k\d+"\}\).* took effect at index \1/,
  ],
  [
    'HASTY-FAILURE',
    {
      cluster: { voters: 3 },
      workload: { for: '1500ms', clients: 3, rate: 60, keys: 1, timeout: '40ms', retries: 0 },
      faults: [{ at: '700ms', pause: 'leader', for: '100ms' }],
    },
    /returned ("<\d+>\.+"); the model expects .*"value":\1\}\) of c\d took effect at index \d+, and its client was told that it had failed/,
  ],
])('explain names the planted bug %s in five lines', async (id, scenario, cause) => {
  const { record } = await importWithBug(id);
  const defined = defineScenario({ name: id, liveness: false, ...scenario });
  const text = withSomeSeed(id, SEEDS[id], (seed) => {
    const { recording, result } = record(scenarioToPlan(defined, seed));
    if (result.verdict === 'pass') return null;
    return stripVTControlCharacters(explanationText(explain(recording, false)));
  });
  expect(firstLines(text)).toMatch(cause);
  expect(text).toMatch(/^History of "?k\d+"?:$/m);
});

/** A counter whose snapshot leaves out its total, or keeps it, as `SAVED` says. */
const CONFIG = `
import { defineConfig } from 'seedraft';
import { defineModel } from 'seedraft/check';

class Counter {
  total = 0;
  apply(by: unknown) { BEFORE; return (this.total += by as number); }
  query() { return this.total; }
  snapshot() { return [SAVED].values(); }
  restore([total]: Iterable<unknown>) { this.total = total as number; }
}

export default defineConfig({
  machine: () => new Counter(),
  workload: () => ({ next: () => ({ f: 'add', command: 1 }) }),
  model: defineModel({
    name: 'counter',
    initial: 0,
    operations: { add: { apply: (total: number) => ({ state: total + 1, output: total + 1 }) } },
  }),
  scenarios: ['restart.yaml'],
});
`;

const RESTART = `
name: restart
cluster: { voters: 3, snapshot: { everyEntries: 10 }, raft: { electionTimeout: [100, 140], heartbeatInterval: 20 } }
workload: { for: 1500ms, clients: 2, rate: 60, mix: { get: 1, put: 3 } }
faults: [{ at: 800ms, crash: follower, restart: 100ms }]
liveness: false
`;

function project(name: string, { saved = '0', before = '' } = {}) {
  const cwd = path.join(place, name);
  mkdirSync(cwd);
  writeFileSync(
    path.join(cwd, 'seedraft.config.ts'),
    CONFIG.replace('SAVED', saved).replace('BEFORE', before),
  );
  writeFileSync(path.join(cwd, 'restart.yaml'), RESTART);
  return { cwd, env: { COLUMNS: undefined } };
}

const FUZZ = ['fuzz', '--seeds', '3', '--workers', '1'];
const RUN = ['run', 'restart.yaml', '--seed', '1'];
const FOLDER = 'runs/restart-seed-1';

test('a pass is brief', async () => {
  const how = project('sound', { saved: 'this.total' });
  const fuzzed = await runInProcess(how, ...FUZZ);
  expect(fuzzed.stderr).toMatch(/^testing /);
  expect(fuzzed.stdout).toMatch(
    /^Tried: +3 clusters, .* of leader\nnote: no snapshot had a second chunk.*\nPASS no rule was violated; 3 runs, --seeds 1..3\n$/,
  );
  expect((await runInProcess(how, ...RUN)).stdout).toMatch(
    /^PASS restart, seed 1, .*\n.*operations\n$/,
  );
});

describe('a mistake', () => {
  const how = project('lossy');

  test('is told first, and once for all the runs that it breaks', async () => {
    const { code, stdout } = await runInProcess(how, ...FUZZ);
    expect(code).toBe(10);
    expect(stdout).toMatch(
      /^FAIL apply\(1\) returned \d+ on n\d, but \d+ on n\d after it restored a snapshot\n/,
    );
    expect(firstLines(stdout)).toMatch(
      /this\.total is \d+ on .* Likely cause: snapshot\(\) and restore\(\) .* seed 1, and 2 more runs Replay it:/,
    );
    expect(stdout.match(/Likely cause/g)).toHaveLength(1);
    expect(stdout).not.toMatch(/campaign hash|Events before it/);
  });

  test.each([
    [RUN],
    [['explain', 'restart.yaml', '--seed', '1', '--verbose']],
    [['fuzz', '--help']],
    [['help', 'faults']],
  ])('fits a terminal of 60 columns: %s', async (words) => {
    const { stdout } = await runInProcess({ ...how, env: { COLUMNS: '60' } }, ...words);
    expect(stdout.split('\n').length).toBeGreaterThan(8);
    // The path of this program is one word, of any length.
    expect(stdout.split('\n').filter((line) => line.length > 60 && !line.includes(ROOT))).toEqual(
      [],
    );
  });

  test('in the definition names its line, within 60 columns', async () => {
    const text = "import { defineMachine } from 'seedraft';\nexport default defineMachine({});";
    writeFileSync(path.join(how.cwd, 'empty.ts'), text);
    const { stderr } = await runInProcess(
      { ...how, env: { COLUMNS: '60' } },
      ...RUN,
      '--config',
      'empty.ts',
    );
    expect(stderr).toMatch(/^error: (.{0,60}\n){2,}$/);
    expect(stderr).toContain('(empty.ts:2:');
  });

  test('becomes a test that compiles, without settings of the key-value store', async () => {
    await runInProcess(
      how,
      'shrink',
      'restart.yaml',
      '--seed',
      '1',
      '--runs',
      '1',
      '--out',
      'typed',
    );
    const file = 'restart-S18.test.ts';
    const text = readFileSync(
      path.join(how.cwd, `typed/restart-seed-1/shrunk/${file}.txt`),
      'utf8',
    );
    writeFileSync(path.join(how.cwd, file), text);
    expect(text).toContain('electionTimeout');
    expect(text).not.toContain('mix');

    symlinkSync(path.join(ROOT, 'node_modules'), path.join(how.cwd, 'node_modules'));
    writeFileSync(path.join(how.cwd, 'package.json'), '{ "type": "module" }');
    const flags =
      '--noEmit --strict --skipLibCheck --allowImportingTsExtensions --module nodenext'.split(' ');
    const checked = await runProgram(
      process.execPath,
      ['node_modules/@typescript/native/bin/tsc', ...flags, file],
      how,
    );
    expect([checked.stdout, checked.code]).toEqual(['', 0]);
  });
});

/**
 * Misbehaves in the thread that shrinks, from its 150th command on: in one of its first candidates.
 */
const inCandidate = (what: string): string =>
  `const all = globalThis as any; if (!process.getBuiltinModule('node:worker_threads').isMainThread && (all.commands = (all.commands ?? 0) + 1) > 150) ${what}`;

test.each([
  ['never returns', 'for (;;);', '3s'],
  ['allocates without end', 'for (const kept = []; ; ) kept.push(new Array(1e5).fill(0.5));', '1h'],
])('shrinking ends with a saved result if a candidate %s', async (name, what, time) => {
  const how = project(name, { before: inCandidate(what) });
  const { code, stdout } = await runSeedraft(
    how,
    'shrink',
    'restart.yaml',
    '--seed',
    '1',
    '--for',
    time,
    '--json',
  );
  expect(code).toBe(10);
  expect(JSON.parse(stdout)).toMatchObject({
    rule: 'S18',
    finished: false,
    folder: `${FOLDER}/shrunk`,
  });
  expect(existsSync(path.join(how.cwd, FOLDER, 'shrunk/run.json'))).toBe(true);
});

test('shrinking ends with a saved result at Ctrl-C in a candidate that never returns', async () => {
  const how = project('interrupted', {
    before: inCandidate(`for (${unguarded("process.kill(process.pid, 'SIGINT')")}; ; );`),
  });
  const { code, stdout } = await runSeedraft(
    how,
    'shrink',
    'restart.yaml',
    '--seed',
    '1',
    '--for',
    '1h',
  );
  expect([code, stdout]).toEqual([
    130,
    expect.stringContaining('interrupted: a smaller run may exist'),
  ]);
  expect((await runInProcess(how, 'replay', `${FOLDER}/shrunk`)).stdout).toContain(
    'replayed: hash',
  );
});
