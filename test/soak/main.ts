/**
 * `npm run soak [-- NAME | SEEDS] [flags]` runs the long tests listed below, in order, and exits
 * with the code of the first that fails. With a name it runs only that one, and passes the flags
 * (`--minutes 2`, `--json`) on to it.
 */
import { spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import path from 'node:path';
import { ROOT } from '../mutants/root.ts';

const asked = process.argv[2] ?? '10000';
const seeds = /^\d+$/.test(asked) ? asked : '10000';
const command = path.join(ROOT, 'packages/seedraft/bin/seedraft.js');
const packing = path.join(ROOT, 'test/tools/packing.mjs');
const NEWEST = ['vitest@latest', 'fast-check@latest', 'typescript@latest'];
const flips = path.join(ROOT, 'test/dist/soak/flips.js');
const damage = path.join(ROOT, 'test/dist/soak/damage.js');
const chaos = path.join(ROOT, 'test/dist/soak/chaos.js');
const cuts = path.join(ROOT, 'test/dist/soak/cuts.js');
const frames = path.join(ROOT, 'test/dist/soak/frames.js');
const snapshotGap = path.join(ROOT, 'test/dist/soak/snapshot-gap.js');
const join = path.join(ROOT, 'test/dist/soak/join.js');
const endurance = path.join(ROOT, 'test/dist/soak/endurance.js');
const protocols = path.join(ROOT, 'test/dist/soak/protocols.js');
const libraries = path.join(ROOT, 'test/dist/soak/libraries.js');
const servers = path.join(ROOT, 'test/dist/soak/servers.js');
const serverBugs = path.join(ROOT, 'test/dist/soak/server-bugs.js');
const coverage = path.join(ROOT, 'test/dist/soak/coverage.js');
const vitest = path.join(ROOT, 'node_modules/vitest/vitest.mjs');
const mutants = path.join(ROOT, 'test/dist/mutants/main.js');

const propertySeed = process.env.SEEDRAFT_PROPERTIES ?? `${randomInt(2, 2 ** 31)}`;

const exampleTest = (name: string) => {
  const config = `examples/${name}/seedraft.config.ts`;
  const args = [command, 'fuzz', '--config', config, '--seeds', '100'];
  return [name, `the example ${name}, 100 seeds`, ...args] as const;
};

const tests: readonly (readonly [name: string, title: string, ...args: string[]])[] = [
  ['swarm', `${seeds} swarm seeds`, command, 'fuzz', 'swarm', '--seeds', seeds],
  ['scenarios', 'every shipped scenario, 20 seeds each', command, 'fuzz', '--seeds', '20'],
  ...['counter', 'job-queue', 'two-phase-commit'].map(exampleTest),
  [
    'tests',
    `all tests, with more seeds and SEEDRAFT_PROPERTIES=${propertySeed}`,
    vitest,
    'run',
    '-c',
    '.config/vitest.config.ts',
  ],
  ['readme', "the README's commands in a clone", path.join(ROOT, 'test/tools/readme.mjs')],
  ['packing', 'the packed package, also with pnpm, yarn and Jest', packing],
  ['newest', 'the packed package with the newest test tools', packing, '--with', ...NEWEST],
  [
    'tables',
    'a definition with tables against its model, through a migration',
    command,
    'fuzz',
    'swarm',
    '--config',
    'test/machine/shop.ts',
    '--seeds',
    '2000',
    '--root',
    `${randomInt(2 ** 31)}`,
  ],
  [
    'applications',
    'a definition with effects, callers, keys and live queries, through a migration',
    command,
    'fuzz',
    'swarm',
    '--config',
    'test/machine/box-office.ts',
    '--seeds',
    '1000',
    '--root',
    `${randomInt(2 ** 31)}`,
  ],
  ['members', 'three whole members', command, 'fuzz', 'members', '--seeds', '2000'],
  ['coverage', 'the lines that swarm and members reach', coverage],
  ['libraries', 'services with third-party libraries', libraries],
  ['servers', 'bugs on real PostgreSQL and Redis, and their fixes, each seed twice', servers],
  ['server-bugs', 'public bug reports of libraries for these servers', serverBugs],
  ['races', 'the known races of public applications', path.join(ROOT, 'test/dist/soak/races.js')],
  ['mutants', 'every planted bug', mutants],
  ['flips', '500 changed bytes in each database of real members', flips, '--flips', '500'],
  ['damage', 'one bit on one disk, or in one record of several, 1,000 times', damage],
  ['chaos', '200 kills of real members under load, of three and of five', chaos, '--kills', '200'],
  ['chaos-disk', 'the same with the state on disk', chaos, '--kills', '200', '--state', 'disk'],
  [
    'chaos-api',
    'a minute of every fault, through every client protocol',
    command,
    'chaos',
    '--for',
    '60s',
    '--clients',
    '24',
    '--rate',
    '300',
    '--api',
    'native,raftnode,distraft,uring,raftify,redis',
  ],
  ['cuts', 'real partitions of 30 and 120 s between hosts', cuts],
  ['frames', 'a million mutated frames at a running member', frames],
  ['protocols', 'every other protocol under attack', protocols],
  ['snapshot-gap', 'heartbeats while 500 MB are snapshotted and sent', snapshotGap],
  ['join', 'new members and restarts with a large state on disk', join],
  [
    'large-tables',
    'a million rows with a small heap',
    path.join(ROOT, 'test/dist/soak/large-tables.js'),
  ],
  ['endurance', 'ten minutes of writes at full speed', endurance],
];

const env = { ...process.env, SEEDRAFT_PROPERTIES: propertySeed };
const only = tests.filter(([name]) => name === asked);
if (only.length === 0 && asked !== seeds) {
  console.error(
    `soak ${asked}: give a number of seeds, or ${tests.map(([name]) => name).join(', ')}`,
  );
  process.exit(64);
}
for (const [name, title, ...parts] of only.length > 0 ? only : tests) {
  const args = [...parts, ...(name === asked ? process.argv.slice(3) : [])];
  console.error(`\n=== ${title}: node ${args.join(' ')}`);
  const { status } = spawnSync(process.execPath, args, { stdio: 'inherit', cwd: ROOT, env });
  if (status !== 0) {
    console.error(`${title}: exit code ${status}`);
    process.exit(status ?? 70);
  }
}
