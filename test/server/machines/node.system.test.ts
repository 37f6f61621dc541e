/**
 * Proves: a member with a user's machine keeps other machines away from its data, is monitored like
 * the built-in store, and is not stopped by commands of that store.
 */
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { defineMachine } from 'seedraft';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { decode } from '../../../packages/codec/src/index.ts';
import { loadMachine } from '../../../packages/server/src/load-machine.ts';
import { runInProcess } from '../../tools/in-process.ts';
import { freeAddress, startMember, startMembers, temporaryFolder } from '../../tools/members.ts';
import { findChromium, silentPages } from '../../viewer/browser.ts';
import { Counter } from './counter.ts';
import seats from './seats.ts';

const counter = (more) =>
  defineMachine({ state: () => ({ n: 0 }), commands: { add: (state) => ++state.n }, ...more });

const seedraft = (...words) => runInProcess({}, ...words);

const contentsOf = (data) =>
  readdirSync(data, { recursive: true })
    .map((name) => path.join(data, name))
    .map((file) => [file, statSync(file).isFile() && readFileSync(file, 'hex')]);

test('a member calls its machine, with a timeout and a signal', async () => {
  const node = await startMember({ machine: seats });
  expect(await node.commands.book({ seat: 1, guest: 'Ada' }, { timeout: Infinity })).toBe(1);
  expect(await node.queries.free(undefined, { mode: 'stale' })).toBe(49);
  expect(node.stateMachine.state.seats).toEqual(new Map([[1, 'Ada']]));

  const stop = new AbortController();
  const book = () => node.commands.book({ seat: 2, guest: 'Bob' }, { signal: stop.signal });
  const open = book();
  stop.abort();
  await expect(open).rejects.toMatchObject({ code: 'ABORTED', outcome: 'unknown' });
  await expect(book()).rejects.toMatchObject({ code: 'ABORTED', outcome: 'not applied' });
});

describe('a data directory', () => {
  async function writtenBy(machine, command) {
    const data = temporaryFolder();
    const node = await startMember({ data, machine });
    await node.propose(command);
    await node.stop();
    return data;
  }

  test('refuses other machines than its named one, unchanged', async () => {
    const data = await writtenBy(counter({ name: 'a' }), ['add']);
    const before = contentsOf(data);
    for (const machine of [counter({ name: 'b' }), counter(), () => new Counter(), undefined]) {
      await expect(startMember({ data, machine })).rejects.toMatchObject({
        code: 'IDENTITY_MISMATCH',
        message: expect.stringContaining('belongs to the machine a,'),
      });
    }
    expect(contentsOf(data)).toEqual(before);
    const node = await startMember({
      data,
      machine: counter({ name: 'a', version: 2, migrate: (state) => state }),
    });
    expect(await node.commands.add()).toBe(2);
  });

  test('can return to version 1 after a clean stop of version 2', async () => {
    const data = await writtenBy(counter(), ['add']);
    const second = await startMember({
      data,
      machine: counter({ version: 2, migrate: (state) => state }),
    });
    await second.commands.add();
    await second.stop();
    expect(await (await startMember({ data, machine: counter() })).commands.add()).toBe(3);
  });

  test('of an unnamed definition refuses the store, and takes a name', async () => {
    const data = await writtenBy(counter(), ['add']);
    await expect(startMember({ data })).rejects.toThrow('a definition without a name');
    const named = await startMember({ data, machine: counter({ name: 'a' }) });
    await named.commands.add();
    await named.stop();
    await expect(startMember({ data, machine: counter() })).rejects.toThrow('the machine a');
  });

  test('of the store refuses a definition, and opens as before', async () => {
    const data = await writtenBy(undefined, ['put', 'default', 'k', 1]);
    await expect(startMember({ data, machine: seats })).rejects.toThrow(
      'belongs to the key-value store',
    );
    const node = await startMember({ data });
    expect(await node.query(['get', 'default', 'k'])).toMatchObject({ item: { value: 1 } });
  });
});

test('a member with another machine cannot join', async () => {
  const first = await startMember({ machine: seats });
  for (const machine of [undefined, counter({ name: 'a' })]) {
    const joining = startMember({ machine, join: [first.clientAddress] });
    await expect(joining).rejects.toThrow('belongs to the machine seats');
  }
  expect(first.clusterSize).toBe(1);
});

test('key-value commands send nothing to a class that would throw', async () => {
  const node = await startMember({ machine: () => new Counter() });
  const at = ['--endpoints', node.clientAddress];
  for (const words of [
    ['kv', 'put', 'a', 'b'],
    ['lock', 'a'],
  ]) {
    expect((await seedraft(...words, ...at)).stderr).toContain('runs another machine');
  }
  expect((await seedraft('call', 'command', '["add", 2]', ...at)).stdout).toBe('2\n');
});

