/**
 * Real processes of the previous release and of this version in one cluster: it is upgraded one
 * member at a time and taken back, under the load of clients of both versions, and nothing
 * acknowledged is lost.
 */
import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Redis } from 'ioredis';
import * as seedraft from 'seedraft';
import { checkHistory, type HistoryEvent, kv } from 'seedraft/check';
import { type Client, connect, type SeedraftError } from 'seedraft/client';
import type { MemberStatus } from 'seedraft/wire';
import { afterAll, afterEach, beforeEach, expect, onTestFinished, test } from 'vitest';
import { VERSION } from '../../packages/node/src/index.ts';
import {
  LocalCluster,
  type LocalMember,
} from '../../packages/server/src/local-cluster/local-cluster.ts';
import { send } from '../api/http-client.ts';
import { hasProgram } from '../deploy/required.ts';
import { freePort, freePorts, memberPorts } from '../node/free-ports.ts';
import { programThatKeepsLevel } from '../released/below-level.ts';
import { importReleased, PREVIOUS, releasedBuild } from '../released/build.ts';

const root = mkdtempSync(path.join(tmpdir(), 'seedraft-upgrade-'));
const BIN = 'packages/seedraft/bin/seedraft.js';
const CURRENT = fileURLToPath(new URL(`../../${BIN}`, import.meta.url));

const released = await releasedBuild();
let cluster: LocalCluster | null = null;
beforeEach((context) => {
  if (released === null) context.skip('the released version is not here');
});
afterEach(() => cluster?.stop());
afterAll(() => rmSync(root, { recursive: true, force: true }));

type Connect = (options: Parameters<typeof connect>[0]) => Promise<Client>;

function rows({ defineMachine, table }) {
  const input = { '~standard': { version: 1, vendor: 'test', validate: (value) => ({ value }) } };
  return defineMachine({
    state: () => ({ rows: table() }),
    commands: { put: { input, run: ({ rows }, [key, value]) => void rows.set(key, value) } },
    queries: { get: { input, run: ({ rows }, key) => rows.get(key) ?? null } },
  });
}
const MACHINE = path.join(root, 'machine.mjs');
writeFileSync(
  MACHINE,
  `import * as seedraft from 'seedraft';\nexport default (${rows})(seedraft);`,
);

