/**
 * Proves: the settings, commands and metrics in deploy/ agree with the program. It cannot show that
 * Docker or Kubernetes accepts the files.
 */
import { execSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Command } from 'commander';
import { expect, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { formatAddress } from '../../packages/node/src/index.ts';
import { PROBLEMS } from '../../packages/node/src/runtime/problems.ts';
import { program } from '../../packages/seedraft/src/cli/program.ts';
import { problemOf } from '../../packages/server/src/member-options.ts';
import { metricsText } from '../../packages/server/src/serve/metrics.ts';
import { nodeOptions } from '../../packages/server/src/serve/node-options.ts';
import {
  environmentName,
  mergeSettings,
  SETTINGS,
  type SettingName,
} from '../../packages/server/src/serve/settings.ts';
import { readSettingsFile } from '../../packages/server/src/serve/settings-file.ts';
import { startMember } from '../../packages/server/src/start-member.ts';
import { EXAMPLES, MANUAL, read } from '../docs/manual.ts';
import { freePorts } from '../node/free-ports.ts';
import { writeProject } from '../programs/project.ts';
import { NO_BACKUPS, NO_METRICS, NO_STATUS } from './no-metrics.ts';

const repository = fileURLToPath(new URL('../..', import.meta.url));
const text = (name: string) => readFileSync(path.join(repository, 'deploy', name), 'utf8');
const page = (name: string) => text(`../docs/operating/${name}.md`);
const flags = SETTINGS.map(({ name }) => `--${name}`);

/** Reads the settings as `serve` does, and throws for a variable or value that it would refuse. */
function settingsOf(environment: Record<string, string>) {
  return mergeSettings({ flags: {}, environment, file: null }).settings;
}

interface Compose {
  readonly services: Record<
    string,
    {
      readonly environment: Record<string, string>;
      readonly build: { readonly context: string; readonly dockerfile: string };
      readonly volumes: readonly string[];
      readonly ports: readonly string[];
    }
  >;
  readonly volumes: Record<string, object>;
}

const compose = (file: string) =>
  parse(readFileSync(path.join(repository, file), 'utf8'), { merge: true }) as Compose;

test.each([
  ['deploy/compose.yaml', 3, true],
  ['examples/compose-5/compose.yaml', 5, false],
])(
  '%s: %i members that agree on who bootstraps the cluster, each with its own identity',
  (file, count, isSecret) => {
    const { services, volumes } = compose(file);
    const all = Object.values(services).map(({ environment }) => settingsOf(environment));
    expect(all.map(({ id }) => id)).toEqual(Array.from({ length: count }, (_, at) => at + 1));
    expect(new Set(all.map(({ members }) => members.join())).size).toBe(1);
    for (const settings of all) {
      const own = settings.members.find((one) => one.startsWith(`${settings.id}=`));
      const peer = settings['peer-advertise'] || formatAddress(settings['peer-listen']);
      const client = settings['client-advertise'] || formatAddress(settings['client-listen']!);
      expect(own).toBe(`${settings.id}=${peer}/${client}`);
      expect(settings['secret-file'] !== '').toBe(isSecret);
      // Without secrets only loopback is allowed.
      if (!isSecret) expect(problemOf(nodeOptions(settings, new Set()))).toBeNull();
    }
    for (const [name, { build, volumes: mounted }] of Object.entries(services)) {
      expect(mounted).toEqual([`${name}:/data`]);
      const dockerfile = path.join(repository, path.dirname(file), build.context, build.dockerfile);
      expect(existsSync(dockerfile)).toBe(true);
    }
    expect(Object.keys(volumes)).toEqual(Object.keys(services));
  },
);

test("examples/compose-5: its members, started without containers, serve distraft's clients at five ports", async () => {
  const first = await freePorts(20);
  // Maps 7411, 7421, 7431, 5001 and so on to free ports.
  const moved = (text: string) =>
    text.replaceAll(/(?<=127\.0\.0\.1:)(74|50)(\d)(\d)/g, (_, kind, row, id) =>
      String(first + 5 * (kind === '50' ? 3 : Number(row) - 1) + Number(id) - 1),
    );
  const { services } = compose('examples/compose-5/compose.yaml');
  const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-compose-'));
  const members = [];
  try {
    for (const { environment } of Object.values(services)) {
      const own = Object.entries(environment).map(([name, value]) => [name, moved(value)]);
      const settings = settingsOf(Object.fromEntries(own));
      const given = new Set<SettingName>(['cluster', 'members']);
      const directory = `${folder}/${settings.id}`;
      const options = { ...nodeOptions(settings, given), directory, httpListen: null, log() {} };
      const member = await startMember(options);
      if (!member.ok) throw new Error(member.sentence);
      members.push({ ...member, site: `http://${member.apis.addresses.distraft}` });
    }
    const [one, two] = members;
    const written = await curl(`${two!.site}/name`, { value: 'Fred' });
    expect(written).toEqual({ ok: true, key: 'name', value: 'Fred' });
    for (const { stop } of [one!, two!]) await stop();
    for (const { site } of members.slice(2)) {
      expect(await curl(`${site}/name`)).toMatchObject({ value: 'Fred' });
    }
    expect(await curl(`${members[2]!.site}/stop`)).toMatchObject({ ok: true });
  } finally {
    await Promise.all(members.map(({ stop }) => stop()));
    rmSync(folder, { recursive: true });
  }
});

/**
 * Follows redirects like `curl -L` until a leader is found. A redirect may name a dead leader until
 * the next one is elected.
 */
async function curl(url: string, form?: Record<string, string>): Promise<unknown> {
  for (;;) {
    const sent = form && { method: 'POST', body: new URLSearchParams(form) };
    const response = await fetch(url, sent).catch(() => null);
    const answer = (await response?.json()) as { error?: string } | undefined;
    if (answer !== undefined && answer.error !== 'no leader') return answer;
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

test('Kubernetes: the container has valid flags and variables, and its ports and probes match the member', () => {
  const documents = parseAllDocuments(text('kubernetes.yaml')).map((one) => one.toJS());
  expect(documents.map(({ kind }) => kind)).toEqual([
    'Service',
    'Service',
    'PodDisruptionBudget',
    'StatefulSet',
  ]);

  const { spec } = documents[3];
  const [container] = spec.template.spec.containers;
  const environment = Object.fromEntries(
    container.env.map(({ name, value }: { name: string; value: string }) => [name, value]),
  );
  const settings = settingsOf(environment);
  expect(settings.members).toHaveLength(spec.replicas);
  const used = container.args[0].match(/--[a-z-]+/g);
  expect(used.filter((flag: string) => !flags.includes(flag))).toEqual([]);

  const ports = Object.fromEntries(
    container.ports.map((one: { name: string; containerPort: number }) => [
      one.name,
      one.containerPort,
    ]),
  );
  expect(settings['peer-listen'].port).toBe(ports.peer);
  expect(settings['client-listen']?.port).toBe(ports.client);
  expect(settings['http-listen']?.port).toBe(ports.http);
  expect(container.readinessProbe.httpGet).toEqual({ path: '/readyz', port: 'http' });
  for (const probe of [container.startupProbe, container.livenessProbe]) {
    expect(probe.httpGet).toEqual({ path: '/healthz', port: 'http' });
  }

  expect(spec.template.spec.terminationGracePeriodSeconds).toBeGreaterThan(10);
  // A service's name in SEEDRAFT_PORT would be refused as a misspelt setting.
  expect(spec.template.spec.enableServiceLinks).toBe(false);
});

test('systemd: its command line and its settings file are valid', () => {
  const [, start] = /^ExecStart=\S+ serve (.*)$/m.exec(text('seedraft.service'))!;
  expect(
    start!.match(/--[a-z-]+/g)!.filter((flag) => !['--config', ...flags].includes(flag)),
  ).toEqual([]);
  const file = readSettingsFile('member.yaml', text('member.yaml'));
  const { settings } = mergeSettings({ flags: {}, environment: {}, file });
  expect(settings.members).toHaveLength(3);
  expect(path.posix.isAbsolute(settings.data)).toBe(true);
});

test('no documented command founds a second cluster if it is run from another directory', () => {
  const help = ['serve', 'protocol'].map((name) => `packages/seedraft/src/cli/commands/${name}.ts`);
  const commands = [...MANUAL, ...EXAMPLES, ...help].flatMap(
    (file) => read(file).match(/(?<=^(npx )?seedraft |')(protocol )?serve .*--bootstrap.*/gm) ?? [],
  );
  expect(commands.length).toBeGreaterThan(5);
  expect(commands.filter((command) => !/--data (\/|"\$\{TMPDIR)/.test(command))).toEqual([]);
});

test('the settings in the manual are valid', () => {
  const blocks = page('backups').matchAll(/^```yaml\n([\s\S]*?)^```/gm);
  const files = [...blocks].map(([, block]) => readSettingsFile('backups.md', block!));
  const all = files.map((file) => mergeSettings({ flags: {}, environment: {}, file }).settings);
  expect(all.map((settings) => settings['backup-keep'])).toEqual([28]);
});

test('the image is built from existing files, with valid settings', () => {
  const lines = text('Dockerfile').split('\n');
  const copied = lines
    .filter((line) => /^COPY (?!--from)/.test(line))
    .flatMap((line) => line.split(' ').slice(1, -1));
  expect(copied.filter((name) => !existsSync(path.join(repository, name)))).toEqual([]);
  const variables = text('Dockerfile').match(/SEEDRAFT_[A-Z_]+/g)!;
  const known = SETTINGS.map(({ name }) => environmentName(name));
  expect(variables.filter((name) => !known.includes(name))).toEqual([]);
});

test("the files for a user's machine extend the image and every member, with the path they fill", () => {
  const image = text('machine.Dockerfile');
  expect(text('kubernetes.yaml')).toContain(`image: ${/^FROM (\S+)$/m.exec(image)![1]}`);
  const [, name, file] = /^ENV (\w+)=(.+)$/m.exec(image)!;
  const folder = /^COPY .* (\S+)$/m.exec(image)![1];
  expect(settingsOf({ [name]: file }).machine).toBe(`${folder}/$MACHINE`);

  const { services } = compose('deploy/compose.machine.yaml');
  expect(Object.keys(services)).toEqual(Object.keys(compose('deploy/compose.yaml').services));
  for (const { environment, volumes } of Object.values(services)) {
    expect(volumes[0]).toContain(`:${path.dirname(settingsOf(environment).machine)}:ro`);
  }
});

test("the image of a user's machine is copied from a stage that has removed the secrets", () => {
  const [, first, last] = text('machine.Dockerfile')
    .replaceAll('\\\n', '')
    .split(/^FROM /m);
  expect(last.match(/^COPY \S+/gm)).toEqual(['COPY --from=project']);
  const kept = ['machine.ts', 'node_modules/one/.env', 'tokens/colors.json', 'runs/list.ts'];
  const secrets = ['.env', 'api/.env.local', '.npmrc', '.seedraft/jwt-secret', 'secret'];
  const names = [...kept, ...secrets, 'runs/calm-seed-1/run.json'];
  const folder = writeProject(Object.fromEntries(names.map((name) => [name, ''])));
  execSync(/^RUN (.+)$/m.exec(first)![1].replace('/app/machine', '.'), { cwd: folder });
  expect(names.filter((name) => existsSync(path.join(folder, name)))).toEqual(kept);
});

test("Compose publishes the HTTP port of a user's machine on loopback, where it needs no TLS", () => {
  const base = compose('deploy/compose.yaml').services;
  const { services } = compose('deploy/compose.machine.yaml');
  for (const [at, [name, { environment, ports }]] of Object.entries(services).entries()) {
    expect(settingsOf({ ...base[name].environment, ...environment })).toMatchObject({
      api: ['http=0.0.0.0:8080'],
      'api-tls-only': false,
    });
    expect(ports).toEqual([`127.0.0.1:${8080 + at}:8080`]);
  }
});

test('the image that is built is the one that is deployed, and of this version', () => {
  const { version } = JSON.parse(readFileSync(path.join(repository, 'package.json'), 'utf8'));
  for (const file of ['Dockerfile', 'kubernetes.yaml', '../docs/operating/deployment.md']) {
    const images = text(file).match(/(?<=image: |-t )seedraft\S*/g);
    expect([file, ...new Set(images)]).toEqual([file, `seedraft:${version}`]);
  }

  for (const file of ['fuzz.Dockerfile', 'fuzz-job.yaml']) {
    const images = text(file).match(/(?<=image: |-t )seedraft\S*/g);
    expect([file, ...new Set(images)]).toEqual([file, `seedraft-fuzz:${version}`]);
  }
  expect(text('fuzz.Dockerfile')).toContain(`\nFROM seedraft:${version}\n`);
});

test('a member exports every metric in the alerts, the dashboard and the manual', async () => {
  const all = await metricsText(NO_METRICS, NO_BACKUPS, {
    ...NO_STATUS,
    archive: { lag: 0, pendingEntries: 0 },
    role: 'leader',
    backupSchedule: { restorable: { obstacle: null, ranges: [], checkedAt: 0 } },
  });
  const printed = new Set(
    all.match(/^# TYPE (\S+)/gm)!.map((line) => line.slice('# TYPE '.length)),
  );
  const dashboard = JSON.parse(text('grafana-board.json')) as {
    panels: { targets: { expr: string }[] }[];
  };
  const rules = parse(text('prometheus-rules.yaml')) as { groups: { rules: { expr: string }[] }[] };
  const shown = [
    ...dashboard.panels.flatMap(({ targets }) => targets.map(({ expr }) => expr)),
    ...rules.groups.flatMap((group) => group.rules.map(({ expr }) => expr)),
  ];
  shown.push(page('monitoring'), page('tables'));
  const named = shown.flatMap((expr) => expr.match(/seedraft_[a-z0-9_]+/g) ?? []);
  expect(named.length).toBeGreaterThan(20);
  expect(
    named.map((name) => name.replace(/_bucket$/, '')).filter((name) => !printed.has(name)),
  ).toEqual([]);
});

test('every problem of a member is in the manual', () => {
  const missing = Object.keys(PROBLEMS).filter(
    (code) => !page('monitoring').includes(`\`${code}\``),
  );
  expect(missing).toEqual([]);
});

/** Parses the help of a command: its usage line, its flags, and which of them take a value. */
function helpOf(command: Command) {
  const help = command.helpInformation();
  const operands = /^Usage: .*$/m.exec(help)![0].match(/<[^>]+>/g) ?? [];
  const options = [...help.matchAll(/^ {2}(?:-\w, )?(--[a-z-]+)( <)?/gm)];
  const valued = new Map(options.map(([, flag, value]) => [flag, value !== undefined]));
  return { operands: operands.length, takesMore: operands.at(-1)?.endsWith('...>'), valued };
}

test('for operators: every command line in the manual has a valid command, flags and number of operands', async () => {
  const pageNames = 'deployment operations backups tables disaster-recovery ../upgrades'.split(' ');
  const pages = pageNames.map(page).join('');
  const blocks = pages.matchAll(/^```sh\n([\s\S]*?)^```/gm);
  // test/server/archive/runbooks.system.test.ts has the blocks for Kubernetes.
  const lines = [...blocks]
    .filter(([block]) => !block.includes('kubectl '))
    .flatMap(([, block]) => block!.trim().split('\n'))
    .filter((line) => !line.startsWith('touch '));
  expect(lines.length).toBeGreaterThan(10);
  const words = lines.map((line) => line.split(' ').slice(1));
  const subcommandOf = ([first, second]: readonly string[]) =>
    ['debug', 'member', 'level', 'rows'].includes(first!) ? [first!, second!] : [first!];
  const root: Command = await program(undefined);
  const commandOf = (names: readonly string[]) =>
    names.reduce((above, name) => above.commands.find((one) => one.name() === name)!, root);
  for (const line of words) {
    const subcommand = subcommandOf(line);
    const { operands, takesMore, valued } = helpOf(commandOf(subcommand));
    const rest = line.slice(subcommand.length);
    let given = 0;
    for (let at = 0; at < rest.length; at += 1) {
      const word = rest[at]!;
      if (!word.startsWith('--')) given += 1;
      else expect([...valued.keys()], line.join(' ')).toContain(word);
      if (valued.get(word) === true) at += 1;
    }
    expect(takesMore ? Math.min(given, operands) : given, line.join(' ')).toBe(operands);
  }
});
