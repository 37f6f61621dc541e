/**
 * Proves for the nemesis of real processes: its proxies apply the rules of a link, the seed
 * determines its schedule, simulator-only faults are refused by name, a false acknowledgement is
 * detected, and a short run with real members passes and leaves no process behind.
 */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { type HistoryEvent, parseOperations } from 'seedraft/check';
import { afterAll, afterEach, beforeEach, describe, expect, test } from 'vitest';
import { CHAOS_APIS, STORES } from '../../packages/chaos/src/apis.ts';
import { checkRun, type Evidence } from '../../packages/chaos/src/check.ts';
import { DEFAULT_CLASSES, drawSchedule } from '../../packages/chaos/src/classes.ts';
import { ChaosCluster } from '../../packages/chaos/src/cluster.ts';
import { NOT_CONVERGED } from '../../packages/chaos/src/converge.ts';
import { ChaosFolder } from '../../packages/chaos/src/folder.ts';
import { LinkRules } from '../../packages/chaos/src/link-rules.ts';
import { MemberProxy } from '../../packages/chaos/src/member-proxy.ts';
import { type ChaosResult, runChaos } from '../../packages/chaos/src/run.ts';
import { chaosPlan, flagScenario, refusalsOf } from '../../packages/chaos/src/scenario.ts';
import { type OpenStore, OperationError, type Store } from '../../packages/chaos/src/store.ts';
import { encodeHandshake, WIRE_VERSION } from '../../packages/wire/src/index.ts';
import { defineScenario } from '../../sim/src/index.ts';
import { ROOT } from '../mutants/root.ts';
import { BIN } from '../tools/command.ts';
import { runInProcess } from '../tools/in-process.ts';
import { smoke } from '../tools/smoke.ts';

const place = mkdtempSync(path.join(tmpdir(), 'seedraft-chaos-'));
afterAll(() => rmSync(place, { recursive: true, force: true }));

const seedraft = (...words: string[]) => runInProcess({ cwd: place }, ...words);

