/**
 * Real processes of the released version and of this one in one cluster: it is upgraded one member
 * at a time and taken back, under the load of clients of both versions, and nothing acknowledged is
 * lost. After its feature level was raised, a member of the released version stops and says why.
 * What the released version wrote, directories and backups, opens whole.
 */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { checkHistory, type HistoryEvent, kv } from 'seedraft/check';
import { type Client, connect, type SeedraftError } from 'seedraft/client';
import type { MemberStatus } from 'seedraft/wire';
import { afterAll, afterEach, beforeEach, expect, test } from 'vitest';
import { VERSION } from '#node';
import {
  LocalCluster,
  type LocalMember,
} from '../../packages/server/src/local-cluster/local-cluster.ts';
import { memberPorts } from '../node/free-ports.ts';
import { buildsWithPrevious, importReleased, PREVIOUS } from '../released/build.ts';
import { runInProcess } from '../tools/in-process.ts';

const run = promisify(execFile);
const root = mkdtempSync(path.join(tmpdir(), 'seedraft-upgrade-'));
const BIN = 'packages/seedraft/bin/seedraft.js';
const CURRENT = fileURLToPath(new URL(`../../${BIN}`, import.meta.url));

const builds = await buildsWithPrevious('0.1.0', '0.2.0', '0.3.0', '0.4.0', '0.5.0', '0.6.0');
/**
 * Upgrades are tested from the oldest release, the last one without flow control receipts, and the
 * newest. The others are covered by shorter tests of clusters with mixed versions.
 */
const VERSIONS = ['0.1.0', '0.6.0', PREVIOUS] as const;
let cluster: LocalCluster | null = null;
beforeEach((context) => {
  if (Object.values(builds).includes(null)) context.skip('the released version is not here');
});
afterEach(() => cluster?.stop());
afterAll(() => rmSync(root, { recursive: true, force: true }));

type Connect = (options: Parameters<typeof connect>[0]) => Promise<Client>;

/** Records client requests and replies until `stop`. */
class Load {
  readonly history: HistoryEvent[] = [];
  acknowledged = 0;
  /** Clients slow down while a member starts, since it needs the processor more. */
  isSlow = false;
  #isOver = false;
  #processes = 0;
  #value = 0;
  readonly #running: Promise<void>[] = [];

  begin(open: Connect, endpoints: readonly string[], key: string): void {
    this.#running.push(this.#ask(open, endpoints, key));
  }

  /** Resolves once this many more writes were acknowledged. */
  async more(count: number): Promise<void> {
    const goal = this.acknowledged + count;
    await expect.poll(() => this.acknowledged).toBeGreaterThanOrEqual(goal);
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#running);
  }

  async #ask(open: Connect, endpoints: readonly string[], key: string): Promise<void> {
    const client = await open({ endpoints });
    let process = ++this.#processes;
    for (let turn = 0; !this.#isOver; turn += 1) {
      const isPut = turn % 3 !== 0;
      const value = ++this.#value;
      this.#note(process, 'invoke', isPut ? 'put' : 'get', isPut ? { key, value } : { key });
      try {
        const found = isPut
          ? await client.kv().put(key, value)
          : ((await client.kv().get(key))?.value ?? null);
        this.#note(process, 'ok', isPut ? 'put' : 'get', isPut ? null : found);
        if (isPut) this.acknowledged += 1;
      } catch (error) {
        // The other version has its own class of the same shape.
        const isFailed = (error as SeedraftError).outcome === 'not applied';
        this.#note(process, isFailed ? 'fail' : 'info', isPut ? 'put' : 'get', null);
        process = ++this.#processes;
      }
      await pause(this.isSlow ? 200 : 5);
    }
    await client.close();
  }

  #note(process: number, type: HistoryEvent['type'], f: string, value: unknown): void {
    this.history.push({ process, type, f, value, time: this.history.length });
  }
}

const TIMING = ['--election-timeout', '300ms', '--heartbeat-interval', '60ms'];

async function command(bin: string, ...words: string[]): Promise<string> {
  const { stdout } = await run(process.execPath, [bin, ...words], { cwd: root });
  return stdout;
}