const keysOf = (client) => ({
  put: (key, value) => client.kv().put(key, value),
  get: async (key) => (await client.kv().get(key))?.value ?? null,
});
const rowsOf = (client) => {
  const { commands, queries } = rows(seedraft).calls({
    command: (request) => client.command(request),
    query: (request) => client.query(request),
  });
  return { put: (key, value) => commands.put([key, value]), get: (key) => queries.get(key) };
};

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
  readonly #storeOf: typeof keysOf;

  constructor(storeOf: typeof keysOf) {
    this.#storeOf = storeOf;
  }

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
    const store = this.#storeOf(client);
    let process = ++this.#processes;
    for (let turn = 0; !this.#isOver; turn += 1) {
      const isPut = turn % 3 !== 0;
      const value = ++this.#value;
      this.#note(process, 'invoke', isPut ? 'put' : 'get', isPut ? { key, value } : { key });
      try {
        const found = isPut ? await store.put(key, value) : await store.get(key);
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

async function statusOf(address: string, credentials = {}): Promise<MemberStatus> {
  const client = await connect({ endpoints: [address], ...credentials });
  try {
    return await client.status({ address });
  } finally {
    await client.close();
  }
}

/** Without a raise, the key-value store is at level 1, and tables are at level 4. */
test.each([
  [1, 'keys'],
  [4, 'tables'],
  [6, 'keys'],
  [6, 'tables'],
])('a cluster at level %i, with %s, is upgraded and rolled back', async (level, kind) => {
  const hasTables = kind === 'tables';
  const old = level === 6 ? path.join(released!, BIN) : programThatKeepsLevel(released!);
  const versions = new Map<LocalMember, string>();
  const lines: string[] = [];
  cluster = await LocalCluster.plan({
    cluster: 'rolling',
    folder: path.join(root, `rolling-${level}-${kind}`),
    size: 3,
    ports: await memberPorts(3),
    flags: [...TIMING, '--snapshot-entries', '50', ...(hasTables ? ['--machine', MACHINE] : [])],
    program: (member) => versions.get(member)!,
    onLine: (_, line) => void lines.push(line),
    onExit: () => {},
  });
  const { members } = cluster;
  for (const member of members) versions.set(member, old);
  await Promise.all(members.map((member) => cluster!.start(member).ready));
  const endpoints = members.map(({ client }) => client);
  const earlier = await importReleased(released!, 'packages/client/dist/index.js');
  const load = new Load(hasTables ? rowsOf : keysOf);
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
  for (const endpoint of endpoints)
    await expect.poll(() => statusOf(endpoint)).toMatchObject({ level, version: PREVIOUS });

  for (const member of members) await restart(member, CURRENT);
  await expect.poll(() => statusOf(endpoints[0]!)).toMatchObject({ level: 6 });
  for (const member of members) await restart(member, old);
  expect(lines.filter((line) => line.includes('BAD_MESSAGE'))).toEqual([]);
  await expectOneHistory(load, endpoints);
});

async function expectOneHistory(
  load: Load,
  endpoints: readonly string[],
  credentials = {},
): Promise<void> {
  await load.stop();
  await expect
    .poll(async () => {
      const all = await Promise.all(endpoints.map((one) => statusOf(one, credentials)));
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
  ['their addresses', []],
  ['a secret', ['--secret-file', certificate('README.md')]],
  ['certificates', CERTIFICATES],
])('members of two versions know each other by %s', async (how, flags) => {
  const pair = await LocalCluster.plan({
    cluster: 'pair',
    folder: path.join(root, how),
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
    expect(statuses.map((status) => status.version)).toEqual([VERSION, PREVIOUS]);
  } finally {
    await pair.stop();
  }
});

const portOf = (address: string): string => address.split(':')[1]!;

/** Runs deploy/haproxy.cfg in front of the members' Redis ports, and returns its port. */
async function startProxy(members: readonly LocalMember[]): Promise<number> {
  const port = await freePort();
  const settings = readFileSync(new URL('../../deploy/haproxy.cfg', import.meta.url), 'utf8')
    .replace('bind :6379', `bind 127.0.0.1:${port}`)
    .replace('parse-resolv-conf', `nameserver unused 127.0.0.1:${port}`)
    .replaceAll(/(\w)\.example\.internal:6379/g, (_, host: string) => {
      const { apis, http } = members['abc'.indexOf(host)]!;
      return `${apis.redis} port ${portOf(http)}`;
    });
  const file = path.join(root, 'haproxy.cfg');
  writeFileSync(file, settings);
  const proxy = spawn('haproxy', ['-f', file], { stdio: 'ignore' });
  onTestFinished(() => void proxy.kill('SIGKILL'));
  return port;
}

test.skipIf(!hasProgram('haproxy', 'haproxy'))(
  'with tokens, TLS, probes and a proxy, an upgrade and its rollback fail no write',
  async () => {
    const token = 'the-token-of-the-application';
    const tokens = path.join(root, 'tokens');
    writeFileSync(tokens, `admin the-token-of-the-operator\nwrite ${token}\n`);
    const credentials = { token, tls: { ca: readFileSync(certificate('ca.pem'), 'utf8') } };
    const forClients = CERTIFICATES.map((word) => word.replace(/^--peer-/, '--client-'));
    const old = path.join(released!, BIN);
    const versions = new Map<number, string>();
    const first = await freePorts(12);
    cluster = await LocalCluster.plan({
      cluster: 'deployed',
      folder: path.join(root, 'deployed'),
      size: 3,
      ports: Array.from({ length: 9 }, (_, at) => first + at),
      apis: [{ protocol: 'redis', listen: { host: '127.0.0.1', port: first + 9 } }],
      flags: [
        ...CERTIFICATES,
        ...forClients,
        '--tokens-file',
        tokens,
        '--api-tls-only',
        '--api-origin',
        'https://status.test',
        '--snapshot-entries',
        '50',
      ],
      program: ({ position }) => versions.get(position) ?? old,
      onLine: () => {},
      onExit: () => {},
    });
    // As in a container, probes arrive from beyond loopback, and under any host name.
    const members = cluster.members.map((one) => ({ ...one, http: `0.0.0.0:${portOf(one.http)}` }));
    const probe = async (
      { http }: LocalMember,
      route: string,
      host = 'probe.test',
    ): Promise<number> =>
      (await send(`GET http://127.0.0.1:${portOf(http)}${route}`, { host })).status;
    async function start(member: LocalMember): Promise<void> {
      await cluster!.start(member).ready;
      expect(await probe(member, '/healthz')).toBe(200);
      await expect.poll(() => probe(member, '/readyz')).toBe(200);
      expect(await probe(member, '/status', 'status.test')).toBe(200);
    }
    await Promise.all(members.map(start));

    const endpoints = members.map(({ client }) => client);
    const earlier = await importReleased(released!, 'packages/client/dist/index.js');
    const load = new Load(keysOf);
    for (const open of [connect, earlier.connect as Connect])
      load.begin((options) => open({ ...options, ...credentials }), endpoints, 'a');
    const options = { password: token, tls: credentials.tls, maxRetriesPerRequest: null };
    const redis = new Redis(await startProxy(members), '127.0.0.1', options).on('error', () => {});
    onTestFinished(() => redis.disconnect());
    const proxied = new Load(() => ({
      put: (key, value) => redis.set(key, value),
      get: async (key) => JSON.parse(await redis.get(key)),
    }));
    proxied.begin(async () => ({ close: () => {} }), [], 'b');

    for (const [program, version] of [
      [CURRENT, VERSION],
      [old, PREVIOUS],
    ]) {
      for (const member of members) {
        await Promise.all([load.more(10), proxied.more(10)]);
        await cluster.processOf(member)!.stop(11_000);
        versions.set(member.position, program);
        load.isSlow = proxied.isSlow = true;
        await start(member);
        load.isSlow = proxied.isSlow = false;
        expect(await statusOf(member.client, credentials)).toMatchObject({ version });
        expect(await probe(member, '/status')).toBe(program === CURRENT ? 403 : 200);
      }
    }
    await Promise.all([load.more(10), proxied.more(10)]);
    await proxied.stop();
    await expectOneHistory(load, endpoints, credentials);
    await expectOneHistory(proxied, endpoints, credentials);
    const outcomes = [...load.history, ...proxied.history].map(({ type }) => type);
    expect(new Set(outcomes)).toEqual(new Set(['invoke', 'ok']));
  },
);