describe('a proxy', () => {
  /** Member 9, which only listens. */
  let target: Server;
  let proxy: MemberProxy;
  let rules: LinkRules;
  let address: string;
  /** What member 9 received on each connection. */
  let heard: { bytes: Buffer; isOver: boolean }[];
  /** What it received on all connections, in order of arrival. */
  let order: string;
  const dialled: Socket[] = [];
  let chance: number;

  beforeEach(async () => {
    heard = [];
    order = '';
    target = createServer((socket) => {
      const one = { bytes: Buffer.alloc(0), isOver: false };
      heard.push(one);
      socket.on('data', (chunk: Buffer) => {
        one.bytes = Buffer.concat([one.bytes, chunk]);
        order += chunk.toString('latin1');
      });
      socket.on('error', () => {});
      socket.on('close', () => {
        one.isOver = true;
      });
    });
    target.listen(0, '127.0.0.1');
    await once(target, 'listening');
    rules = new LinkRules();
    chance = 0.5;
    const { port } = target.address() as { port: number };
    proxy = new MemberProxy(9, port, rules, () => chance);
    address = await proxy.listen();
  });
  afterEach(() => {
    for (const socket of dialled.splice(0)) socket.destroy();
    proxy.close();
    target.close();
  });

  function handshakeOf(id: number): Uint8Array {
    return encodeHandshake({
      version: WIRE_VERSION,
      clusterId: 'c',
      id,
      incarnation: '0'.repeat(32),
      address: '127.0.0.1:1',
      authentication: 'open',
      nonce: new Uint8Array(0),
    });
  }

  /** Opens a connection as member `id`, and sends the handshake. */
  async function dial(id: number): Promise<Socket> {
    const socket = connect({ host: '127.0.0.1', port: Number(address.split(':')[1]) });
    socket.on('error', () => {});
    dialled.push(socket);
    await once(socket, 'connect');
    socket.write(handshakeOf(id));
    return socket;
  }

  const hears = (what: string): boolean => heard.some(({ bytes }) => bytes.includes(what));
  const until = (holds: () => boolean) => expect.poll(holds, { interval: 5 }).toBe(true);

  test('identifies sources by their handshake, and can cut one direction of one source', async () => {
    rules.add(1, 9, { held: true });
    rules.add(9, 2, { held: true });
    const [one, two] = [await dial(1), await dial(2)];
    one.write('from one');
    two.write('from two');
    await until(() => hears('from two'));
    expect(hears('from one')).toBe(false);
  });

  test('delivers held data complete and in order when it is released', async () => {
    const release = rules.add(null, 9, { held: true });
    const socket = await dial(1);
    const other = await dial(2);
    const words = Array.from({ length: 100 }, (_, at) => `<${at}>`);
    for (const word of words) socket.write(word);
    other.write('too');
    release();
    release();
    await until(() => hears('<99>') && hears('too'));
    const all = Buffer.concat([handshakeOf(1), Buffer.from(words.join(''))]);
    expect(heard.some(({ bytes }) => bytes.equals(all))).toBe(true);
  });

  test('a delay is kept, and bytes do not overtake each other', async () => {
    const socket = await dial(1);
    await until(() => heard.length === 1 && heard[0]!.bytes.length > 0);
    const calm = rules.add(1, 9, { delay: 120 });
    const began = performance.now();
    socket.write('late,');
    await expect.poll(() => hears('late,'), { interval: 2 }).toBe(true);
    expect(performance.now() - began).toBeGreaterThan(100);
    socket.write('first,');
    calm();
    socket.write('second');
    await until(() => hears('late,first,second'));
  });

  test('after a partition new connections work at once, and those from before it stay silent for longer', async () => {
    const socket = await dial(1);
    await until(() => heard.length === 1 && heard[0]!.bytes.length > 0);
    const heal = rules.add(1, 9, { lost: true });
    await new Promise<void>((done) => socket.write('lost', () => done()));
    const during = await dial(1);
    during.write('repeated');
    const witness = await dial(2);
    witness.write('passes');
    await until(() => hears('passes'));
    expect(hears('repeated')).toBe(false);
    // So many times as long as the partition.
    chance = 20;
    heal();
    await until(() => hears('lost'));
    expect(order).toMatch(/repeated.*lost/s);
    expect(socket.destroyed).toBe(false);
  });

  test('a lossy link cuts the connection', async () => {
    const socket = await dial(1);
    const gone = once(socket, 'close');
    await until(() => heard.length === 1 && heard[0]!.bytes.length > 0);
    rules.add(1, 9, { loss: 600_000 });
    socket.write('cut');
    await gone;
    await until(() => heard[0]!.isOver);
    expect(hears('cut')).toBe(false);
  });

  test('a connection without a handshake is closed', async () => {
    const socket = connect({ host: '127.0.0.1', port: Number(address.split(':')[1]) });
    socket.on('error', () => {});
    socket.write('GET / HTTP/1.1\r\n\r\n');
    await once(socket, 'close');
    expect(heard).toEqual([]);
  });
});

describe('the schedule', () => {
  test('is determined by its seed, and has every fault class', () => {
    const drawn = (seed: string) => drawSchedule(seed, DEFAULT_CLASSES, 60_000_000, 2_000_000);
    expect(drawn('a')).toEqual(drawn('a'));
    expect(drawn('a')).not.toEqual(drawn('b'));
    expect(drawn('a').length).toBeGreaterThan(20);
    const faults = new Set(drawn('a').map(({ fault }) => fault));
    for (const fault of ['crash', 'pause', 'restart', 'wipe', 'transfer', 'partition', 'network']) {
      expect(faults).toContain(fault);
    }
    for (const { at } of drawn('a')) expect(at).toBeLessThanOrEqual(60_000_000);
  });
});

