/**
 * Runs the commands of the operator documentation verbatim, each recipe on its own cluster with
 * tokens and TLS for members and clients. Settings shared by all commands and members are in the
 * environment. S3 commands are covered by the S3 tests, and those for tables by
 * test/server/machines/rows.system.test.ts and test/released/to-tables.system.test.ts.
 */
import { execSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, afterEach, beforeEach, describe, expect, test } from 'vitest';
import { isMissing, run as runProgram } from '../api/redis-programs.ts';
import { RECIPES, read as readPage, SECURITY } from '../docs/manual.ts';
import { freePort, freePorts } from '../node/free-ports.ts';
import { runInProcess } from '../tools/in-process.ts';
import { type MemberProcess, serve } from '../tools/members.ts';
import { until } from '../tools/until.ts';

const manual = RECIPES.map(readPage).join('\n');
const documented = [...manual.matchAll(/^```sh\n([\s\S]*?)^```$/gm)].map(([, block]) =>
  block!
    .split('\n')
    .filter(
      (line) => line.startsWith('seedraft ') && !/s3:\/\/|^seedraft (rows|migrate) /.test(line),
    ),
);
const missed = new Set(documented.flat());

const root = mkdtempSync(path.join(tmpdir(), 'seedraft-recipes-'));
// All clusters use the certificates that the manual's commands create, which need OpenSSL 3.
if (isMissing('openssl', ['list', '-providers'], 'apt-get install -y openssl'))
  cpSync(new URL('../node/certificates', import.meta.url), root, { recursive: true });
