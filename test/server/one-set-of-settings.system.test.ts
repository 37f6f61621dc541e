/**
 * Proves that when the flags do not match the directory or cluster, a start either does what was
 * intended, or names the cause and a remedy that works as printed.
 */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';
import { afterAll, expect, test } from 'vitest';
import { EXIT } from '../../packages/support/src/exit-codes.ts';
import { freePorts } from '../node/free-ports.ts';
import { BIN } from '../tools/command.ts';
import { isReady, type MemberProcess, serve, statusAt } from '../tools/members.ts';
import { until } from '../tools/until.ts';

const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-settings-'));
const running: MemberProcess[] = [];
afterAll(async () => {
  await Promise.all(running.map((member) => member.end('SIGKILL')));
  rmSync(folder, { recursive: true, force: true });
});

function startServing(...flags: string[]): MemberProcess {
  const member = serve(flags, folder);
  running.push(member);
  return member;
}

test('a lone survivor that continues at a new address has that address recorded', async () => {
  const base = await freePorts(20);
  const at = (home: number, kind: number) => `127.0.0.1:${base + 10 * home + kind}`;
  const [peer, client, metrics] = [at(1, 0), at(1, 1), at(1, 2)];
  const old = ['--peer-listen', at(0, 0), '--client-listen', at(0, 1), '--http-listen', at(0, 2)];
  const member = startServing('--data', 'alone', '--bootstrap', '--cluster', 'green', ...old);
  await until('it has begun', () => isReady(at(0, 2)));
  await member.end('SIGKILL');
  const words = ['debug', 'force-configuration', 'alone', '--yes', '--json'];
  const { stdout } = await promisify(execFile)(
    process.execPath,
    [BIN, ...words, '--peer', peer, '--client', client],
    { cwd: folder },
  );
  const { start } = JSON.parse(stdout) as { readonly start: string };
  const flags = start.slice(start.indexOf(' serve ') + ' serve '.length).split(' ');
  startServing(...flags, '--http-listen', metrics);
  await until('the log says where it is', async () => {
    const [only] = (await statusAt(metrics))?.configuration.members ?? [];
    return only?.peerAddress === peer && only.clientAddress === client;
  });
});

test('a member that was added to --members of a running cluster is told how to join; the directory of another cluster is refused', async () => {
  const base = await freePorts(50);
  const at = (id: number, kind: number) => `127.0.0.1:${base + 10 * id + kind}`;
  const home = (id: number) => [
    '--data',
    `d${id}`,
    '--peer-listen',
    at(id, 0),
    '--client-listen',
    at(id, 1),
    '--http-listen',
    at(id, 2),
  ];
  const list = (...ids: number[]) => ids.map((id) => `${id}=${at(id, 0)}/${at(id, 1)}`).join();
  const first = (cluster: string, id: number, ...ids: number[]) => [
    '--bootstrap',
    '--cluster',
    cluster,
    '--id',
    `${id}`,
    '--members',
    list(...ids),
  ];
  startServing(...home(1), ...first('red', 1, 1));
  await until('red has begun', () => isReady(at(1, 2)));

  const late = startServing(...home(2), ...first('red', 2, 1, 2));
  expect(await late.ended).not.toBe(0);
  const [, address] = /without member 2: to let it join, start it with --join (\S+)/.exec(
    late.output,
  )!;
  startServing(...home(2), '--join', address!);
  await until('it is a voter', async () => {
    const members = (await statusAt(at(1, 2)))?.configuration.members ?? [];
    return members.length === 2 && members.every(({ role }) => role === 'voter');
  });

  const blue = startServing(...home(3), ...first('blue', 3, 3));
  await until('blue has begun', () => isReady(at(3, 2)));
  await blue.end('SIGTERM');
  const strayed = startServing(...home(3), '--join', at(1, 1));
  expect(await strayed.ended).toBe(EXIT.usage);
  expect(strayed.output).toMatch(/member 3 of cluster "blue", and the cluster at \S+ is "red"/);
  startServing(...home(3));
  await until('without --join it is what it was', () => isReady(at(3, 2)));
});