test('the port of probes shows no data, computes no digest, and closes with the member', async () => {
  const node = await startMember({ machine: seats, httpAddress: '127.0.0.1:0' });
  await node.commands.book({ seat: 1, guest: 'Lovelace' });
  const get = async (route) => (await fetch(`http://${node.httpAddress}${route}`)).text();

  const digest = vi.spyOn(node.stateMachine, 'digest');
  expect(await get('/readyz')).toBe('ready\n');
  expect(await get('/metrics')).toContain('seedraft_');
  expect([node.isLeader, digest.mock.calls]).toEqual([true, []]);
  for (const route of ['/', '/status', '/cluster', '/queries/all']) {
    expect(await get(route)).not.toContain('Lovelace');
  }

  const second = startMember({ httpAddress: node.httpAddress });
  await expect(second).rejects.toMatchObject({ code: 'PORT_TAKEN' });
  await node.stop();
  await expect(get('/healthz')).rejects.toThrow();
});

test('without a log, warnings and errors go to stderr, and nothing else', async () => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const node = await startMember({ machine: () => new Counter(), log: undefined });
  await node.propose(['add', 1]);
  expect(warn.mock.calls.join()).not.toMatch(/started|leads/);
  node.propose(['other']).catch(() => {});
  await node.stopped;
  expect(warn.mock.calls.join()).toMatch(/stopped \(MACHINE_ERROR\).*no command other/);
});

describe('a mistake in a definition', () => {
  const commands = { add: (state) => void Object.assign(state, { n: () => 1 }) };

  test('that cannot be stored is a problem in status, and fails backups and snapshots', async () => {
    const node = await startMember({ machine: counter({ commands }) });
    await node.commands.add();
    expect(node.status().problems).toContainEqual(
      expect.objectContaining({ code: 'STATE_UNSTORABLE' }),
    );
    expect(await node.backup()).toMatchObject({ code: 'MACHINE_ERROR' });

    await expect(node.snapshot()).rejects.toMatchObject({ code: 'MACHINE_ERROR' });
    await node.stop();
    expect(await node.stopped).toMatchObject({ code: 'STOPPED' });
  });

  test('such as a missing migrate is not called a bug of seedraft', async () => {
    const data = temporaryFolder();
    const first = await startMember({ data, machine: counter() });
    await first.commands.add();
    await first.snapshot();
    await first.stop();

    const second = await startMember({ data, machine: counter({ version: 2 }) });
    const sentence = expect.stringContaining('add migrate');
    expect(await second.stopped).toEqual({ code: 'MACHINE_ERROR', sentence });
  });
});

describe('a file for --machine', () => {
  const CLASS = 'class M { apply(n: number) { return n; } query() {} snapshot() {} restore() {} }';
  function load(text) {
    const file = path.join(temporaryFolder(), 'machine.ts');
    writeFileSync(file, `${CLASS}\n${text}`);
    return loadMachine(file);
  }

  test.each(['M', '() => new M()', '{ machine: () => new M() }'])('may export %s', async (code) => {
    expect((await load(`export default ${code};`)).create().apply(7)).toBe(7);
  });

  test.each([
    ['export { M };', /exports no state machine/],
    ['export default new M();', /exports no state machine/],
    ['export default async () => new M();', /remove async/],
    ['export default class { apply() {} };', /lacks the methods query, snapshot, restore/],
    ['export default () => { throw new Error("no"); };', /cannot be created: Error: no/],
    ['export default {', /machine\.ts:2:\d+: /],
  ])('is refused with %s', async (code, message) => {
    await expect(load(code)).rejects.toThrow(message);
  });
});

const chromium = findChromium();
describe.skipIf(chromium === null)('members with different versions', () => {
  let home = '';
  const page = silentPages(chromium, () => home);

  test('are named by status and by the page, which fits a phone', async () => {
    const name = 'seat-reservations';
    const httpAddress = '127.0.0.1:0';
    const first = await startMember({ machine: counter({ name }), httpAddress });
    const join = [first.clientAddress];
    const address = await freeAddress();
    await startMember({ machine: counter({ name, version: 2 }), join, address });
    await expect.poll(() => first.peers.map(({ role }) => role)).toEqual(['voter', 'voter']);

    const mixed = `different machines: ${name}, version 1 on n1; ${name}, version 2 on n2.`;
    const { stdout } = await seedraft('status', '--endpoints', first.clientAddress);
    expect(stdout.replace(/\s+/g, ' ')).toContain(mixed);

    home = `http://${first.httpAddress}/`;
    await page().setViewportSize({ width: 400, height: 800 });
    await page().goto(home);
    await expect.poll(() => page().textContent('main')).toContain(mixed);
    expect(await page().textContent('.members li')).toContain(`machine ${name}, version 1`);
    expect(await page().evaluate('document.documentElement.scrollWidth')).toBe(400);
  });
});

test('a result too large for the reply to a batch fails alone, and its command is applied', async () => {
  const commands = { add: (state) => ++state.n, large: (state) => `${++state.n}`.repeat(17 << 20) };
  const { client } = await startMembers(counter({ commands }), 1);
  const results = await client.batch([['add'], ['large'], ['add']]);
  expect(results.map(([bytes]) => decode(bytes).value)).toEqual([
    1,
    expect.stringContaining('larger than the 16 MiB'),
    3,
  ]);
});
