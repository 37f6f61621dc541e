/**
 * Proves, with real processes in three time zones and locales, under load and kill -9: a definition
 * with tables is upgraded, rolled back and migrated without losing or changing a write; a bad
 * handler fails only its own call; and a member with a wrong row on its disk recovers from the
 * others.
 *
 * The tests share one cluster. `OTHER_NODES=/a/bin/node,/b/bin/node` runs members 2 and 3 on those.
 */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { ClassicLevel } from 'classic-level';
import { connect } from 'seedraft/client';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { encodeRequest } from '../../../packages/machine/src/index.ts';
import { openRow, sealRow } from '../../../packages/store/src/rows/sealed-row.ts';
import { runInProcess } from '../../tools/in-process.ts';
import { freeAddress, isReady, serve, statusAt } from '../../tools/members.ts';
import { until } from '../../tools/until.ts';
import payments, { withCents } from './payments.ts';

const NODES = [process.execPath, ...(process.env.OTHER_NODES?.split(',') ?? [])];
const HOSTS = [
  { TZ: 'Pacific/Auckland', LC_ALL: 'en_US.UTF-8' },
  { TZ: 'Europe/Stockholm', LC_ALL: 'sv_SE.UTF-8' },
  { TZ: 'America/St_Johns', LC_ALL: 'de_DE.UTF-8' },
];
const MACHINE = path.join(import.meta.dirname, 'payments.ts');
/** A handler gets a quarter of it, which must suffice on a busy machine. */
const ELECTION_TIMEOUT = '2s';
const PATIENCE = 120_000;

const cwd = mkdtempSync(path.join(tmpdir(), 'deployments-'));
const members = [];
const load = { isOn: true, pause: 20, calls: 0, acknowledged: new Map(), errors: [], clients: [] };
let client;

async function addMember() {
  const [peer, clients, http] = await Promise.all([0, 1, 2].map(freeAddress));
  const id = members.length + 1;
  members.push({ id, peer, clients, http, data: path.join(cwd, `n${id}`), release: 'first' });
  return members.at(-1);
}

function start(member, ...flags) {
  const { id, peer, clients, http, data, release } = member;
  const listen = ['--peer-listen', peer, '--client-listen', clients, '--http-listen', http];
  member.process = serve(
    [
      '--machine',
      MACHINE,
      '--data',
      data,
      ...listen,
      '--election-timeout',
      ELECTION_TIMEOUT,
      ...flags,
    ],
    cwd,
    { ...HOSTS[id - 1], PAYMENTS_RELEASE: release },
    NODES[id - 1],
  );
}

async function ready(member) {
  // A start takes seconds, in which the full load would only cost processor time.
  load.pause = 500;
  await member.process.said(/started as member/);
  load.pause = 20;
  await until(
    `n${member.id}`,
    () => isReady(member.http),
    () => member.process.output,
  );
}

function acknowledgements(count) {
  const { acknowledged, errors } = load;
  const goal = acknowledged.size + count;
  return until('more payments', () => acknowledged.size >= goal || errors.length > 0);
}

async function pay() {
  while (load.isOn) {
    const call = ++load.calls;
    await client.commands.pay({ call, amount: call % 97 }).then(
      ({ id, receipt }) => load.acknowledged.set(id, receipt),
      (error) => load.errors.push(error),
    );
    // Sets the rate.
    await sleep(load.pause);
  }
}

const leader = () =>
  until('a leader', async () => {
    const all = await Promise.all(members.map(({ http }) => statusAt(http)));
    return members[all.findIndex((status) => status?.role === 'leader')];
  });

const lead = (member) =>
  until(`n${member.id} to lead`, async () => {
    if ((await leader()) === member) return true;
    await client.transfer(member.id).catch(() => {});
    return false;
  });

