/**
 * Proves, with real processes: a definition in a TypeScript file is served by three members, called
 * by a typed client, the command line and HTTP, outlives its leader, and is restored from a backup,
 * which no other machine opens.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { connect } from 'seedraft/client';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { describeCommand } from '../../../packages/replica/src/index.ts';
import { freePort } from '../../node/free-ports.ts';
import { BIN, runSeedraft } from '../../tools/command.ts';
import { runInProcess } from '../../tools/in-process.ts';
import { isReady, serve } from '../../tools/members.ts';
import { until } from '../../tools/until.ts';
import seats from './seats.ts';

const SEATS = path.join(import.meta.dirname, 'seats.ts');
const cwd = mkdtempSync(path.join(tmpdir(), 'served-'));
afterAll(() => rmSync(cwd, { recursive: true, force: true }));

async function seedraft(...words) {
  const run = words[0] === 'serve' ? runSeedraft : runInProcess;
  const { code, stdout, stderr } = await run({ cwd }, ...words);
  return { code, out: stdout, err: stderr };
}

async function clusterUp() {
  const words = ['cluster', 'up', '--machine', SEATS, '--api', 'http=0'];
  const up = spawn(process.execPath, [BIN, ...words], { cwd });
  const closed = once(up, 'close');
  onTestFinished(async () => {
    up.kill('SIGINT');
    await closed;
  });
  let output = '';
  for (const stream of [up.stdout, up.stderr]) stream.on('data', (text) => (output += text));
  await expect.poll(() => output).toContain('A cluster of 3 runs');
  return JSON.parse(readFileSync(path.join(cwd, '.seedraft/cluster.json'), 'utf8')).members;
}

/**
 * Returns the logged calls and the sessions that were opened for them. Other entries come at any
 * time: a client does not wait for the end of its session, and keeps it alive with empty batches.
 */
async function loggedCalls(client) {
  // After a linearizable query, the client's member has every acknowledged entry.
  await client.queries.free();
  const entries = await client.entries({ from: 1, to: (await client.status()).lastIndex });
  const isCall = ({ kind, body }) =>
    kind === 'batch' ? body.length > 0 : ['open session', 'command'].includes(kind);
  return entries.flatMap((entry) => describeCommand(entry) ?? []).filter(isCall);
}

test('served, called, the leader killed, a backup restored', async () => {
  const members = await clusterUp();
  const client = await connect({ endpoints: members.map((one) => one.client), machine: seats });
  onTestFinished(() => client.close());
  const patient = { timeout: 60_000 };

  expect(await client.commands.book({ seat: 1, guest: 'Ada' }, patient)).toBe(1);
  const opened = await seedraft('call', 'open', '{"$date": "2030-01-01"}');
  expect(opened).toEqual({ code: 0, out: '', err: '' });
  expect(await seedraft('call', 'book', '{"seat": 1, "guest": "Bob"}')).toEqual({
    code: 1,
    out: '',
    err: 'error: book was rejected: TAKEN {"by":"Ada"}\n',
  });
  const before = await loggedCalls(client);
  expect(before.length).toBeGreaterThanOrEqual(6);
  const invalid = await seedraft('call', 'book', '{"seat": 0, "guest": "Bob"}');
  expect([invalid.code, invalid.err]).toEqual([64, expect.stringContaining('input.seat')]);
  expect(await loggedCalls(client)).toEqual(before);
  expect(await seedraft('call', 'fre')).toMatchObject({
    code: 64,
    err: expect.stringContaining('Did you mean free'),
  });
  const put = await seedraft('kv', 'put', 'a', 'b');
  expect([put.code, put.err]).toEqual([64, expect.stringContaining('runs another machine')]);
  expect((await seedraft('status')).out).toContain('\nmachine seats, version 1\n');
  const free = await fetch(`http://${members[2].apis.http}/queries/free`);
  expect(await free.json()).toEqual({ result: 49 });

  const leader = await until('a leader', async () => (await client.status()).leader || null);
  process.kill(members[leader - 1].pid, 'SIGKILL');
  expect(await client.commands.book({ seat: 2, guest: 'Bob' }, patient)).toBe(2);
  const taken = client.commands.book({ seat: 2, guest: 'Cy' }, patient);
  await expect(taken).rejects.toMatchObject({ code: 'TAKEN', details: { by: 'Bob' } });
  expect((await seedraft('backup', 'seats.backup')).code).toBe(0);

  const [peer, clients, http] = await Promise.all(
    [0, 1, 2].map(async () => `127.0.0.1:${await freePort()}`),
  );
  const restore = ['restore', 'seats.backup', '--data', 'new', '--members', `1=${peer}/${clients}`];
  writeFileSync(
    path.join(cwd, 'other.ts'),
    `import { defineMachine } from 'seedraft';
     export default defineMachine({ name: 'other', state: () => ({}), commands: { a: () => 1 } });`,
  );
  for (const words of [
    [...restore, '--machine', 'other.ts'],
    ['cluster', 'up', '--directory', 'elsewhere', '--data', 'new', '--restore', 'seats.backup'],
  ]) {
    const { code, err } = await seedraft(...words);
    expect([code, err]).toEqual([
      64,
      expect.stringContaining('backup belongs to the machine seats'),
    ]);
    expect(existsSync(path.join(cwd, 'new'))).toBe(false);
  }
  expect((await seedraft(...restore, '--machine', SEATS)).out).toMatch(
    /serve --data \/\S*\/new --machine /,
  );

  const flags = ['--data', 'new', '--peer-listen', peer, '--client-listen', clients];
  const forgotten = await seedraft('serve', ...flags, '--http-listen', 'off');
  expect([forgotten.code, forgotten.err]).toEqual([
    64,
    expect.stringContaining('belongs to the machine seats'),
  ]);
  const restored = serve([...flags, '--http-listen', http], cwd, {
    SEEDRAFT_MACHINE: SEATS,
  });
  onTestFinished(() => restored.end('SIGTERM'));
  await expect.poll(() => isReady(http)).toBe(true);
  expect(JSON.parse((await seedraft('call', 'all', '--endpoints', clients)).out)).toEqual({
    seats: {
      $map: [
        [1, 'Ada'],
        [2, 'Bob'],
      ],
    },
    opens: { $date: '2030-01-01T00:00:00.000Z' },
  });
  expect(await (await fetch(`http://${http}/metrics`)).text()).toMatch(
    /^seedraft_state_bytes [1-9]/m,
  );
});
