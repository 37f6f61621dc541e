/**
 * `npm run soak -- coverage` measures the combined line coverage of `seedraft fuzz swarm` and
 * `seedraft fuzz members`, and lists the code that neither reaches. It covers the packages client,
 * node, api and kv, and the browser client.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { ROOT } from '../mutants/root.ts';
import { coverageOf, type Reached, reachedIn } from './lines/reached.ts';
import { FOLDERS } from './lines/tokens.ts';

const COMMAND = 'packages/seedraft/bin/seedraft.js';
const PRELOAD = new URL('./lines/preload.js', import.meta.url).href;

const { values } = parseArgs({
  options: {
    checkout: { type: 'string', default: ROOT },
    swarm: { type: 'string', default: '60' },
    members: { type: 'string', default: '4' },
    /** Runs this scenario in place of `swarm`. */
    'swarm-scenario': { type: 'string', default: 'swarm' },
    /** Runs only these scenarios of `members`. */
    scenario: { type: 'string', multiple: true, default: [] },
    workers: { type: 'string', default: '1' },
    json: { type: 'boolean', default: false },
  },
});
const checkout = path.resolve(values.checkout);

/** Runs a campaign. Returns false if it failed; it has then printed why. */
function fuzz(name: 'swarm' | 'members', folder: string): boolean {
  const flags = ['--seeds', values[name], '--workers', values.workers, '--no-config'];
  const scenarios = name === 'members' ? [name, ...values.scenario] : [values['swarm-scenario']];
  const args = [COMMAND, 'fuzz', ...scenarios, ...flags, '--out', path.join(folder, 'runs')];
  const { status } = spawnSync(process.execPath, ['--import', PRELOAD, ...args], {
    cwd: checkout,
    env: { ...process.env, NODE_V8_COVERAGE: folder },
    stdio: ['ignore', 2, 2],
  });
  return status === 0;
}

function packageCoverage(name: string, reached: Reached) {
  const folder = path.join(checkout, 'packages', FOLDERS[name]!);
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  const files = names
    .filter((file) => file.endsWith('.ts'))
    .sort()
    .map((file) => {
      const text = readFileSync(path.join(folder, file), 'utf8');
      return { file, ...coverageOf(text, reached.get(`${FOLDERS[name]}/${file}`) ?? []) };
    });
  const lines = files.reduce((sum, file) => sum + file.lines, 0);
  const missed = files.reduce((sum, file) => sum + file.missedLines.length, 0);
  return { name, lines, reached: lines - missed, files };
}

function print(packages: readonly ReturnType<typeof packageCoverage>[]): void {
  console.log('Never reached:');
  for (const { name, files } of packages) {
    for (const { file, missedFunctions, calledFunctions } of files) {
      if (missedFunctions.length === 0) continue;
      const what = calledFunctions === 0 ? 'the whole file' : missedFunctions.join(', ');
      console.log(`  ${FOLDERS[name]}/${file}: ${what}`);
    }
  }

  console.log(`\nSeeds 1..${values.swarm} of swarm, 1..${values.members} of members:\n`);
  console.log('| package | lines | reached | share |\n| --- | --- | --- | --- |');
  for (const { name, lines, reached } of packages) {
    console.log(`| ${name} | ${lines} | ${reached} | ${((100 * reached) / lines).toFixed(1)} % |`);
  }
}

if (!existsSync(path.join(checkout, 'packages/programs/dist/loader/stack-traces.js'))) {
  console.error(`--checkout ${checkout}: give a checkout of 0.3.0 or later, after npm run build.`);
  process.exit(64);
}

const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-coverage-'));
const hasPassed = fuzz('swarm', folder) && fuzz('members', folder);
// A failed campaign has its run folders there, and says nothing about coverage.
if (!hasPassed) process.exit(1);

const reached = reachedIn(folder);
rmSync(folder, { recursive: true });
const packages = Object.keys(FOLDERS)
  // Early releases have no browser client.
  .filter((name) => existsSync(path.join(checkout, 'packages', FOLDERS[name]!)))
  .map((name) => packageCoverage(name, reached));
if (values.json) console.log(JSON.stringify({ packages }));
else print(packages);
