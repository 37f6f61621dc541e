/**
 * Proves: a page that uses the client ships neither Node's modules nor the definition, and is
 * small.
 */
import { runInNewContext } from 'node:vm';
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild';
import { expect, test } from 'vitest';
import { fromSource } from '../../tools/from-source.ts';

test('the client for browsers has less than 15 kB gzipped', async () => {
  const contents = `
    import { connect } from 'seedraft/browser';
    import type seats from '../../server/machines/seats.ts';
    globalThis.client = connect<typeof seats>({ urls: ['/'] });`;
  const { outputFiles, metafile } = await build({
    stdin: { contents, loader: 'ts', resolveDir: import.meta.dirname },
    plugins: [fromSource()],
    platform: 'browser',
    bundle: true,
    minify: true,
    write: false,
    metafile: true,
  });
  expect(Object.keys(metafile.inputs).filter((file) => /seats|node_modules/.test(file))).toEqual(
    [],
  );
  expect(outputFiles[0].text).not.toMatch(/\b(Buffer|process)\b/);
  expect(gzipSync(outputFiles[0].contents).length).toBeLessThan(15_000);
});

test.each([
  ['has', Symbol],
  ['lacks', Object.assign((name) => Symbol(name), { for: Symbol.for, iterator: Symbol.iterator })],
])('`using` closes the client in a browser that %s its symbol', async (_, symbols) => {
  const contents = `
    import { connect } from 'seedraft/browser';
    {
      using client = connect({ urls: ['http://127.0.0.1:1'] });
      page.client = client;
      page.before = client.connection.status;
    }`;
  const { outputFiles } = await build({
    stdin: { contents, resolveDir: import.meta.dirname },
    target: 'es2022',
    bundle: true,
    write: false,
  });
  const page = {};
  const web = { URL, AbortController, TextEncoder, TextDecoder, performance, crypto, fetch };
  const timers = { setTimeout, clearTimeout, queueMicrotask };
  runInNewContext(outputFiles[0].text, { ...web, ...timers, Symbol: symbols, page });
  expect(page.before).not.toBe('closed');
  expect(page.client.connection.status).toBe('closed');
});