async function statusOf(address: string): Promise<MemberStatus> {
  const client = await connect({ endpoints: [address] });
  try {
    return await client.status({ address });
  } finally {
    await client.close();
  }
}

test.each(VERSIONS)(
  'a cluster of %s is upgraded and rolled back, one member at a time',
  async (version) => {
    const released = builds[version];
    const old = path.join(released!, BIN);
    const versions = new Map<LocalMember, string>();
    const lines: string[] = [];
    cluster = await LocalCluster.plan({
      cluster: 'rolling',
      folder: path.join(root, `rolling-${version}`),
      size: 3,
      ports: await memberPorts(3),
      flags: [...TIMING, '--snapshot-entries', '50'],
      program: (member) => versions.get(member)!,
      onLine: (_, line) => void lines.push(line),
      onExit: () => {},
    });
    const { members } = cluster;
    for (const member of members) versions.set(member, old);
    await Promise.all(members.map((member) => cluster!.start(member).ready));
    const endpoints = members.map(({ client }) => client);
    const earlier = await importReleased(released!, 'packages/client/dist/index.js');
    const load = new Load();
    for (const key of ['a', 'b']) {
      load.begin(connect, endpoints, key);
      load.begin(earlier.connect as Connect, endpoints, key);
    }
    const restart = async (member: LocalMember, version: string) => {
      await cluster!.processOf(member)!.stop(11_000);
      versions.set(member, version);
      load.isSlow = true;
      await cluster!.start(member).ready;
      load.isSlow = false;
      await load.more(20);
    };
    await load.more(20);
    for (const member of members) await restart(member, CURRENT);
    for (const member of members) await restart(member, old);
    expect(lines.filter((line) => line.includes('BAD_MESSAGE'))).toEqual([]);
    // One version is enough for the rest.
    if (version !== '0.1.0') return await expectOneHistory(load, endpoints);
    await restart(members[0]!, CURRENT);
    await restart(members[1]!, CURRENT);
    const operate = async (...words: string[]): Promise<string> => {
      const { code, stdout, stderr } = await runInProcess(
        { cwd: root },
        ...words,
        '--endpoints',
        endpoints.join(),
      );
      return (code === 0 ? stdout : stderr).trim();
    };
    const HELD_BACK = 'n3 still runs 0.1.0';
    await expect.poll(() => operate('status')).toContain(`5 is not possible yet: ${HELD_BACK}`);
    await expect.poll(() => operate('level', 'raise')).toContain(`LEVEL_HELD_BACK: ${HELD_BACK}: `);
    await restart(members[2]!, CURRENT);
    await expect.poll(() => operate('level', 'raise')).toBe('the cluster is at feature level 5');
    await expect.poll(() => operate('status')).toMatch(/^feature level 5$/m);
    await load.more(20);

    const late = members[2]!;
    await cluster.processOf(late)!.stop(11_000);
    versions.set(late, old);
    lines.length = 0;
    load.isSlow = true;
    const returned = cluster.start(late);
    expect((await returned.exited).code).not.toBe(0);
    expect(lines.join('\n')).toMatch(/has format 5; this version reads 1: upgrade this member/);
    await expect
      .poll(() => operate('status'))
      .toMatch(/reports: n3 was started in version 0\.1\.0/);
    await restart(late, CURRENT);
    await expectOneHistory(load, endpoints);
  },
);

async function expectOneHistory(load: Load, endpoints: readonly string[]): Promise<void> {
  await load.stop();
  await expect
    .poll(async () => {
      const all = await Promise.all(endpoints.map(statusOf));
      return new Set(all.map((one) => `${one.appliedIndex} ${one.stateDigest} ${one.level}`)).size;
    })
    .toBe(1);
  const verdict = checkHistory(load.history, kv());
  expect(verdict.verdict === 'ok' ? 'ok' : JSON.stringify(verdict).slice(0, 2000)).toBe('ok');
}

const certificate = (name: string) =>
  fileURLToPath(new URL(`../node/certificates/${name}`, import.meta.url));
