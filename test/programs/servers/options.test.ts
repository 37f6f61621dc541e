import { postgres, program, redis } from 'seedraft/programs';
import { expect, test } from 'vitest';
import { lacksOf, validatePrograms } from '../../../packages/programs/src/index.ts';

test.each([
  [postgres({ replicas: 2 }), 'replicas is not an option of postgres(); use one of bin,'],
  [redis({ database: 'shop' }), 'database is not an option of redis()'],
  [postgres({ replica: 1 }), 'replica must be true or false, not 1'],
  [postgres({ user: '' }), 'user must be a name'],
  [postgres({ setup: './migrate.ts' }), "setup: program('./migrate.ts')"],
  [postgres({ setup: [null] }), "setup: './schema.sql'"],
  [redis({ setup: './schema.sql' }), "setup: program('./fill.js')"],
  [postgres({ settings: 'fsync=off' }), 'settings must be an object'],
  [postgres({ settings: ['fsync=off'] }), 'settings must be an object'],
  [postgres({ settings: { 'Listen-Addresses': '*' } }), 'controls the setting Listen-Addresses'],
  [redis({ settings: { dir: '/' } }), 'controls the setting dir'],
  [redis({ settings: { 'save 1': 1 } }), 'is not the name of a setting'],
  [redis({ settings: { save: '1 1\ndir /' } }), 'must be one line of text'],
])('%j is refused', (db, message) => {
  expect(validatePrograms({ programs: { db }, client: './client.js' })).toContain(message);
});

test.each([
  [program('./shop.js'), ['databases', 'replicas']],
  [redis(), ['replicas']],
  [postgres({ replica: true }), []],
])('%j offers only what it has to faults', (db, lacks) => {
  const ofRaft = ['cores', 'configurations', 'replacements'];
  expect(lacksOf({ programs: { db }, client: '' })).toEqual([...ofRaft, ...lacks]);
});