describe('a scenario file', () => {
  const refusals = (...faults: object[]): string[] =>
    refusalsOf(defineScenario({ name: 's', faults: faults as [] }));

  test('that both the simulator and chaos can run is accepted', () => {
    const both = [
      { at: '1s', crash: 'leader', restart: '500ms' },
      { at: '2s', partition: 'bridge', for: '1s' },
      { at: '3s', network: { latency: '20ms' }, for: '1s' },
      { at: '4s', replace: 'leader' },
      { at: '5s', wipe: 'follower' },
    ];
    expect(refusals(...both)).toEqual([]);
  });

  test.each([
    [{ 'bit-rot': 'leader' }, /the fault bit-rot needs/],
    [{ 'clock-step': 'leader', by: '1s' }, /the fault clock-step needs/],
    [{ crash: 'leader', disk: 'torn' }, /crash with disk: torn needs/],
    [{ crash: 'leader', when: 'candidate' }, /crash with when: candidate needs/],
    [
      { partition: { into: 'leader', types: ['AppendEntries'] } },
      /partition with types .* remove types/,
    ],
    [{ network: { duplicate: '10%' } }, /network with duplicate .* remove duplicate/],
  ])('with %j is refused by name', (fault, why) => {
    expect(refusals({ at: '2s', ...fault }).join()).toMatch(why);
  });

  test('may have the state on disk, but not decide that anew at each start', () => {
    const about = (state: 'disk' | 'mixed') =>
      refusalsOf(defineScenario({ name: 's', cluster: { state } }));
    expect(about('disk')).toEqual([]);
    expect(about('mixed').join()).toMatch(/^cluster.state: /);
  });

  test('that is steady is refused', () => {
    const scenario = defineScenario({ name: 's', steady: 'drawn' });
    expect(refusalsOf(scenario)).toEqual([
      'steady: the time limits of a steady run hold only in simulated time; remove steady',
    ]);
  });

  test('is refused by the command before anything is started', async () => {
    writeFileSync(
      path.join(place, 'rot.yaml'),
      'name: rot\nfaults:\n  - { at: 1s, bit-rot: leader }\n',
    );
    const refused = await seedraft('chaos', 'rot.yaml', '--out', 'never');
    expect(refused.code).toBe(64);
    expect(refused.stderr).toContain('rot.yaml: faults[0] (at 1s): the fault bit-rot needs');
    expect(existsSync(path.join(place, 'never'))).toBe(false);
    const both = await seedraft('chaos', 'calm', '--for', '1s');
    expect(both.code).toBe(64);
  });
});

describe('the history check', () => {
  const event = (process: number, type: HistoryEvent['type'], f: string, value: unknown) => ({
    process,
    type,
    f,
    value,
    time: 0,
  });
  const written = [
    event(0, 'invoke', 'put', { key: 'kept/1', value: 'a' }),
    event(0, 'ok', 'put', null),
  ];
  const honest: Evidence = {
    events: written,
    acknowledged: new Map([['kept/1', 'a']]),
    readBack: new Map([['kept/1', 'a']]),
    convergence: { ...NOT_CONVERGED, converged: true, stateDigest: 'd', message: 'all agree' },
    findings: [],
    answered: new Map([['native', 1]]),
    isInterrupted: false,
  };

  test('does not pass if faults were asked for, and none struck', () => {
    expect(checkRun({ ...honest, lacksFaults: true })).toMatchObject({
      verdict: 'untested',
      exit: 14,
    });
  });

  test('passes a correct history', () => {
    expect(checkRun(honest)).toMatchObject({ verdict: 'pass', exit: 0, linearizable: true });
  });

  test.each<[string, Partial<Evidence>, number]>([
    ['an acknowledged write is not there', { readBack: new Map() }, 10],
    [
      'a read does not see it',
      {
        events: [
          ...written,
          event(1, 'invoke', 'get', { key: 'kept/1' }),
          event(1, 'ok', 'get', null),
        ],
      },
      10,
    ],
    ['two members differ', { convergence: { ...NOT_CONVERGED, isDiverged: true } }, 10],
    ['a member ended by itself', { findings: ['n1 ended by itself'] }, 10],
    ['a loss is not hidden by Ctrl-C', { readBack: new Map(), isInterrupted: true }, 10],
    ['the members do not come to one state', { convergence: NOT_CONVERGED }, 11],
    ['nobody can be asked', { readBack: null }, 11],
    [
      'through one protocol nothing was answered',
      {
        answered: new Map([
          ['native', 1],
          ['redis', 0],
        ]),
      },
      11,
    ],
    ['it was interrupted', { isInterrupted: true, readBack: null }, 130],
  ])('does not pass when %s', (_, lie, exit) => {
    expect(checkRun({ ...honest, ...lie })).toMatchObject({ exit });
  });
});

/** Acknowledges even refused writes, like a protocol that answers before it has committed. */
async function hasty(open: OpenStore, ...where: Parameters<OpenStore>): Promise<Store | null> {
  const store = await open(...where);
  if (store === null) return null;
  const put = store.put.bind(store);
  store.put = (key, value) =>
    put(key, value).catch((error: unknown) => {
      if (!(error instanceof OperationError)) throw error;
    });
  return store;
}

