/** Proves that an index function which 0.10.0 has bundled does not count as edited. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { bundleToImport } from '../../packages/support/src/bundle.ts';
import { temporaryFolder } from '../tools/members.ts';

/** Most of these have syntax that esbuild rewrites for some targets. */
const SOURCE = String.raw`import { table } from 'seedraft';
export default table<string, any>()
  .index('plain', (row) => [row.city, row.age ?? 0])
  .index('letters', (row) => row.name?.match(/\p{L}+/u)?.[0])
  .index('sets', (row) => row.name.replace(/[\p{L}--[a-z]]/gv, ''))
  .index('groups', (row) => /(?i:(?<x>a))|(?<x>b)/d.exec(row.name)?.groups?.x)
  .index('class', (row) => new (class { static #n = 1n; accessor key = row.key; static {} })().key)
  .index('using', (row) => {
    using parts = row.parts.values();
    return parts.next().value;
  });`;

/** What 0.10.0 stores for these functions. */
const STORED = {
  plain: 4234465271,
  letters: 3213614484,
  sets: 995591625,
  groups: 563016115,
  class: 1372421099,
  using: 1549898812,
};

test('unchanged index functions keep their source hashes', async () => {
  const file = path.join(temporaryFolder(), 'rows.ts');
  writeFileSync(file, SOURCE);
  const { indexes } = (await import((await bundleToImport(file)).module)).default;
  const hashes = indexes.map(({ name, sourceHash }) => [name, sourceHash]);
  expect(Object.fromEntries(hashes)).toEqual(STORED);
});
