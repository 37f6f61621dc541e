/**
 * Proves that examples/multi-paxos keeps its promises on three processes, under kills and
 * partitions.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { connectProtocol } from 'seedraft';
import { checkLinearizability, kv } from 'seedraft/check';
import { expect, onTestFinished, test } from 'vitest';
import { ROOT } from '../mutants/root.ts';
import { freePorts } from '../node/free-ports.ts';
import { TcpProxy } from '../node/proxy.ts';
import { BIN } from '../tools/command.ts';
import { runInProcess } from '../tools/in-process.ts';
import { temporaryFolder } from '../tools/members.ts';
import { until } from '../tools/until.ts';

const NAMES = ['n1', 'n2', 'n3'];
const CONFIG = path.join(ROOT, 'examples/multi-paxos/seedraft.config.ts');
const SECRET = 'sixteen characters';
const listOf = (portOf) => NAMES.map((name) => `${name}=127.0.0.1:${portOf(name)}`).join();

/** Each link between members goes through a proxy. Clients reach all members at all times. */
async function startCluster() {
  const [cwd, first] = [temporaryFolder(), await freePorts(3)];
  const portOf = (name) => first + NAMES.indexOf(name);
  writeFileSync(path.join(cwd, 'secret'), `${SECRET}\n`);
  const proxies = new Map(
    NAMES.flatMap((from) => NAMES.map((to) => [from + to, new TcpProxy(() => portOf(to))])),
  );
  for (const proxy of proxies.values()) {
    await proxy.listen();
    onTestFinished(() => proxy.close());
  }
  const [children, ballots] = [new Map(), []];
  const start = (name, ...more) => {
    const members = listOf((to) => proxies.get(name + to).port);
    const flags = `protocol serve ${name} --data ${name} --members ${members} --listen 127.0.0.1:${portOf(name)} --secret-file secret --log-level debug --log-format json`;
    const child = spawn(process.execPath, [BIN, ...flags.split(' '), '--config', CONFIG, ...more], {
      cwd,
    });
    child.stderr.on('data', (text) => {
      for (const [, ballot] of String(text).matchAll(/leads with ballot (\d+)/g))
        ballots.push(Number(ballot));
    });
    onTestFinished(() => void child.kill('SIGKILL'));
    children.set(name, child);
    return child;
  };
  return {
    cwd,
    portOf,
    start,
    leader: () => `n${Math.max(...ballots) % 10}`,
    kill: (name, signal = 'SIGKILL') =>
      children.get(name).kill(signal) && once(children.get(name), 'exit'),
    linksOf: (name) =>
      [...proxies].filter(([ends]) => ends.includes(name)).map(([, proxy]) => proxy),
  };
}

test('the history is linearizable, and every acknowledged append is kept once', async () => {
  const { cwd, portOf, start, leader, kill, linksOf } = await startCluster();
  for (const name of NAMES) start(name, '--bootstrap');
  const members = Object.fromEntries(NAMES.map((name) => [name, `127.0.0.1:${portOf(name)}`]));
  const client = await connectProtocol({ members, secret: SECRET, timeout: 120_000 });
  onTestFinished(() => client.close());

  const history = [];
  let [position, isOver] = [0, false];
  const load = Promise.all(
    ['append', 'append', 'put', 'get', 'get'].map(async (f, process) => {
      for (let n = 0; !isOver; n += 1) {
        const invoked = position++;
        const input = { key: f === 'put' || n % 2 ? 'register' : 'list', value: `${invoked};` };
        const output = await client.call({ f, input, to: NAMES[n % 3], retry: true });
        history.push({ process, f, input, output, invoked, returned: position++ });
        // The pause only limits the load.
        await pause(10);
      }
    }),
  );
  const appends = () => history.filter(({ f, input }) => f === 'append' && input.key === 'list');
  const progress = (before = appends().length) =>
    until('more writes', () => appends().length > before + 5);
  const replaced = (old) => until('another leader', () => leader() !== old).then(() => progress());

  await progress();
  for (const [strike, heal] of [
    ['cut', 'join'],
    ['lose', 'restore'],
  ]) {
    const isolated = leader();
    for (const link of linksOf(isolated)) link[strike]();
    await replaced(isolated);
    for (const link of linksOf(isolated)) link[heal]();
    // Now only the member that was cut off can complete a majority.
    const killed = leader();
    await kill(killed);
    await replaced(killed);
    start(killed);
  }
  await progress();
  await Promise.all(NAMES.map((name) => kill(name)));
  for (const name of ['n1', 'n2']) start(name);
  await progress();
  isOver = true;
  await load;
  expect(checkLinearizability(history, kv()).verdict).toBe('ok');

  const flags = `protocol call get {"key":"list"} --members ${listOf(portOf)} --secret-file secret --to n3 --read-only --retry --timeout 2m`;
  const { stdout } = await runInProcess({ cwd }, ...flags.split(' '));
  expect(JSON.parse(stdout).match(/\d+;/g).sort()).toEqual(
    appends()
      .map(({ input }) => input.value)
      .sort(),
  );

  expect(await kill('n2', 'SIGTERM')).toEqual([0, null]);
  const second = start('n1');
  expect(String(await once(second.stderr, 'data'))).toContain('n1 is in use by another process');
}, 300_000);

test.each([
  [
    'protocol serve n1 --data d --insecure --members n1=a:1 --peer-cert c --peer-key k --peer-ca c',
    '--peer-cert c',
  ],
  ['protocol call get --members n1=a:1 --peer-cert c --peer-key k --peer-ca c', '--peer-cert c'],
  ['protocol call get --members n1=a:1,n1=a:2', 'name each member once'],
  ['protocol call get --members n1=a:1 --to n2', 'n2 is not a member'],
  ['protocol serve n1 --data d --members n1=a:1', 'has no seedraft.config.ts'],
  ['protocol serve n1 --data d --bootstrap --members n1=a:1 --config gone.ts', 'gone.ts'],
])('%s is a usage error', async (line, message) => {
  const { code, stderr } = await runInProcess({ cwd: temporaryFolder() }, ...line.split(' '));
  expect([code, stderr]).toEqual([64, expect.stringContaining(message)]);
});
