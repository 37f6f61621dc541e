/**
 * Proves that a local cluster works as the README shows: real processes that other commands find
 * without an address, and that leave nothing behind.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { connect as connectTo } from 'seedraft/client';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { freePorts } from '../node/free-ports.ts';
import { BIN } from '../tools/command.ts';
import { runInProcess } from '../tools/in-process.ts';
import { temporaryFolder } from '../tools/members.ts';

const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-up-'));
const lines: string[] = [];
let up: ChildProcess;
/** The first member's port for raftnode's clients; the others have the next two. */
let api: number;

const command = (...words: string[]) => runInProcess({ cwd: folder }, ...words);

/** Resolves once a line of the cluster's output matches. */
function output(what: RegExp): Promise<void> {
  return new Promise((resolve, reject) => {
    if (lines.some((line) => what.test(line))) return resolve();
    const listen = (line: string) => what.test(line) && resolve();
    listeners.add(listen);
    up.once('exit', () => reject(new Error(`it ended first:\n${lines.join('\n')}`)));
  });
}
const listeners = new Set<(line: string) => unknown>();

const file = path.join(folder, '.seedraft', 'cluster.json');

function runningMembers(): {
  pid: number;
  data: string;
  client: string;
  apis: Record<string, string>;
}[] {
  return JSON.parse(readFileSync(file, 'utf8')).members;
}

