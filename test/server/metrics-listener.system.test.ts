/**
 * Proves that the metrics listener opens before the member exists and reports what it waits for:
 * admission to a cluster, or the other initial members. It answers liveness probes even while the
 * member's thread is busy, and answers every path.
 */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { openHttpListener } from '../../packages/server/src/serve/http.ts';
import { RawClient } from '../node/raw.ts';
import { type MemberProcess, serve } from '../tools/members.ts';

const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-door-'));
const children: MemberProcess[] = [];
afterAll(() => {
  for (const child of children) child.signal('SIGKILL');
  rmSync(folder, { recursive: true, force: true });
});

/** Resolves with the member's metrics address. */
function metricsAddress(...flags: string[]): Promise<string> {
  return serving(...flags).then(({ figures: metrics }) => metrics);
}

interface Doors {
  readonly figures: string;
  readonly clients: string;
  readonly uring: string;
}

async function serving(...flags: string[]): Promise<Doors> {
  const all = ['--peer-listen', '127.0.0.1:0', '--client-listen', '127.0.0.1:0'];
  const member = serve([...all, '--http-listen', '127.0.0.1:0', ...flags], folder);
  children.push(member);
  const output = await member.said(
    flags.includes('--api') ? /^.*serves uring at .*\n/s : /^.*metrics at .*\n/s,
  );
  const found = (what: RegExp) => what.exec(output)?.[1] ?? '';
  return {
    figures: found(/metrics at (http:\/\/[^/]+)/),
    clients: found(/clients at (\S+)/),
    uring: found(/serves uring at (\S+)/),
  };
}

async function get(url: string): Promise<readonly [number, string]> {
  const response = await fetch(url);
  return [response.status, await response.text()];
}

test('a member that cannot join is alive but not ready, and reports what it waits for', async () => {
  const at = await metricsAddress('--join', '127.0.0.1:1', '--data', 'joiner');
  expect(await get(`${at}/healthz`)).toEqual([200, 'alive\n']);
  await expect
    .poll(() => get(`${at}/readyz`))
    .toEqual([503, expect.stringMatching(/^starting: joining: not yet: 127\.0\.0\.1:1 did not/)]);
  const [code, page] = await get(`${at}/metrics`);
  expect([code, page]).toEqual([200, expect.stringMatching(/^seedraft_is_started 0$/m)]);
  const [unavailable, status] = await get(`${at}/status`);
  expect(unavailable).toBe(503);
  expect(JSON.parse(status).starting).toMatch(/joining/);
});

test('a member that cannot join can still be stopped during startup', async () => {
  await metricsAddress('--join', '127.0.0.1:1', '--data', 'early-leaver');
  const { child } = children.at(-1)!;
  const gone = once(child, 'exit');
  child.kill('SIGTERM');
  expect(await gone).toEqual([130, null]);
});

test('an initial member reports which of the others it waits for', async () => {
  const members = '1=127.0.0.1:1/127.0.0.1:2,2=127.0.0.1:3/127.0.0.1:4';
  const birth = ['--bootstrap', '--cluster', 'c', '--id', '1', '--members', members];
  const listeners = await serving(...birth, '--data', 'founder', '--api', 'uring=127.0.0.1:0');
  const at = listeners.figures;
  await expect
    .poll(() => get(`${at}/readyz`))
    .toEqual([503, expect.stringMatching(/waiting for n2 at 127\.0\.0\.1:3/)]);
  expect(await get(`${at}/healthz`)).toEqual([200, 'alive\n']);
  const [, page] = await get(`${at}/metrics`);
  expect(page).toMatch(/^seedraft_is_started 1$/m);
  expect(page).toMatch(/^seedraft_raft_leader_id 0$/m);
  // Clients get the same explanation instead of advice to retry.
  const [code, refusal] = await get(`http://${listeners.uring}/kv/k`);
  expect([code, JSON.parse(refusal).error]).toEqual([
    503,
    expect.stringMatching(/waiting for n2 at/),
  ]);
  const wire = new RawClient(listeners.clients);
  await wire.hello();
  wire.ask(1, { type: 'Query', mode: 'linearizable', query: ['get', '', 'k'] });
  const reply = await wire.message();
  wire.socket.destroy();
  expect(reply).toMatchObject({
    type: 'reply',
    reason: expect.stringMatching(/waiting for n2 at/),
  });
});

const NOBODY = { node: () => null, starting: () => 'starting', backups: () => null };

test('a member whose thread is busy is reported alive but not ready', async () => {
  const listener = await openHttpListener({ host: '127.0.0.1', port: 0 }, NOBODY);
  // This thread, which is the member's, waits here until the other process has its answer.
  const ask = (path: string): string => {
    const asking = `fetch('http://${listener.address}/${path}').then((r) => r.text()).then(console.log)`;
    return String(execFileSync(process.execPath, ['-e', asking]));
  };
  expect(ask('readyz')).toMatch(/^starting: has been opening its data directory for \d+ s$/m);
  listener.started();
  expect([ask('healthz'), ask('healthz')]).toEqual(['alive\n\n', 'alive\n\n']);
  expect(ask('readyz')).toMatch(/^busy: /);
  await listener.close();
});

test('an unknown path gets 404, and a taken port is reported', async () => {
  const listener = await openHttpListener({ host: '127.0.0.1', port: 0 }, NOBODY);
  for (const path of ['//', '/\\', '//a:b', '/%', `/${'x'.repeat(9000)}`]) {
    expect(await get(`http://${listener.address}${path}`)).toEqual([404, expect.any(String)]);
  }
  const port = Number(listener.address.split(':')[1]);
  await expect(openHttpListener({ host: '127.0.0.1', port }, NOBODY)).rejects.toThrow(/EADDRINUSE/);
  await listener.close();
});

test('idle connections do not block liveness probes', async () => {
  const listener = await openHttpListener({ host: '127.0.0.1', port: 0 }, NOBODY);
  const [host, port] = listener.address.split(':');
  const idle = Array.from({ length: 300 }, () => {
    const socket = connect(Number(port), host).on('error', () => {});
    return { socket, isOpen: once(socket, 'connect') };
  });
  await Promise.all(idle.map(({ isOpen }) => isOpen));
  expect(await get(`http://${listener.address}/healthz`)).toEqual([200, 'alive\n']);
  for (const { socket } of idle) socket.destroy();
  await listener.close();
});
