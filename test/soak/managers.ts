/**
 * Proves that seedraft works under each package manager. `--with` lists the managers, `--from` the
 * sources, and further arguments name steps. The git URL is that of HEAD, so commit first.
 */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { ROOT } from '../mutants/root.ts';
import { until } from '../tools/until.ts';
import { MANAGERS, type Manager, platformOf } from './platforms/managers.ts';
import { tool } from './platforms/platform.ts';
import { Project } from './platforms/project.ts';
import { replayService, SERVICE_CONFIG, writeService } from './platforms/service.ts';
import { BROKEN_RULE, printed, serving, TOUR, type TourStep } from './platforms/tour.ts';
import { Report } from './report.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    with: { type: 'string', default: Object.keys(MANAGERS).join() },
    from: { type: 'string', default: 'file,git' },
    json: { type: 'boolean', default: false },
  },
});

const fuzz: TourStep = async (project) => {
  const found = await project.run(BROKEN_RULE, 'fuzz', '--seeds', '1', '--workers', '2');
  assert.match(found, /Replay it: +(npx|pnpm exec|yarn) seedraft replay/);
};

const member: TourStep = async (project) => {
  const flags = ['--members', '1', '--machine', 'machine.ts', '--api', 'http=0'];
  const { started, client, members } = await serving(project, 'cluster', 'up', ...flags);
  assert(await client.commands.book({ seat: 1, guest: 'Ada' }));
  assert.equal(await client.queries.free(), 49);
  assert((await fetch(`http://${members[0]!.http}/metrics`)).ok);
  started.interrupt();
  await started.exited;
};

const dev: TourStep = async (project) => {
  project.write('app.ts', project.read('machine.ts'));
  const { started, client } = await serving(project, 'dev', 'app.ts', '--port', '0');
  project.write('app.ts', project.read('machine.ts').replace('50 - ', '60 - '));
  await until(
    'the reload',
    async () => (await client.queries.free()) === 60,
    () => started.output,
  );
  await printed(started, /broke the invariant/);
  started.interrupt();
  await started.exited;
};

/** This step is the last, since its remedy turns Plug'n'Play off. */
const packages: TourStep = async (project) => {
  writeService(project);
  project.write(
    'service/app.ts',
    "import ms from 'ms'; setTimeout(console.log, ms('1s'), 'done');",
  );
  const words = ['run', 'short', '--seed', '1', ...SERVICE_CONFIG];
  if (existsSync(project.path('.pnp.cjs'))) {
    const refused = project.start(...words);
    await refused.exited;
    const remedy = /Run `yarn (.+?)`, and then `yarn (.+?)`/.exec(
      refused.output.replace(/\s+/g, ' '),
    );
    assert(remedy, refused.output);
    for (const command of remedy.slice(1)) await project.node(0, ...command.split(' '));
  }
  assert.match(await project.run(BROKEN_RULE, ...words), /unfinished/);
};

const STEPS: Readonly<Record<string, TourStep>> = {
  replay: TOUR.replay!,
  fuzz,
  member,
  dev,
  service: replayService,
  packages,
};

const report = new Report('managers', values.json);
const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-managers-'));
const tarball =
  process.env.PACKED_TARBALL ??
  tool(folder, 'npm', 'pack', '--silent', '--ignore-scripts', ROOT).trim();

function sourceOf(from: string, { gitHost = '' }: Manager): string {
  if (from === 'file') return `file:${path.resolve(folder, tarball)}`;
  const clone = path.join(folder, 'seedraft.git');
  if (!existsSync(clone)) tool(folder, 'git', 'clone', '--bare', ROOT, clone);
  return `git+file://${gitHost}${pathToFileURL(clone).pathname}#${tool(clone, 'git', 'rev-parse', 'HEAD').trim()}`;
}

async function initialized(name: string, managerName: string, from: string): Promise<Project> {
  const manager = MANAGERS[managerName];
  assert(manager, `--with ${managerName}: give ${Object.keys(MANAGERS).join(', ')}`);
  const prefix = path.join(folder, 'tools', managerName);
  if (manager.from !== null)
    tool(
      folder,
      'npm',
      'install',
      '--prefer-offline',
      '--no-audit',
      '--prefix',
      prefix,
      manager.from,
    );
  const platform = platformOf(
    manager,
    path.join(prefix, 'node_modules/.bin'),
    sourceOf(from, manager),
  );
  const project = new Project(path.join(folder, name), platform);

  assert.doesNotMatch(await project.run(0, 'init'), /add zod/);
  const [, schema] = /\$schema=(.*)/.exec(project.read('scenarios/leader-crashes.yaml')) ?? [];
  assert(existsSync(project.path(`scenarios/${schema}`)));
  project.write('machine.ts', `import ms from 'ms';\nms('1s');\n${project.read('machine.ts')}`);
  return project;
}

const recorded = await initialized('ci', 'npm', 'file');
const passed: string[] = [];
const wrong: string[] = [];
for (const from of values.from.split(',')) {
  for (const manager of values.with.split(',')) {
    const name = `${manager} from ${from}`;
    try {
      report.progress(`${name}: init`);
      const project = await initialized(name, manager, from);
      for (const step of positionals.length > 0 ? positionals : Object.keys(STEPS)) {
        report.progress(`${name}: ${step}`);
        await STEPS[step]!(project, recorded);
      }
      passed.push(name);
    } catch (error) {
      report.progress((error as Error).stack!);
      wrong.push(`${name} has failed in ${folder}`);
    }
  }
}
if (wrong.length === 0) rmSync(folder, { recursive: true, force: true });
// A step that has failed may have left processes, which the exit ends.
process.exit(report.end(passed.join(', '), { passed }, wrong));