const CERTIFICATES = [
  '--peer-cert',
  certificate('member.pem'),
  '--peer-key',
  certificate('member.key'),
  '--peer-ca',
  certificate('ca.pem'),
];

test.each([
  ['a secret', '0.1.0', ['--secret-file', certificate('README.md')]],
  ['certificates', '0.2.0', CERTIFICATES],
  ['their addresses', '0.4.0', []],
  ['a secret', PREVIOUS, ['--secret-file', certificate('README.md')]],
  ['certificates', PREVIOUS, CERTIFICATES],
])('members of two versions know each other by %s (%s)', async (how, version, flags) => {
  const released = builds[version];
  const pair = await LocalCluster.plan({
    cluster: 'pair',
    folder: path.join(root, `${how} ${version}`),
    size: 2,
    ports: await memberPorts(2),
    flags: [...TIMING, ...flags],
    program: ({ position }) => (position === 1 ? CURRENT : path.join(released!, BIN)),
    onLine: () => {},
    onExit: () => {},
  });
  try {
    await Promise.all(pair.members.map((member) => pair.start(member).ready));
    const client = await connect({ endpoints: pair.members.map((member) => member.client) });
    // Neither can commit anything without the other.
    await client.kv().put('both', 1);
    await client.close();
    const statuses = await Promise.all(pair.members.map(({ client }) => statusOf(client)));
    expect(statuses.map((status) => status.version)).toEqual([VERSION, version]);
  } finally {
    await pair.stop();
  }
});

test.each([
  ['0.1.0', 'memory'],
  ['0.2.0', 'memory'],
  ['0.2.0', 'disk'],
  ['0.3.0', 'disk'],
  ['0.4.0', 'disk'],
  ['0.5.0', 'disk'],
  ['0.6.0', 'disk'],
  [PREVIOUS, 'disk'],
] as const)('directories and backups of %s (%s) open whole', async (version, state) => {
  const released = builds[version];
  const name = `kept-${version}-${state}`;
  const old = path.join(released!, BIN);
  let program = old;
  const plan = {
    cluster: 'kept',
    folder: path.join(root, name),
    size: 1,
    ports: await memberPorts(1),
    flags: [...TIMING, '--snapshot-entries', '50', ...(state === 'disk' ? ['--state', state] : [])],
    program: () => program,
    onLine: () => {},
    onExit: () => {},
  };
  let single = await LocalCluster.plan(plan);
  let [member] = single.members as [LocalMember];
  try {
    await single.start(member).ready;
    const client = await connect({ endpoints: [member.client] });
    for (let i = 0; i < 120; i += 1) await client.kv().put(`k${i}`, `v${i}`);
    const written = await Promise.all(
      Array.from({ length: 120 }, (_, i) => client.kv().get(`k${i}`)),
    );
    await client.close();
    await command(old, 'backup', `${name}.backup`, '--endpoints', member.client);
    const before = await statusOf(member.client);
    await single.processOf(member)!.stop(11_000);

    program = CURRENT;
    const expectAllKeys = async (): Promise<void> => {
      await single.start(member).ready;
      const reader = await connect({ endpoints: [member.client] });
      const found = await Promise.all(written.map(({ key }) => reader.kv().get(key)));
      expect(found).toEqual(written);
      expect(await reader.kv().count()).toBe(120);
      await reader.close();
    };
    await expectAllKeys();
    const after = await statusOf(member.client);
    expect(after).toMatchObject({ level: 1, damaged: null });
    expect(after.appliedIndex).toBeGreaterThanOrEqual(before.appliedIndex);
    await single.processOf(member)!.stop(11_000);

    rmSync(member.data, { recursive: true });
    const place = ['--data', member.data, '--members', `1=${member.peer}/${member.client}`];
    const restore = ['restore', `${name}.backup`, ...place, '--cluster', 'restored'];
    expect(await runInProcess({ cwd: root }, ...restore)).toMatchObject({ code: 0 });
    single = await LocalCluster.plan({ ...plan, cluster: 'restored' });
    [member] = single.members;
    await expectAllKeys();
  } finally {
    await single.stop();
  }
});
