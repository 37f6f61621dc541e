/**
 * Proves that a member survives resource exhaustion. With a small heap it refuses writes before the
 * heap is full, accepts deletions, and restarts with the same heap. Idle clients cannot use up the
 * file descriptors that it needs.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect as dial, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { connect } from 'seedraft/client';
import { afterEach, expect, test } from 'vitest';
import { BIN } from '../../tools/command.ts';

const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-limits-'));
const members: ChildProcess[] = [];
const sockets: Socket[] = [];

afterEach(async () => {
  for (const socket of sockets.splice(0)) socket.destroy();
  for (const member of members.splice(0)) await end(member);
  rmSync(folder, { recursive: true, force: true, maxRetries: 9 });
});

async function end(member: ChildProcess): Promise<void> {
  if (member.exitCode !== null || member.signalCode !== null) return;
  const gone = once(member, 'exit');
  member.kill('SIGKILL');
  await gone;
}

interface Doors {
  readonly member: ChildProcess;
  readonly clients: string;
  readonly figures: string;
  readonly redis: number;
}

/** Starts one member after running `shell`, and waits until it is ready. */
async function serve(shell: string, environment: NodeJS.ProcessEnv = {}): Promise<Doors> {
  const flags = ['--bootstrap', '--cluster', 'one', '--data', path.join(folder, 'd')];
  const ports = ['--peer-listen', '--client-listen', '--http-listen'];
  const listen = ports.flatMap((port) => [port, '127.0.0.1:0']);
  const all = [BIN, 'serve', ...flags, ...listen, '--api', 'redis=127.0.0.1:0'];
  const member = spawn('sh', ['-c', `${shell}exec "$0" "$@"`, process.execPath, ...all], {
    stdio: ['ignore', 'ignore', 'pipe'],
    env: { ...process.env, NO_COLOR: '1', ...environment },
  });
  members.push(member);
  const output: string[] = [];
  const found = (what: RegExp): string => what.exec(output.join('\n'))?.[1] ?? '';
  await new Promise<void>((resolve, reject) => {
    createInterface({ input: member.stderr! }).on('line', (line) => {
      output.push(line);
      if (found(/serves redis at (\S+)/) !== '' && found(/(is leader)/) !== '') resolve();
    });
    member.once('exit', () => reject(new Error(output.join('\n'))));
  });
  const redis = Number(found(/serves redis at \S+:(\d+)/));
  return {
    member,
    clients: found(/clients at (\S+)/),
    figures: found(/metrics at (http:\/\/[^/]+)/),
    redis,
  };
}

async function page(listeners: Doors, name: string): Promise<string> {
  return await (await fetch(`${listeners.figures}/${name}`)).text();
}

test('with a small heap, writes are refused before it is full, deletions work, and the member restarts', async () => {
  const heap = { NODE_OPTIONS: '--max-old-space-size=96 --max-semi-space-size=4' };
  let listeners = await serve('', heap);
  let client = await connect({ endpoints: [listeners.clients] });
  let count = 0;
  const fill = async (): Promise<never> => {
    for (;;) {
      const puts = Array.from({ length: 1000 }, (_, at) => {
        const value = count + at + 1;
        return ['put', '', `key${value}`, value];
      });
      await client.batch(puts);
      count += puts.length;
    }
  };
  await expect(fill()).rejects.toMatchObject({
    code: 'STATE_LIMIT',
    message: expect.stringMatching(/delete what is no longer needed.*--max-old-space-size/s),
  });
  expect(count).toBeGreaterThan(20_000);
  await expect
    .poll(() => page(listeners, 'readyz'))
    .toMatch(/ready\n.*reached its share of the JavaScript heap/s);
  expect(await client.kv('').delete('key1')).toBeTruthy();
  await client.close();
  await end(listeners.member);

  listeners = await serve('', heap);
  client = await connect({ endpoints: [listeners.clients] });
  expect(await client.query(['get', '', 'key2'])).toMatchObject({ item: { value: 2 } });
  expect(await client.query(['get', '', 'key1'])).toEqual({ status: 'missing' });
  await client.close();
});

test('idle clients leave the descriptors that the store, peers and /metrics need', async () => {
  const listeners = await serve('ulimit -n 160; ');
  const client = await connect({ endpoints: [listeners.clients] });
  await client.kv().put('first', 1);
  const closed: Promise<unknown>[] = [];
  for (let i = 0; i < 250; i += 1) {
    const socket = dial(listeners.redis, '127.0.0.1').on('error', () => {});
    sockets.push(socket);
    closed.push(once(socket, 'close'));
  }
  await Promise.race(closed);
  // LevelDB begins its next log after 4 MiB.
  for (let i = 0; i < 60; i += 1) await client.kv().put('key', `${i % 10}`.repeat(100_000));
  await expect
    .poll(() => page(listeners, 'readyz'))
    .toMatch(/New clients are refused: .* raise the limit/);
  await expect
    .poll(() => page(listeners, 'metrics'))
    .toMatch(/^seedraft_problem\{.*CLIENTS_REFUSED/m);
  await client.close();
});
