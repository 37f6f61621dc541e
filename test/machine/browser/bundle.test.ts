/**
 * Proves: a page that uses the client ships neither Node's modules nor the definition, and is
 * small.
 */
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild';
import { expect, test } from 'vitest';
import { fromSource } from '../../tools/from-source.ts';

test('the client for browsers has less than 12.5 kB gzipped', async () => {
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
  expect(gzipSync(outputFiles[0].contents).length).toBeLessThan(12_500);
});
