/** What a user does on a laptop. Each step begins in a project where `init` has run. */
import assert from 'node:assert/strict';
import { cpSync, existsSync, readdirSync } from 'node:fs';
import { connect } from 'seedraft/browser';
import type { ClusterFile } from '../../../packages/server/src/local-cluster/cluster-file.ts';
import { statusAt } from '../../tools/members/process.ts';
import { until } from '../../tools/until.ts';
import type { Started } from './platform.ts';
import type { Project } from './project.ts';

/** `recorded` is the same project on the host, which stands for CI. */
export type TourStep = (project: Project, recorded: Project) => Promise<void>;

export const BROKEN_RULE = 10;
const CLUSTER_FILE = '.seedraft/cluster.json';
export const AGREES = /replayed: hash \w+ agrees/;
const WORDS = ['a b', '{"a": "b & c"}', 'C:\\my dir\\', '100%', '%PATH%', '$x', "it's", '', '1,2'];

interface Seats {
  readonly commands: { book(input: object): Promise<boolean> };
  readonly queries: { free(): Promise<number> };
}

/** Starts `cluster up` or `dev`, and returns a client once it serves. */
export async function serving(project: Project, ...words: string[]) {
  const started = project.start(...words);
  await printed(started, /Ctrl-C/);
  const { members } = JSON.parse(project.read(CLUSTER_FILE)) as ClusterFile;
  const urls = members.map(({ apis }) => `http://${apis!.http}`);
  return { started, members, client: connect({ urls, timeout: 120_000 }) as unknown as Seats };
}

export const printed = (started: Started, pattern: RegExp): Promise<unknown> =>
  until(
    String(pattern),
    () => pattern.test(started.output),
    () => started.output,
  );

async function pressCtrlC(project: Project, started: Started): Promise<void> {
  started.interrupt();
  const code = await started.exited;
  // Where this program itself runs on Windows, it can only kill.
  if (process.platform === 'win32') return;
  assert.equal(code, 0, started.output);
  assert(!existsSync(project.path(CLUSTER_FILE)));
}

const replay: TourStep = async (project, recorded) => {
  await recorded.run(BROKEN_RULE, 'run', 'scenarios/leader-crashes.yaml', '--seed', '1');
  const [name] = readdirSync(recorded.path('runs'));
  cpSync(recorded.path(`runs/${name}`), project.path('from ci'), { recursive: true });
  project.toCrlf('from ci');
  assert.match(await project.run(BROKEN_RULE, 'replay', 'from ci'), AGREES);
};

const fuzz: TourStep = async (project) => {
  const flags = ['--seeds', '1', '--workers', '1', '--out', 'my runs'];
  const found = await project.run(BROKEN_RULE, 'fuzz', 'scenarios', ...flags);
  assert.match(found, /replay (['"])my runs\/leader-crashes-seed-1\1/);
  const folder = 'my runs/leader-crashes-seed-1';
  await project.run(BROKEN_RULE, 'shrink', folder);
  project.toCrlf(`${folder}/shrunk`);
  const saved = ['--config', `${folder}/shrunk/config.mjs`];
  assert.match(await project.run(BROKEN_RULE, 'replay', `${folder}/shrunk`, ...saved), AGREES);
};

/** The platform's own shell must hand each quoted word to a program unchanged. */
const shell: TourStep = async (project) => {
  project.write('echo.js', 'console.log(JSON.stringify(process.argv.slice(2)));');
  project.write(
    'quote.js',
    `import { execSync } from 'node:child_process';
    import { shellWord } from './node_modules/seedraft/packages/support/dist/shell.js';
    delete process.env.PSModulePath;
    delete process.env.MSYSTEM;
    const words = [process.execPath, 'echo.js', ...${JSON.stringify(WORDS)}];
    execSync(words.map(shellWord).join(' '), { stdio: 'inherit' });`,
  );
  assert.deepEqual(JSON.parse(await project.node(0, 'quote.js')), WORDS);
};

const cluster: TourStep = async (project) => {
  const up = ['cluster', 'up', '--machine', 'machine.ts', '--api', 'http=0'];
  const { started, members, client } = await serving(project, ...up, '--data', 'my data');
  assert(await client.commands.book({ seat: 1, guest: 'Ada' }));
  const leader = await until('a leader', async () => (await statusAt(members[0]!.http))?.leader);
  const killed = members.find(({ id }) => id === leader)!;
  await project.node(0, '--eval', `process.kill(${killed.pid}, 'SIGKILL')`);
  await until('the end of the leader', async () => (await statusAt(killed.http)) === null);
  assert(await client.commands.book({ seat: 2, guest: 'Bob' }));

  const again = project.start('serve', ...killed.start!);
  await until(
    'the killed member to have both rows',
    async () => (await statusAt(killed.http))?.rows?.tables[0]?.rows === 2,
    () => again.output,
  );
  assert.match(await project.run(0, 'debug', 'persisted', killed.data), /intact/);
  await project.run(0, 'backup', 'my seats.backup', '--timeout', '2m');
  await pressCtrlC(project, started);
  await pressCtrlC(project, again);
  if (process.platform !== 'win32') assert.equal(started.output.match(/\(STOPPED\)/g)?.length, 2);

  const restored = await serving(project, ...up, '--members', '1', '--restore', 'my seats.backup');
  assert.equal(await restored.client.queries.free(), 48);
  await pressCtrlC(project, restored.started);
};

const dev: TourStep = async (project) => {
  const [file, source] = ['my app.ts', project.read('machine.ts')];
  project.write(file, source);
  const { started, client } = await serving(project, 'dev', file, '--port', '0');
  await client.commands.book({ seat: 1, guest: 'Ada' });
  project.write(file, `throw new Error('typo');\r\n${source}`);
  await printed(started, /typo \(my app\.ts:1:7\)/);
  // A new version makes `dev` copy and rename its data.
  project.write(file, source.replace('50 - ', '60 - ').replace('state:', 'version: 2, state:'));
  await until(
    'the reload',
    async () => (await client.queries.free()) === 59,
    () => started.output,
  );
  await printed(started, /broke the invariant/);
  await pressCtrlC(project, started);
};

export const TOUR: Readonly<Record<string, TourStep>> = { replay, fuzz, shell, cluster, dev };