else execSync(/^openssl req [^`]+/m.exec(readPage(SECURITY))![0], { cwd: root, stdio: 'pipe' });
const [certificate, key, ca] = ['member.pem', 'member.key', 'ca.pem'].map((name) =>
  path.join(root, name),
) as [string, string, string];
const tokens = path.join(root, 'tokens');
writeFileSync(tokens, 'read a-token-for-watching\nadmin a-token-for-operators\n');
afterAll(() => rmSync(root, { recursive: true, force: true }));

/** The environment of the operator's shell. */
const SHELL = { SEEDRAFT_TOKEN: 'a-token-for-operators', SEEDRAFT_TLS_CA: ca, NO_COLOR: '1' };
/** The environment of every member. */
const MEMBER = {
  SEEDRAFT_PEER_CERT: certificate,
  SEEDRAFT_PEER_KEY: key,
  SEEDRAFT_PEER_CA: ca,
  SEEDRAFT_CLIENT_CERT: certificate,
  SEEDRAFT_CLIENT_KEY: key,
  SEEDRAFT_CLIENT_CA: ca,
  SEEDRAFT_TOKENS_FILE: tokens,
  SEEDRAFT_HTTP_LISTEN: 'off',
  SEEDRAFT_ELECTION_TIMEOUT: '300ms',
  SEEDRAFT_HEARTBEAT_INTERVAL: '60ms',
};

let folder: string;
/** By the host where each listens. */
const members = new Map<string, MemberProcess>();
/** The first of three ports in a row on this machine, which stand for a:7400 and the next ones. */
const hosts = new Map<string, number>();

async function begin(): Promise<void> {
  folder = mkdtempSync(path.join(root, 'recipe-'));
  for (const line of recipe('--bootstrap')) await run(line);
  await run('seedraft kv put greeting hello --timeout 50s --endpoints a:7401,b:7401,c:7401');
  // Two members can take that write while the third has no data directory yet.
  for (const member of members.values()) await member.said(/follows member|leads the cluster/);
}

afterEach(async () => {
  await lose(...members.keys());
  members.clear();
  hosts.clear();
});

const listening = (host: string): string =>
  `--peer-listen ${host}:7400 --client-listen ${host}:7401`;

const PLACE = /([\w.]+):740([012])\b/g;
async function here(line: string): Promise<string> {
  for (const [, host] of line.matchAll(PLACE)) {
    if (!hosts.has(host!)) hosts.set(host!, await freePorts(3));
  }
  return line
    .replaceAll('/var/lib/seedraft/', '')
    .replaceAll(PLACE, (_, host: string, port: string) => {
      return `127.0.0.1:${hosts.get(host)! + Number(port)}`;
    });
}

/** Runs a documented line, or its equivalent for another host. */
async function run(line: string): Promise<string> {
  missed.delete(line);
  const words = (await here(line)).split(' ').slice(1);
  if (words[0] === 'serve') {
    const host = /--peer-listen (\S+):/.exec(line)![1]!;
    members.set(host, serve(words.slice(1), folder, MEMBER));
    return '';
  }

  // Without a terminal, the command needs --yes.
  const args = words[1] === 'force-configuration' ? [...words, '--yes'] : words;
  const { code, stdout, stderr } = await runInProcess({ cwd: folder, env: SHELL }, ...args);
  if (code === 0) return stdout;
  const logs = [...members].map(([host, { output }]) => `\n${host}:\n${output.slice(-2000)}`);
  throw new Error(`${line}: ${stdout}${stderr}`, { cause: logs.join('') });
}

/** The lines around the one that has this. */
function recipe(part: string): readonly string[] {
  const block = documented.find((lines) => lines.some((line) => line.includes(part)));
  if (block === undefined) throw new Error(`no documented line has ${part}`);
  return block;
}

async function lose(...hosts: string[]): Promise<void> {
  await Promise.all(hosts.map((host) => members.get(host)!.end('SIGKILL')));
}

async function greetingAt(endpoints: string): Promise<void> {
  expect(await run(`seedraft kv get greeting --timeout 50s --endpoints ${endpoints}`)).toContain(
    'hello',
  );
}

describe('a cluster of three', () => {
  beforeEach(begin);

  test('restarts a member, and replaces a lost disk with an empty directory at the same address', async () => {
    await lose('c');
    await lose('a');
    for (const line of recipe(
      'serve --data /var/lib/seedraft/data-a --peer-listen a:7400 --client-listen a:7401 --http',
    ))
      await run(line);
    for (const line of recipe('--join a:7401,b:7401 --data /var/lib/seedraft/new-c'))
      await run(line);
    await members.get('c')!.said(/this member is a voter/);
  });

  test('replaces a lost disk with a member on another host', async () => {
    await lose('c');
    const [join, list, replace] = recipe('member replace') as [string, string, string];
    await run(join);
    await expect.poll(() => run(list)).toMatch(/^4 /m);
    // LAGGING until it has caught up, as the manual says.
    await expect.poll(() => run(replace).catch(String)).not.toMatch(/LAGGING|CHANGE_IN_FLIGHT/);
    await expect.poll(() => run(list)).not.toMatch(/^3 /m);
  });

  test('moves all members to new addresses', async () => {
    await lose('a', 'b', 'c');
    const [moved, update] = recipe('--peers') as [string, string];
    await run(moved);
    await run(`seedraft serve --data data-b ${listening('10.1.0.2')}`);
    await run(`seedraft serve --data data-c ${listening('10.1.0.3')}`);
    await greetingAt('10.1.0.1:7401');
    const list = (): Promise<string> => run('seedraft member list --endpoints 10.1.0.1:7401');
    await expect.poll(list).toContain(await here('10.1.0.3:7401'));
    // The update is refused while the new address of another member is being recorded.
    await expect.poll(() => run(update)).toContain('member 3 is changed');
    await expect.poll(list).toContain(await here('clients.example.org:7401'));
    // Any leader keeps checking what members announce about themselves.
    const later = performance.now() + 1500;
    while (performance.now() < later) {
      expect(await list()).toContain(await here('clients.example.org:7401'));
    }
  });

  test('recovers from the permanent loss of two disks', async () => {
    // The two lost members may be the majority that has taken the write.
    const read = 'seedraft kv get greeting --consistency stale --endpoints a:7401';
    await expect.poll(() => run(read)).toContain('hello');
    await lose('b', 'c');
    const [backup, ...rest] = recipe('force-configuration') as [string, ...string[]];
    await run(backup);
    await lose('a');
    for (const line of rest) await run(line);
    for (const host of ['b', 'c']) await members.get(host)!.said(/this member is a voter/);
    await greetingAt('b:7401');
  });

  test('recovers from the loss of all disks by restoring a backup', async () => {
    for (const line of recipe('backup monday.backup')) await run(line);
    await lose('a', 'b', 'c');
    const lines = recipe('seedraft restore');
    await Promise.all(lines.filter((line) => line.includes(' restore ')).map(run));
    const serving = lines.find((line) => line.startsWith('seedraft serve'))!;
    for (const host of ['a', 'b', 'c']) await run(serving.replaceAll(/\ba\b/g, host));
    await greetingAt('a:7401,b:7401,c:7401');
  });

  test('has the rows of each member checked by a backup', async () => {
    for (const part of ['backup member-a.backup', 'backup member-c.backup']) {
      const lines = recipe(part);
      // A member that has not applied the write yet makes `status` fail.
      for (const line of lines.slice(0, -1)) await until(line, () => run(line).catch(() => null));
      expect(await run(lines.at(-1)!)).toContain('verified');
    }
  });

  test('is upgraded, and grows to five members', async () => {
    for (const line of recipe('before.backup --endpoints'))
      await until(line, () => run(line).catch(() => null));
    for (const line of recipe('member ticket')) {
      const output = await run(line);
      const host = / ticket (\w):/.exec(line)?.[1];
      if (host === undefined) continue;
      const start = /Start it with:\n.* serve (.*)$/m.exec(output)![1]!;
      members.set(host, serve(start.split(' '), folder, MEMBER));
    }
    const list = () => run('seedraft member list --endpoints a:7401');
    await expect.poll(async () => (await list()).match(/ voter /g)).toHaveLength(5);
  });
});

test.skipIf(isMissing('redis-cli'))('runs with the settings of security.md', async () => {
  const page = readPage(SECURITY);
  const [yaml, line] = ['yaml', 'sh'].map(
    (kind) => new RegExp(`^\`\`\`${kind}\\n([\\s\\S]*?)^\`\`\``, 'm').exec(page)![1]!,
  ) as [string, string];
  const port = await freePort();
  const onThisMachine = (text: string): string =>
    text
      .replaceAll('/etc/seedraft', root)
      .replaceAll(/\ba:6379/g, `127.0.0.1:${port}`)
      .replace('-h a -p 6379', `-p ${port}`)
      .replace('TOKEN', 'a-token-for-operators');
  folder = mkdtempSync(path.join(root, 'secured-'));
  writeFileSync(path.join(folder, 'member.yaml'), onThisMachine(yaml));
  await run(
    `seedraft serve --config member.yaml --bootstrap --cluster secured --data secured ${listening('s')}`,
  );
  await members.get('s')!.said(/serves redis/);
  expect(await runProgram('sh', ['-c', onThisMachine(line)])).toBe('OK\n');
});

test('no documented line was left out', () => {
  expect([...missed]).toEqual([]);
});