/** Kills and replaces one member after the other, beginning with the leader, which leads again. */
async function deploy(release) {
  const first = await leader();
  for (const member of [first, ...members.filter((other) => other !== first)]) {
    await member.process.end('SIGKILL');
    member.release = release;
    start(member);
    await ready(member);
    await acknowledgements(5);
  }
  await lead(first);
  await acknowledgements(10);
}

/** Resolves with the statuses once all are at one entry. */
function converged() {
  return until('one applied index', async () => {
    const all = await Promise.all(members.map(({ http }) => statusAt(http)));
    const isDone = (one) => one?.stateDigest && one.appliedIndex === all[0]?.appliedIndex;
    return all.every(isDone) && all;
  });
}

async function expectEqualDigests() {
  const digests = (await converged()).map(({ stateDigest }) => stateDigest);
  expect(digests).toEqual(digests.map(() => digests[0]));
}

beforeAll(async () => {
  for (const _ of HOSTS) await addMember();
  const list = members.map(({ id, peer, clients }) => `${id}=${peer}/${clients}`).join();
  for (const one of members)
    start(one, '--bootstrap', '--cluster', 'c', '--id', `${one.id}`, '--members', list);
  await Promise.all(members.map(ready));
  const endpoints = members.map(({ clients }) => clients);
  client = await connect({ endpoints, machine: payments, timeouts: { call: PATIENCE } });
  load.clients = [pay(), pay(), pay()];
});

afterAll(async () => {
  load.isOn = false;
  await client?.close({ within: 0 });
  await Promise.all(members.map((member) => member.process.end('SIGKILL')));
  rmSync(cwd, { recursive: true, force: true });
});

test('each member leads in turn, on disk without a flag, and their differences alarm nobody', async () => {
  for (const member of members) {
    await lead(member);
    await acknowledgements(10);
    expect(readdirSync(member.data)).toContain('rows-000001');
  }
  const receipts = [...load.acknowledged.values()];
  expect(new Set(receipts.map(({ localTime }) => /GMT\S+/.exec(localTime)[0])).size).toBe(3);
  expect(new Set(receipts.map(({ order }) => order))).toEqual(new Set([-1, 1]));

  const hosts = await Promise.all(members.map(async ({ http }) => (await statusAt(http)).host));
  expect(new Set(hosts.map(({ node }) => node)).size).toBe(NODES.length);
  const page = await (await fetch(`http://${members[0].http}/cluster`)).json();
  expect(page.advice.join()).not.toContain('differ');
});

test('a handler that throws, one that never returns and one that writes 100 MB fail alone', async () => {
  const { crash, spin, store } = client.commands;
  const ended = await Promise.allSettled([crash(), spin(), store(100)]);
  expect(ended.map(({ reason }) => reason?.message)).toEqual([
    'crash was rejected: MACHINE_ERROR: Error: out of order',
    expect.stringContaining('LIMIT_EXCEEDED: it has not returned within 500 ms'),
    expect.stringContaining('LIMIT_EXCEEDED'),
  ]);
  await acknowledgements(10);
  expect([load.errors, await client.queries.total('stored')]).toEqual([[], undefined]);
  const logs = () => members.map((member) => member.process.output).join('');
  await expect
    .poll(logs)
    .toMatch(/The command crash failed.*out of order\n +at .*payments\.ts:\d+/);
});

test('upgraded, rolled back and migrated, no acknowledged write is lost or changed', async () => {
  await deploy('corrected');
  await deploy('first');
  await deploy('cents');
  await until('the end of the migration', async () => {
    const { version, tables } = (await client.status()).rows;
    return version === 2 && tables.every(({ migratedRows }) => migratedRows === null);
  });
  load.isOn = false;
  await Promise.all(load.clients);
  expect(load.errors).toEqual([]);

  const receipts = [...load.acknowledged.values()].sort((one, other) => one.call - other.call);
  const releases = receipts.map(({ release }) => release).join(' ');
  expect(releases).toMatch(/^first .*corrected .*first .*cents$/);
  const { stdout } = await runInProcess(
    {},
    'rows',
    'export',
    'receipts',
    '--endpoints',
    members[0].clients,
  );
  const stored = stdout
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));
  expect(new Map(stored.map(({ key, row }) => [key, row]))).toEqual(
    new Map(Array.from(load.acknowledged, ([id, receipt]) => [id, withCents(receipt)])),
  );
  expect(await client.queries.total('paid')).toBe(
    receipts.reduce((sum, { amount }) => sum + amount, 0),
  );
  await expectEqualDigests();
}, 600_000);

