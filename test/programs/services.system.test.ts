/**
 * Proves: ordinary programs with their npm libraries run deterministically by seed, and faults
 * affect them as they would in reality.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, test } from 'vitest';
import { ROOT } from '../mutants/root.ts';
import { type Played, play } from './services.ts';

/** Lost packets, and a machine that loses its power and returns. */
function faultsOn(name: string) {
  return {
    network: { drop: 50_000, reorder: 100_000, reorderWindow: 20_000 },
    during: (world) => {
      const host = world.hostNamed(name)!;
      world.defer(1_500_000, 15, host.id, () => world.crash(host, 'dropped'));
      world.defer(4_000_000, 15, host.id, () => world.boot(host));
    },
  };
}

async function twice(files: Record<string, string>, options = {}): Promise<Played> {
  const played = await play(files, options);
  expect(await play(files, options)).toEqual(played);
  return played;
}

const { setTimeout: realTimeout } = globalThis;

describe('an Express server, and clients with fetch and node:http', () => {
  const files = { server: 'shop-server.ts', client: 'shop-client.ts' };

  test('exchange requests and responses', async () => {
    const { lines } = await twice(files);
    expect(lines.filter((line) => line.includes('201'))).toHaveLength(20);
    expect(lines.at(-3)).toMatch(
      /^client: 201 2027-01-01T00:00:04.\d+Z Fri, 01 Jan 2027 00:00:04 GMT {"sold":40}$/,
    );
    expect(lines.at(-2)).toBe('client: TimeoutError: The operation was aborted due to timeout');
  });

  test('survive packet loss and a power loss', async () => {
    const { lines } = await twice(files, faultsOn('server'));
    expect(lines).toContain('client: TimeoutError The operation was aborted due to timeout');
    expect(lines.filter((line) => line.endsWith('{"sold":4}'))).toHaveLength(2);
  });
});

describe('a server for ws and HTTP/2, and clients with ws, node:http2 and undici', () => {
  const files = { server: 'chat-server.ts', client: 'chat-client.ts' };
  const pages = [
    expect.stringMatching(/200 Fri, 01 Jan 2027 00:00:0\d GMT you asked for \/rules$/),
    expect.stringMatching(/426 Fri, 01 Jan 2027 00:00:0\d GMT$/),
  ];

  test('exchange messages', async () => {
    const { lines } = await twice(files);
    expect(lines.slice(0, -1)).toEqual(['client: all heard: true', ...pages]);
  });

  test('survive packet loss and a power loss', async () => {
    const { lines } = await twice(files, faultsOn('server'));
    expect(lines.slice(0, -1)).toEqual(['client: all heard: false', ...pages]);
  });
});

describe('ioredis, and three full seedraft members with their directories', () => {
  const store = 'redis-member.ts';
  const files = { 'store-1': store, 'store-2': store, 'store-3': store, client: 'redis-client.ts' };

  test('lose no answered command', async () => {
    const { lines } = await twice(files);
    expect(lines).toContain('client: answered 100, counted 100, lost 0');
  });

  test('lose none while packets are lost and a member is without power', async () => {
    const { lines } = await twice(files, faultsOn('store-3'));
    expect(lines.at(-2)).toMatch(/^client: answered \d+, counted \d+, lost 0$/);
  });
});

describe('an HTTPS server', () => {
  const files = { server: 'secure-server.ts', client: 'secure-client.ts' };
  const read = (name: string) =>
    readFileSync(path.join(ROOT, 'test/node/certificates', name), 'utf8');
  const given = { cert: read('member.pem'), key: read('member.key'), ca: read('ca.pem') };

  test('is verified by its issuer and its name', async () => {
    const { lines } = await twice(files, { given });
    const refusals = lines.filter((line) => line.startsWith('server'));
    expect(refusals).toEqual(Array(3).fill('server: refused: socket hang up'));
    expect(lines.filter((line) => line.startsWith('client')).slice(0, -1)).toEqual([
      'client: GET over false',
      expect.stringMatching(/^client: ERR_TLS_CERT_ALTNAME_INVALID: Hostname/),
      'client: UNABLE_TO_VERIFY_LEAF_SIGNATURE: unable to verify the first certificate',
      'client: GET over false',
      'client: fetch: UNABLE_TO_VERIFY_LEAF_SIGNATURE',
      "client: ENOTFOUND: getaddrinfo ENOTFOUND elsewhere { address: '10.0.0.1', family: 4 }",
      'client: over h2',
    ]);
  });

  test('is reached despite packet loss', async () => {
    const options = { given, network: { drop: 100_000 } };
    expect((await twice(files, options)).lines).toContain('client: over h2');
  });
});