test('a protocol that acknowledges refused writes is detected', async () => {
  const drawn = chaosPlan(
    flagScenario({ members: 3, clients: 8, rate: 400, milliseconds: 2000, state: 'memory' }),
    'hasty',
  );
  // Down until everything is healed: what is asked of this member is refused.
  const parameters = { target: 'n1', disk: 'kept', restart: 10_000_000 };
  const kill = { id: 0, at: 0, duration: 0, fault: 'crash', parameters };
  const mix = { ...drawn.workload.mix, get: 0, put: 1, cas: 0 };
  const plan = { ...drawn, workload: { ...drawn.workload, mix }, faults: [kill] };
  const result = await runChaos({
    plan,
    apis: ['raftify'],
    stores: { ...STORES, raftify: (...where) => hasty(STORES.raftify, ...where) },
    network: {},
    folder: new ChaosFolder(path.join(place, 'hasty'), plan, null),
    signal: new AbortController().signal,
    onEvent: () => {},
    onProgress: () => {},
  });
  expect(result).toMatchObject({ verdict: 'violation', exit: 10, linearizable: false });
  expect(result.sentence).toMatch(/not linearizable, on "(raftify|kept)/);
});

test('a member that ignores a stop is a finding, and is killed', async () => {
  const reported: string[] = [];
  const cluster = await ChaosCluster.plan({
    plan: chaosPlan(
      flagScenario({ members: 1, clients: 1, rate: 1, milliseconds: 1000, state: 'memory' }),
      'stay',
    ),
    apis: [],
    data: path.join(place, 'stay/data'),
    logs: path.join(place, 'stay/logs'),
    log: (sentence) => reported.push(sentence),
    stopWithin: 0,
  });
  try {
    await cluster.start();
    const [member] = cluster.members;
    cluster.restartGracefully(member!);
    // No process can exit in zero time; its next process runs.
    await expect
      .poll(() => cluster.findings)
      .toEqual(['n1 was told to stop, but was still running 0 s later']);
    expect(reported).toContain(cluster.findings[0]);
    await expect.poll(() => member!.status).toBe('up');
  } finally {
    await cluster.stop();
  }
});

test('a few seconds of kills and partitions pass through every protocol, and leave the files needed to check again', async () => {
  const { stdout, stderr } = await smoke('chaos-api', '--json', '--out', place);
  expect(stderr).toBe('');
  const result = JSON.parse(stdout) as Record<string, unknown> & { folder: string };
  expect(result).toMatchObject({
    verdict: 'pass',
    members: 3,
    converged: true,
    linearizable: true,
    lostWrites: 0,
    stateDigest: expect.stringMatching(/^[0-9a-f]{16}$/),
  });
  const { kill, partition } = result.faults as Record<string, number>;
  expect(kill).toBeGreaterThan(0);
  expect(partition).toBeGreaterThan(0);
  expect(result.acknowledgedWrites).toBeGreaterThan(0);
  for (const api of CHAOS_APIS) {
    expect((result.apis as ChaosResult['apis'])[api]!.ok, api).toBeGreaterThan(0);
  }
  const folder = path.resolve(ROOT, result.folder);
  for (const file of ['history.json', 'history.edn', 'ring-history.json']) {
    expect(parseOperations(readFileSync(path.join(folder, file), 'utf8')).ok).toBe(true);
  }
  expect(existsSync(path.join(folder, 'data'))).toBe(false);
});

test('Ctrl-C gives a partial summary, and no process is left, not even a stopped one', async () => {
  const flags = ['--faults', 'stop', '--every', '400ms', '-n', '1', '--out', 'cut-short'];
  const child = spawn(process.execPath, [BIN, 'chaos', ...flags], { cwd: place });
  let out = '';
  child.stdout.on('data', (text) => {
    out += text;
  });
  const exited = once(child, 'close');
  for await (const line of createInterface({ input: child.stderr })) {
    if (/n1 is paused/.test(line)) child.kill('SIGINT');
  }
  expect(await exited).toEqual([130, null]);
  expect(out).toMatch(/interrupted/);
  const result: unknown = JSON.parse(readFileSync(onlyFile('cut-short', 'result.json'), 'utf8'));
  expect(result).toMatchObject({ verdict: 'interrupted', exitCode: 130 });
  const { stdout } = await list();
  expect(stdout).not.toContain(path.join(place, 'cut-short'));
});

function onlyFile(parent: string, name: string): string {
  const [folder] = readdirSync(path.join(place, parent));
  return path.join(place, parent, folder!, name);
}

/** Returns the command lines of all processes. A member's includes its data directory. */
function list(): Promise<{ stdout: string }> {
  return new Promise((resolve) => {
    execFile('ps', ['-eo', 'args'], (_, stdout) => resolve({ stdout }));
  });
}