test('the commands of a batch that overflows its entry take effect once', async () => {
  const answers = await client.batch(Array.from({ length: 6 }, () => encodeRequest('store', 1)));
  const ran = answers.filter(([, code]) => code === undefined).length;
  expect(answers.map(([, code]) => code).slice(ran)).toEqual(Array(6 - ran).fill('TRY_AGAIN'));
  expect([ran > 0 && ran < 6, await client.queries.total('stored')]).toEqual([true, ran]);

  // The client batches these, and sends again those that did not fit.
  await Promise.all(Array.from({ length: 6 }, () => client.commands.store(1)));
  expect(await client.queries.total('stored')).toBe(ran + 6);
});

test('a new member gets the rows, and its state limit refuses only what would add to them', async () => {
  for (const { clients } of members) await client.snapshot({ address: clients });
  const joining = await addMember();
  joining.release = 'cents';
  start(joining, '--join', members[0].clients, '--max-state', '5MiB');
  await joining.process.said(/members as of entry \d+: 1, 2, 3, 4\n/);
  await expectEqualDigests();

  const codeOfStore = () => client.commands.store(1).catch(({ code }) => code);
  await expect.poll(codeOfStore).toBe('STATE_LIMIT');
  await client.commands.purge();
  await expect.poll(codeOfStore).toBe(undefined);
});

const earlier = (bytes) =>
  Buffer.from(Buffer.from(bytes).toString('latin1').replace('mark 1', 'mark 0'), 'latin1');

test.each([
  ['an old', (key, bytes) => sealRow(key, earlier(openRow(key, bytes).value))],
  ['a flipped', (_, bytes) => earlier(bytes)],
])('%s row stops its member, which then recovers from the others', async (_, damage) => {
  const member = members[2];
  await client.commands.mark('mark 0');
  await client.commands.mark('mark 1');
  await converged();
  await client.snapshot({ address: member.clients });
  await member.process.end('SIGTERM');

  const folder = readdirSync(member.data)
    .filter((name) => /^rows-\d+$/.test(name))
    .sort()
    .at(-1);
  const rows = new ClassicLevel(path.join(member.data, folder), {
    valueEncoding: 'buffer',
    compression: false,
  });
  const found = (await rows.iterator().all()).filter(([, bytes]) => bytes.includes('mark 1'));
  expect(found).toHaveLength(1);
  await rows.put(found[0][0], damage(...found[0]));
  await rows.close();

  start(member);
  // While the member is loading, its client asks another one, and the row stays unread. If its
  // check of all rows is quicker than the query, it stops serving, and is repaired without a restart.
  while (!/STATE_DAMAGED|STATE_CORRUPT/.test(member.process.output)) {
    const own = await connect({
      endpoints: [member.clients],
      machine: payments,
      timeouts: { connect: PATIENCE, call: PATIENCE },
    });
    // A member that has dropped its rows answers a stale query without them.
    expect(await own.queries.total('mark', { mode: 'stale' })).not.toBe('mark 0');
    await own.close({ within: 0 });
  }
  if (member.process.output.includes('STATE_DAMAGED'))
    await member.process.said(/restarting, so that the other members can replace/);
  await expectEqualDigests();
  await lead(member);
  expect(await client.queries.total('mark')).toBe('mark 1');
});
