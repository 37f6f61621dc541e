/** `/readyz` sends traffic to a member, so it answers `ok` only when every port is open. */
import { mkdtempSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { freePorts } from '../node/free-ports.ts';
import { isReady, type MemberProcess, serve } from '../tools/members.ts';

const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-ready-'));
let member: MemberProcess;
afterAll(async () => {
  await member.end('SIGKILL');
  rmSync(folder, { recursive: true, force: true });
});

test('a member that is ready has opened the ports of other protocols', async () => {
  const port = await freePorts(4);
  const at = (place: number) => `127.0.0.1:${port + place}`;
  const listen = ['--peer-listen', at(0), '--client-listen', at(1), '--http-listen', at(2)];
  const api = ['--api', `redis=${at(3)}`];
  member = serve(['--bootstrap', '--cluster', 'c', '--data', 'd', ...listen, ...api], folder);
  // Asked again at once: the moment between two ports is short.
  while (!(await isReady(at(2)))) {}
  const opened = new Promise((resolve) => {
    const socket = connect(port + 3, '127.0.0.1', () => resolve('open'));
    socket.on('error', ({ message }) => resolve(message));
    socket.on('connect', () => socket.destroy());
  });
  expect(await opened).toBe('open');
});
