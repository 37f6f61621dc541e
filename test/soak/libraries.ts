/**
 * `npm run soak -- libraries [NAME]`: tests libraries that are not development dependencies. Each
 * is installed into a separate project, whose service and client run twice on simulated machines
 * and must behave the same both times. Prints a table of the results. Needs an npm registry.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { loadConfig, simulate } from 'seedraft';
import { ROOT } from '../mutants/root.ts';
import { PROJECTS, type Project } from './libraries/projects.ts';

const CALM = { name: 'calm', workload: { for: '5s', clients: 2, rate: 10 } } as const;
const SWARM = { name: 'faults', swarm: 'all', workload: CALM.workload } as const;
const SWARM_SEEDS = [1, 2, 3];
const MIN_ACKNOWLEDGED = 10;

/** Returns the reason why the library does not work, or null if it works. */
async function problemOf(
  { packages, server, client, instances = 1, usesUdp }: Project,
  folder: string,
): Promise<string | null> {
  const write = (name: string, text: string): void => writeFileSync(path.join(folder, name), text);
  write('package.json', '{ "type": "module", "private": true }');
  const install = ['install', '--no-audit', '--no-fund', '--loglevel=error', ...packages];
  execFileSync('npm', install, { cwd: folder, stdio: ['ignore', 'ignore', 'inherit'] });
  symlinkSync(ROOT, path.join(folder, 'node_modules/seedraft'));

  const [setup, answer] = client;
  write(
    'client.js',
    `import { operation } from 'seedraft/programs';\n${setup}\nexport default async () => { await operation('greet', async () => ${answer}); };`,
  );
  if (server !== null) write('server.js', server);
  const service =
    server === null
      ? 'cluster({ api: { redis: 6379 } })'
      : `program('./server.js', { instances: ${instances} })`;
  write(
    'seedraft.config.js',
    `import { cluster, defineConfig, program } from 'seedraft/programs';
    export default defineConfig({
      programs: { server: ${service} },
      client: './client.js',
      always: { 'is greeted': ({ operations }) => operations.every(({ outcome, output, error, began }) =>
        began < 3000 || outcome === 'open' || output === 'hello' || String(error ?? output)) },
    });`,
  );

  const config = await loadConfig(path.join(folder, 'seedraft.config.js'));
  const [first, second] = [simulate(config, CALM, 1), simulate(config, CALM, 1)];
  if (first.verdict !== 'pass') return first.sentence ?? first.reason;
  if (first.hash !== second.hash) return 'the same seed does not give the same run';
  for (const seed of usesUdp ? SWARM_SEEDS : []) {
    const { hash } = simulate(config, SWARM, seed);
    if (simulate(config, SWARM, seed).hash !== hash)
      return `seed ${seed} does not give the same run under faults`;
  }
  const { acknowledged } = first.operations;
  return acknowledged >= MIN_ACKNOWLEDGED ? null : `only ${acknowledged} requests were answered`;
}

const [only] = process.argv.slice(2);
const rows: string[] = [];
let hasFailed = false;
for (const project of PROJECTS) {
  if (only !== undefined && project.name !== only) continue;
  const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-library-'));
  const problem = await problemOf(project, folder).catch((error: Error) => error.message);
  rmSync(folder, { recursive: true });
  hasFailed ||= problem !== null;
  const versions = project.packages.map((name) => `\`${name}\``).join(', ');
  rows.push(`| ${project.name} | ${versions} | ${problem === null ? 'yes' : `no: ${problem}`} |`);
  console.error(rows.at(-1));
}
console.log(['| library | versions | works |', '| --- | --- | --- |', ...rows].join('\n'));
process.exitCode = hasFailed ? 1 : 0;