beforeAll(async () => {
  api = await freePorts(3);
  up = spawn(process.execPath, [BIN, 'cluster', 'up', '--api', `raftnode=${api}`], {
    cwd: folder,
    env: { ...process.env, NO_COLOR: '1' },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  for (const stream of [up.stdout!, up.stderr!]) {
    createInterface({ input: stream }).on('line', (line) => {
      lines.push(line);
      for (const listen of listeners) listen(line);
    });
  }
  await output(/A cluster of 3 runs/);
  await output(/is leader in term/);
});

afterAll(() => {
  up.kill('SIGKILL');
  rmSync(folder, { recursive: true, force: true });
});

test('the other commands find it, and can write, read, monitor and administer it', async () => {
  expect(await command('kv', 'put', 'greeting', 'hello')).toMatchObject({ code: 0 });
  expect(await command('kv', 'get', 'greeting')).toMatchObject({ code: 0, stdout: 'hello\n' });
  expect(await command('kv', 'get', 'nothing')).toEqual({
    code: 1,
    stdout: '',
    stderr: 'there is no such key\n',
  });
  expect(await command('kv', 'cas', 'greeting', 'x', '--expect', 'y')).toMatchObject({ code: 1 });
  expect(await command('kv', 'incr', 'visits', '5')).toMatchObject({ code: 0, stdout: '5\n' });
  expect(await command('kv', 'expire', 'visits', '1h')).toMatchObject({ code: 0 });
  expect(await command('kv', 'expire', 'nothing', '1h')).toMatchObject({ code: 1 });
  const { stdout } = await command('status', '--json');
  const { leader, members } = JSON.parse(stdout);
  expect(members.map(({ id }: { id: number }) => id)).toEqual([1, 2, 3]);
  const next = (leader % 3) + 1;
  await expect
    .poll(async () => (await command('leader', 'transfer', `${next}`, '--json')).stdout)
    .toBe(`{"leader":${next}}\n`);
});

test('bytes that are text are shown as text, other bytes in base64', async () => {
  const client = await connectTo({ endpoints: runningMembers().map((one) => one.client) });
  try {
    const values = {
      1: Buffer.from('schön'),
      2: Buffer.from([0xff, 0x00]),
      3: Buffer.from('\u0007'),
    };
    for (const [key, value] of Object.entries(values)) await client.kv().put(`bytes/${key}`, value);
  } finally {
    await client.close();
  }
  const { stdout } = await command('kv', 'scan', 'bytes/');
  expect(stdout.split('\n')).toEqual([
    'bytes/1\tschön',
    'bytes/2\t{"base64":"/wA="}',
    'bytes/3\t{"base64":"Bw=="}',
    '',
  ]);
  const one = await command('kv', 'get', 'bytes/2');
  expect(one.stdout).toBe('{"base64":"/wA="}\n');
});

test('an id is reserved once per address, and is invalid after its removal', async () => {
  const ticket = () => command('member', 'ticket', '127.0.0.1:1', '--json');
  // Not beside the tickets: while a change is in flight, that is the answer.
  const leaving = await command('member', 'leave-joint');
  expect(leaving).toMatchObject({ code: 69, stderr: expect.stringMatching(/NOT_JOINT/) });
  const given = await Promise.all([ticket(), ticket()]);
  const [one, other] = given.map(({ stdout }) => JSON.parse(stdout));
  expect(one).toMatchObject({ clusterId: 'local', reservedId: 4, raftAddr: '127.0.0.1:1' });
  expect([one.reservedId, one.start]).toEqual([other.reservedId, other.start]);
  expect(one.start).toMatch(/serve --join 127.* --id 4 --learner --peer-listen 127\.0\.0\.1:1 /);
  expect(await command('member', 'remove', '4')).toMatchObject({ code: 0 });
  const gone = await command('member', 'join', '4');
  expect([gone.code, gone.stderr]).toEqual([69, expect.stringMatching(/NO_TICKET/)]);
});

test('an unknown id is refused at once, and start commands for one machine share no port', async () => {
  const unknown = await command('member', 'join', '77', '--timeout', '55s');
  expect(unknown).toMatchObject({
    code: 69,
    stderr: expect.stringMatching(/UNKNOWN_MEMBER: .*77/),
  });
  expect(unknown.stderr).not.toMatch(/It may have taken effect/);
  const ports: string[] = [];
  for (const port of [17_500, 17_600]) {
    const { stdout } = await command('member', 'ticket', `127.0.0.1:${port}`, '--json');
    const { start, reservedId } = JSON.parse(stdout);
    ports.push(...[...start.matchAll(/-listen (\S+)/g)].map(([, at]) => at));
    expect(await command('member', 'remove', `${reservedId}`)).toMatchObject({ code: 0 });
  }
  const at = [17_500, 17_501, 17_502, 17_600, 17_601, 17_602];
  expect(ports).toEqual(at.map((port) => `127.0.0.1:${port}`));
});

test('debug reads the directory of a member while it runs, and changes nothing there', async () => {
  const [member] = runningMembers();
  const [shown, entries, held, node] = await Promise.all([
    command('debug', 'persisted', member!.data, '--json'),
    command('debug', 'entries', member!.data),
    command('debug', 'entries', member!.client, '--json'),
    command('debug', 'node', member!.client),
  ]);
  const { identity, verdict, hardState, configuration } = JSON.parse(shown.stdout);
  expect(identity).toMatchObject({ clusterId: 'local', id: 1, name: 'n1' });
  expect(verdict).toBe('intact');
  expect(hardState.term).toBeGreaterThan(0);
  expect(configuration.members).toHaveLength(3);
  const lines = held.stdout.trimEnd().split('\n');
  expect(lines.map((line) => JSON.parse(line).index)).toEqual(lines.map((_, at) => at + 1));
  expect(held.stdout).toMatch(/"what":\["put","default","greeting","hello"/);
  expect(node.stdout).toMatch(
    /^node +1 \(n1\) of cluster local.*\nrole +\w+ in term \d+\nleader +/,
  );
  expect(entries.stdout).toMatch(/\["put","default","greeting","hello"/);
  expect(await command('debug', 'persisted', folder)).toMatchObject({ code: 64 });
  expect(await command('kv', 'get', 'greeting')).toMatchObject({ stdout: 'hello\n' });
});

test("another system's clients are served at the ports that were asked for, and cluster.json names them", async () => {
  const ask = async (port: number, request: unknown) => {
    const socket = connect(port, '127.0.0.1').setEncoding('utf8');
    socket.write(JSON.stringify(request));
    let whole = '';
    for await (const part of socket) whole += part;
    return JSON.parse(whole);
  };
  const put = { type: 'put', key: 'from', value: 'raftnode' };
  expect(await ask(api + 1, put)).toMatchObject({ success: true });
  for (const [at, { apis }] of runningMembers().entries()) {
    expect(apis).toEqual({ raftnode: `127.0.0.1:${api + at}` });
    const { data } = await ask(api + at, { type: 'get', key: 'from' });
    expect(data.value).toBe('raftnode');
  }
  const output = await command('kv', 'get', 'from');
  expect(output).toMatchObject({ code: 0, stdout: 'raftnode\n' });
});

test('a second cluster in the same folder is refused, and a missing cluster is reported', async () => {
  const second = await command('cluster', 'up');
  expect(second.code).toBe(64);
  expect(second.stderr).toMatch(/already running in this directory/);
  const nowhere = await command('kv', 'get', 'x', '--endpoints', '127.0.0.1:1', '--timeout', '1s');
  expect(nowhere.code).toBe(69);
  expect(nowhere.stderr).toMatch(/127\.0\.0\.1:1/);
});

test('all taken ports are named before anything starts, with their owners', async () => {
  const elsewhere = temporaryFolder();
  const [, second] = runningMembers();
  const at = Number(second!.client.split(':')[1]);
  const { code, stderr } = await runInProcess(
    { cwd: elsewhere },
    'cluster',
    'up',
    '--api',
    `redis=${at}`,
  );
  expect(code).toBe(64);
  expect(stderr).toMatch(/no member was started/);
  const who = process.platform === 'linux' ? ` by process ${second!.pid} \\(node .*seedraft` : '';
  expect(stderr).toMatch(new RegExp(`127.0.0.1:${at} \\(redis at n1\\) is taken${who}`));
  expect(stderr).toMatch(/Give --api other ports/);
  expect(stderr).not.toMatch(/are left|exit code/);
  // The third port of a member is for its metrics.
  const one = await runInProcess(
    { cwd: elsewhere },
    'cluster',
    'up',
    '-n',
    '1',
    '--port',
    `${at - 2}`,
  );
  expect(one.stderr).toMatch(new RegExp(`127.0.0.1:${at} \\(metrics at n1\\) is taken`));
  expect(one.stderr).toMatch(/give another --port/);
});

test('status shows what is known of a killed member, and a restart command that works', async () => {
  const [first] = runningMembers();
  process.kill(first!.pid, 'SIGKILL');
  await output(
    /n1 was ended by SIGKILL; 2 of 3 are left, which is still a majority\. Start it again/,
  );
  await expect.poll(async () => (await command('status')).code).toBe(0);
  const { stdout } = await command('status');
  expect(stdout).toMatch(/^1 +n1 +no answer +voter( +\?){7} +127\.0\.0\.1:\d+$/m);
  expect(stdout).toMatch(
    /n1 does not answer: nothing listens at .*start it again.*\n {2}\S.* serve --data /,
  );
  expect(stdout).toMatch(/2 of 3 voters answer, a majority/);
  const { members } = JSON.parse((await command('status', '--json')).stdout);
  expect(members[0]).toMatchObject({
    id: 1,
    name: 'n1',
    vote: 'voter',
    unreachable: expect.stringMatching(/ECONNREFUSED/),
  });
  const line = /^ {2}(\S.* serve .*)$/m.exec(stdout)![1]!;
  const again = spawn('sh', ['-c', `exec ${line}`], { cwd: folder, stdio: 'ignore' });
  try {
    await expect
      .poll(async () => (await command('status')).stdout)
      .toMatch(/^1 +n1 +(follower|leader)/m);
  } finally {
    const gone = new Promise((resolve) => again.once('exit', resolve));
    again.kill('SIGTERM');
    await gone;
  }
});

test('Ctrl-C stops every member and leaves nothing behind', async () => {
  const members = runningMembers();
  const ended = new Promise((resolve) => up.once('exit', resolve));
  up.kill('SIGINT');
  expect(await ended).toBe(0);
  expect(existsSync(file)).toBe(false);
  for (const { pid, data } of members) {
    expect(() => process.kill(pid, 0)).toThrow(/ESRCH/);
    expect(existsSync(data)).toBe(false);
  }
});
