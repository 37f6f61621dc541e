/** Runs small projects in the simulator and on real Node. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { drive, ProgramWorld, Project, ProjectCode } from '../../packages/programs/src/index.ts';
import { defineScenario, scenarioToPlan } from '../../sim/src/index.ts';

/** Contents by path. `{ link }` makes a symbolic link. The first file is the entry. */
export type Files = Record<string, string | Uint8Array | { link: string }>;

const scenario = defineScenario({ name: 'project', workload: { kind: 'none', for: '1s' } });

export function writeProject(files: Files): string {
  const root = realpathSync(mkdtempSync(path.join(tmpdir(), 'seedraft-project-')));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const [name, content] of Object.entries(files)) {
    const file = path.join(root, name);
    mkdirSync(path.dirname(file), { recursive: true });
    if (typeof content === 'object' && 'link' in content) symlinkSync(content.link, file);
    else writeFileSync(file, content);
  }
  return root;
}

/** Runs the entry on each machine until all have exited. `root` is a folder within the files. */
export async function inSimulator(
  files: Files,
  { env = {}, args = [] as string[], machines = 1, seed = '1', root = '.', packages = {} } = {},
) {
  const project = new ProjectCode(
    new Project({ root: path.join(writeProject(files), root) }),
    {},
    { configFolder: '/project', ...packages },
  );
  const file = path.posix.join('/project', path.posix.relative(root, Object.keys(files)[0]!));
  const codes: number[] = [];
  const hosts = Array.from({ length: machines }, (_, at) => ({
    name: `m${at + 1}`,
    program: { project, file, cwd: '/project', args },
    env,
    ends: true,
    ended: (code: number) => void codes.push(code),
    extras: () => ({}),
  }));

  const plan = { ...scenarioToPlan(scenario, seed), turn: 0, bytes: false };
  const world = new ProgramWorld({ plan, hosts, keepChoices: false });
  for (const host of world.members) host.isSupervised = false;
  world.start([]);
  world.timeLimit = Infinity;
  const wait = { until: 600e6, isMet: () => codes.length === machines };
  await drive(world, () => world.advance(wait));
  const lines = world.printed.flatMap(({ line }) => line.split('\n'));
  return { lines, code: codes[0], world };
}

/** Paths are shown as on a simulated machine. */
export function onNode(files: Files, { env = {}, args = [] as string[] } = {}) {
  const root = writeProject(files);
  const entry = path.join(root, Object.keys(files)[0]!);
  const { stdout, stderr, status } = spawnSync(
    process.execPath,
    ['--no-warnings', entry, ...args],
    {
      cwd: root,
      env: { TZ: 'UTC', LANG: 'C', ...env },
      encoding: 'utf8',
    },
  );
  const text = (stdout + stderr).replaceAll(root, '/project');
  return { lines: text.split('\n').slice(0, -1), code: status };
}

/** Expects the same output and exit code as on real Node. A text is the file `main.mjs`. */
export async function expectLikeNode(given: Files | string, options = {}): Promise<void> {
  const files = typeof given === 'string' ? { 'main.mjs': given } : given;
  const { lines, code } = await inSimulator(files, options);
  expect({ lines, code }).toEqual(onNode(files, options));
}