describe('files', () => {
  test('that were not synced are lost in a power loss', async () => {
    const { lines } = await twice({ server: 'journal.ts' }, faultsOn('server'));
    const [synced, unsynced] = /synced (\d+), not synced (\d+)$/
      .exec(lines[2]!)!
      .slice(1)
      .map(Number);
    expect(synced).toBeGreaterThan(100);
    expect(unsynced).toBe(0);
    expect(lines.slice(3, 5)).toEqual([
      'server: true hoped synced synced.gz',
      "server: ENOENT: no such file or directory, open '/missing/file'",
    ]);
  });
});

describe('a program', () => {
  test('computes without real threads, and a call that is not simulated is reported with its line', async () => {
    const { lines } = await twice({ server: 'computing.ts' });
    const lineStarting = (start: string) =>
      lines.find((line) => line.startsWith(`server: ${start}`));
    expect(lineStarting('gzip')).toBe('server: gzip 170000');
    expect(lineStarting('streams')).toBe('server: streams true');
    expect(lineStarting('ecdsa')).toBe('server: ecdsa true');
    expect(lineStarting('generated')).toBe('server: generated 0 0');
    expect(lineStarting('the program calls')).toMatch(
      /child_process\.spawn at test\/programs\/services\/computing\.ts:\d+:\d+, which is not simulated\. Skip it if process\.env\.SEEDRAFT_SIMULATION is set\./,
    );
  });

  test('logs with pino, and serves the metrics of @prometheus-io/client', async () => {
    const { lines } = await twice({ server: 'logging.ts' });
    expect(lines).toEqual([
      expect.stringMatching(/^server: {"level":30,"time":179876160000\d,"msg":"requests 1"}$/),
      'server: done',
    ]);
  });

  test('handles its own errors, and shuts down gracefully on request', async () => {
    const { lines } = await twice({ server: 'worker.ts' });
    const errors = ['server: rejected: a promise', 'server: thrown: a timer'];
    const lastLines = ['server: got SIGTERM', 'server: ends with 3'];
    expect(lines).toEqual([...errors, ...lastLines, ...errors, 'server: done']);
  });

  test('starts a thread that serves a port, receives messages, and fails without ending the program', async () => {
    const { lines } = await twice({ server: 'threads.ts' });
    expect(lines).toEqual([
      'server: sum 13',
      'server: page the sum is 13',
      'server: error numbers is not iterable 1',
      'server: ECONNREFUSED',
      'server: done',
    ]);
  });

  test('closes its idle connections in their order', async () => {
    const { lines } = await play({ server: 'idle-connections.ts' });
    expect(lines).toEqual(['server: 1,2,3,4,5,6,7,8,9', 'server: done']);
  });

  test('that starts real work is reported with the line', async () => {
    await expect(play({ server: 'real-timer.ts' }, { given: realTimeout })).rejects.toThrow(
      /real work that no seed can repeat: Timeout at test\/programs\/services\/real-timer\.ts:5:\d+/,
    );
  });
});

test('an HTTP server reads a connection once, also if an earlier run has sealed Node', () => {
  const script = `
    import http from 'node:http';
    (await import('./sim/dist/index.js')).setTraps()();
    const { replaceListeners } = await import('./packages/programs/dist/shims/net/http-server.js');
    const server = new http.Server();
    replaceListeners(server, 'connection');
    console.log(server.listenerCount('connection'));`;
  const options = { cwd: ROOT, encoding: 'utf8' } as const;
  expect(execFileSync(process.execPath, ['--input-type=module', '-e', script], options)).toBe(
    '1\n',
  );
});
