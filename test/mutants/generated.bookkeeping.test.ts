/**
 * Generated mutations are real changes of the code that they name, and the same sample
 * is drawn for the same seed.
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { transform } from 'esbuild';
import { expect, test } from 'vitest';
import { HARMLESS } from './generated/harmless.ts';
import { drawn, mutationsIn, SOURCE_FOLDERS } from './generated/mutations.ts';
import { applyMutant } from './mutant.ts';
import { ROOT } from './root.ts';

test('each mutation changes one location, and the result compiles', async () => {
  const mutations = await mutationsIn(['client']);
  expect(new Set(mutations.map(({ id }) => id)).size).toBe(mutations.length);
  for (const mutation of drawn(mutations, 100, 'test')) {
    const text = readFileSync(path.join(ROOT, mutation.file), 'utf8');
    const changed = applyMutant(mutation, mutation.file, text);
    expect(changed).toBe(
      text.slice(0, mutation.at) +
        mutation.replace +
        text.slice(mutation.at + mutation.find.length),
    );
    expect(changed).not.toBe(text);
    await transform(changed, { loader: 'ts' });
  }
});

test('a seed gives the same sample, except for code that was removed', async () => {
  const mutations = await mutationsIn(['wire']);
  const sample = drawn(mutations, 50, '1');
  expect(drawn(mutations, 50, '1')).toEqual(sample);
  expect(drawn(mutations, 50, '2')).not.toEqual(sample);
  const [gone, ...others] = sample;
  const rest = mutations.filter((mutation) => mutation !== gone);
  expect(drawn(rest, 49, '1')).toEqual(others);
});

test('every mutation listed as harmless exists, and has a reason', async () => {
  const known = new Set(
    (await mutationsIn(Object.keys(SOURCE_FOLDERS))).flatMap(({ id, file }) => [id, file]),
  );
  const listed = Object.entries(HARMLESS);
  expect(listed.filter(([id]) => !known.has(id))).toEqual([]);
  expect(listed.filter(([, why]) => why.length <= 20)).toEqual([]);
});
