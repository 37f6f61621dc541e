import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { connect as connectSocket } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import { type CreateNodeOptions, createNode, simulate } from 'seedraft';
import { connect } from 'seedraft/client';
import { afterAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { Counter } from '../../examples/counter/counter.ts';
import twoPhaseCommit from '../../examples/two-phase-commit/seedraft.config.ts';
import { freePort } from '../node/free-ports.ts';
import { runInProcess } from '../tools/in-process.ts';
import { installZod } from '../tools/temp-project.ts';
import { until } from '../tools/until.ts';
import { shareSimulatorThread } from '../tools/warm-thread.ts';

shareSimulatorThread();

const TOP = fileURLToPath(new URL('../..', import.meta.url));
const place = mkdtempSync(path.join(tmpdir(), 'seedraft-examples-'));
afterAll(() => rmSync(place, { recursive: true }));

async function seedraft(cwd: string, ...args: string[]) {
  const { code, stdout, stderr } = await runInProcess({ cwd }, ...args);
  return { code, text: stdout + stderr };
}

test.each(['counter', 'job-queue'])('%s: every file has fewer than sixty lines', (example) => {
  for (const file of ['seedraft.config.ts', `${example}.ts`, 'member.ts']) {
    const text = readFileSync(path.join(TOP, 'examples', example, file), 'utf8');
    expect(text.split('\n').length, file).toBeLessThan(60);
  }
});

describe('fuzzed', () => {
  test('a job that two workers get is found and reported', async () => {
    const folder = path.join(place, 'planted');
    cpSync(path.join(TOP, 'examples/job-queue'), folder, { recursive: true });
    installZod(folder);
    const file = path.join(folder, 'job-queue.ts');
    const text = readFileSync(file, 'utf8');
    writeFileSync(file, text.replace('this.#waiting.shift()', 'this.#waiting[0]'));
    // Without the query `length`, only `take` can show the bug.
    const scenario = 'name: short\nworkload: { for: 1s, mix: { add: 1, take: 1 } }\n';
    writeFileSync(path.join(folder, 'short.yaml'), scenario);
    const args = ['fuzz', 'short.yaml', '--seeds', '1', '--workers', '1', '--verbose'];
    const failed = await seedraft(folder, ...args);
    expect(failed.code, failed.text).toBe(10);
    expect(failed.text).toMatch(/SAFETY VIOLATION: short, seed 1/);
    expect(failed.text).toMatch(/take \["take","w\d+"\] -> "job \d+"/);
    expect(failed.text).toMatch(/^Replay it: /m);
  });
});

describe('two-phase commit, which is not Raft', () => {
  const EXAMPLE = path.join(TOP, 'examples/two-phase-commit');

  test('is a protocol in under 150 lines, fuzzed in under 100', () => {
    const lines = (file: string): number =>
      readFileSync(path.join(EXAMPLE, file), 'utf8').split('\n').length;
    expect(lines('two-phase-commit.ts')).toBeLessThan(150);
    expect(lines('seedraft.config.ts')).toBeLessThan(100);
  });

  test('passes under 8 seeds of the swarm, by every rule', () => {
    const checks: Record<string, number> = {};
    for (let seed = 1; seed <= 8; seed += 1) {
      const result = simulate(twoPhaseCommit, { name: 'swarm', swarm: 'all' }, seed);
      expect(result.verdict, `seed ${seed}: ${result.sentence ?? result.reason}`).toBe('pass');
      for (const [rule, count] of Object.entries(result.rules)) {
        checks[rule] = (checks[rule] ?? 0) + count;
      }
    }
    expect(Object.keys(checks)).toEqual(['atomicity', 'durability', 'LIN', 'recovers']);
    for (const [rule, count] of Object.entries(checks))
      expect(count, rule).toBeGreaterThanOrEqual(8);
  });

  test('a decision that is sent before it is durable is found and shrunk', async () => {
    const folder = path.join(place, 'forgetful');
    cpSync(EXAMPLE, folder, { recursive: true });
    const file = path.join(folder, 'two-phase-commit.ts');
    const text = readFileSync(file, 'utf8');
    const readme = readFileSync(path.join(folder, 'README.md'), 'utf8');
    const [, right, wrong] = /^```diff .*\n-(.*)\n\+(.*)$/m.exec(readme) ?? [];
    writeFileSync(file, text.replace(right ?? 'nothing', wrong ?? 'nothing'));
    const args = ['fuzz', '--seeds', '168..168', '--workers', '1', '--verbose'];
    const failed = await seedraft(folder, ...args);
    expect(failed.code, failed.text).toBe(10);
    expect(failed.text).toMatch(/SAFETY VIOLATION: swarm, seed 168/);
    expect(failed.text).toMatch(/^atomicity: No participant is told to commit what another/m);

    // A number of runs, unlike the default time limit, gives the same result on a busy machine.
    const small = await seedraft(
      folder,
      'shrink',
      'runs/swarm-seed-168',
      '--runs',
      '200',
      '--for',
      '1h',
    );
    const [, shrunk, whole] =
      /^Shrunk: +atomicity, in (\d+) events \(before: (\d+)\)$/m.exec(small.text) ?? [];
    expect(Number(shrunk)).toBeLessThan(Number(whole) / 10);
    expect(small.text).toMatch(/^ +\d members, 1?\d steps; /m);
    const replayed = await seedraft(folder, 'replay', 'runs/swarm-seed-168/shrunk');
    expect([replayed.code, replayed.text]).toEqual([
      10,
      expect.stringMatching(/^replayed: hash /m),
    ]);
    const explained = await seedraft(folder, 'explain', 'runs/swarm-seed-168/shrunk');
    expect([explained.code, explained.text.replaceAll(/\s+/g, ' ')]).toEqual([
      10,
      expect.stringMatching(
        /write \{"\d+":"commit"\}, which was lost when the member went down.* here the rule is broken/,
      ),
    ]);
    // The failure is saved with its page, which shows both runs after shrinking.
    expect(existsSync(path.join(folder, 'runs/swarm-seed-168/report.html'))).toBe(true);
    const drawn = await seedraft(folder, 'report', 'runs/swarm-seed-168', '--json');
    const { runs } = JSON.parse(drawn.text) as { runs: { name: string; rule: string }[] };
    expect(runs.map(({ name, rule }) => [name, rule])).toEqual([
      ['shrunk', 'atomicity'],
      ['raw', 'atomicity'],
    ]);
  });
});

test('the counter runs as a real cluster, and keeps what it counted', async () => {
  const members = await Promise.all(
    [1, 2, 3].map(async (id) => ({
      id,
      address: `127.0.0.1:${await freePort()}`,
      clientAddress: `127.0.0.1:${await freePort()}`,
    })),
  );
  const optionsOf = (own: (typeof members)[number]): CreateNodeOptions => ({
    ...own,
    peers: members.filter((member) => member !== own),
    data: path.join(place, `n${own.id}`),
    machine: () => new Counter(),
    config: { electionTimeoutMin: 200, electionTimeoutMax: 400, heartbeatInterval: 50 },
  });
  const endpoints = members.map(({ clientAddress }) => clientAddress);
  // A process forked by another test inherits this test's ports until it executes its own program.
  const start = (own: (typeof members)[number]) =>
    until('its ports', () =>
      createNode(optionsOf(own)).catch((error) => {
        if (error.code !== 'PORT_TAKEN') throw error;
        return null;
      }),
    );
  for (const total of [5, 10]) {
    const nodes = await Promise.all(members.map(start));
    const client = await connect({ endpoints });
    expect(await client.command(['add', 'visits', 2])).toBe(total - 3);
    expect(await client.command(['add', 'visits', 3])).toBe(total);
    expect(await client.query(['read', 'visits'])).toBe(total);
    await client.close();
    await Promise.all(nodes.map((node) => node.stop()));
  }
});

test('members of a program speak other protocols over the built-in machine', async () => {
  const ports = [await freePort(), await freePort()];
  const [one, two] = await Promise.all(
    ports.map((port, at) =>
      createNode({
        id: at + 1,
        address: `127.0.0.1:${port}`,
        peers: [{ id: 2 - at, address: `127.0.0.1:${ports[1 - at]}` }],
        data: path.join(place, `speaks-${at}`),
        apis: { raftnode: '127.0.0.1:0', distraft: '127.0.0.1:0' },
        apiOrigins: ['http://page.example'],
        config: { electionTimeoutMin: 200, electionTimeoutMax: 400, heartbeatInterval: 50 },
      }),
    ),
  );

  const put = { type: 'put', key: 'colour', value: 'blue' };
  await expect.poll(() => askRaftnode(one!.apis.raftnode!, put)).toMatchObject({ success: true });
  const read = async () => {
    const headers = { origin: 'http://page.example' };
    return (await fetch(`http://${two!.apis.distraft}/colour`, { headers })).json();
  };
  await expect.poll(read).toMatchObject({ key: 'colour', value: 'blue' });

  const refusals: readonly [listen: string, code: string, sentence: RegExp][] = [
    [
      one!.apis.raftnode!,
      'PORT_TAKEN',
      /^apis\.raftnode: Another process listens on 127\.0\.0\.1:/,
    ],
    [
      '192.0.2.1:7401',
      'ADDRESS_UNKNOWN',
      /^apis\.raftnode: 192\.0\.2\.1:7401 is not an address of/,
    ],
  ];
  for (const [raftnode, code, message] of refusals) {
    const refused = createNode({
      id: 3,
      address: '127.0.0.1:0',
      data: path.join(place, 'taken'),
      apis: { raftnode },
      insecure: true,
    });
    await expect(refused).rejects.toMatchObject({ code, message: expect.stringMatching(message) });
  }

  const before = one!.status();
  await two!.stop();
  // A status object that a program has kept does not change when a member stops.
  const isPresent = () => isDeepStrictEqual(before.problems, one!.status().problems);
  await expect.poll(isPresent).toBe(false);
  await one!.stop();
  await expect(askRaftnode(one!.apis.raftnode!, put)).rejects.toThrow(/ECONNREFUSED/);
});

/** Sends one object to a raftnode member, and returns its answer. */
async function askRaftnode(address: string, object: unknown): Promise<unknown> {
  const [host, port] = address.split(':') as [string, string];
  const socket = connectSocket(Number(port), host);
  socket.end(JSON.stringify(object));
  let received = '';
  for await (const piece of socket.setEncoding('utf8')) received += piece;
  return JSON.parse(received);
}

test('createNode refuses invalid options with a clear message', async () => {
  const base = {
    id: 1,
    address: '127.0.0.1:0',
    data: path.join(place, 'no'),
    machine: () => new Counter(),
  };
  const cases: readonly [Partial<CreateNodeOptions>, RegExp][] = [
    [{ address: 'here' }, /address: "here" is not host:port/],
    [{ address: '0.0.0.0:7101' }, /anyone who can reach it could act as a member\. Give secret/],
    [{ clientAddress: '0.0.0.0:7201' }, /anyone who can reach it could write\. Give tokens/],
    [{ peers: [{ id: 1, address: '127.0.0.1:1' }] }, /two members have the same id/],
    [
      { peers: [{ id: 2, address: '127.0.0.1:1' }], join: ['127.0.0.1:1'] },
      /give only one of them/,
    ],
    [{ apis: { redis: '127.0.0.1:0' } }, /without your state machine/],
  ];
  for (const [over, sentence] of cases) {
    await expect(createNode({ ...base, ...over })).rejects.toThrow(sentence);
  }
  const { machine: _, ...builtIn } = base;
  const invalidOptions: readonly [Record<string, string>, RegExp][] = [
    [{ redis: '6379' }, /apis\.redis: "6379" is not host:port/],
    [{ memcached: '127.0.0.1:0' }, /memcached is not an option\. Use one of raftnode, distraft/],
    [{ redis: '0.0.0.0:6379' }, /apis\.redis: anyone who can reach it could write\. Give tokens/],
  ];
  for (const [apis, sentence] of invalidOptions) {
    await expect(createNode({ ...builtIn, apis })).rejects.toThrow(sentence);
  }
  expect(existsSync(base.data)).toBe(false);
});

describe('init', () => {
  test('writes working files, prints the next steps, and never overwrites', async () => {
    const folder = path.join(place, 'fresh');
    mkdirSync(path.join(folder, 'node_modules'), { recursive: true });
    symlinkSync(TOP, path.join(folder, 'node_modules/seedraft'));
    symlinkSync(path.join(TOP, 'node_modules/zod'), path.join(folder, 'node_modules/zod'));
    const written = await seedraft(folder, 'init');
    expect([written.code, written.text]).toEqual([
      0,
      expect.stringMatching(/Next:\n.* fuzz +finds the bug/),
    ]);
    // The default time limit counts from the start of the process, and must not end these
    // campaigns.
    const now = performance.now.bind(performance);
    const clock = vi.spyOn(performance, 'now').mockImplementation(() => now() - 86_400_000);
    onTestFinished(() => clock.mockRestore());
    const fuzzed = await seedraft(folder, 'fuzz', '--workers', '1');
    expect([fuzzed.code, fuzzed.text]).toEqual([10, expect.stringMatching(/one seat a guest/)]);
    expect(fuzzed.text).toMatch(/violated in 1 run .*found without a cluster/s);
    const replayed = await seedraft(
      folder,
      'replay',
      /runs\/machine-seed-[\w-]+/.exec(fuzzed.text)![0],
    );
    expect([replayed.code, replayed.text]).toEqual([10, expect.stringContaining('replayed: hash')]);
    // It ends with the task in which the tenth run fails, not with its time limit.
    const seeded = await seedraft(folder, 'fuzz', 'scenarios', '--workers', '1');
    expect(seeded.text).toMatch(/violated in 1[0-3] runs/);
    rmSync(path.join(folder, 'seedraft.config.ts'));
    const again = await seedraft(folder, 'init');
    expect(again.code).toBe(64);
    expect(again.text).toMatch(
      /scenarios\/leader-crashes\.yaml, seedraft\.test\.ts, \.github\/workflows\/seedraft\.yml exist already; nothing was written/,
    );
    expect(existsSync(path.join(folder, 'seedraft.config.ts'))).toBe(false);
  });
});
