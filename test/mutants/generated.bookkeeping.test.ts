/**
 * Small mistakes made by machine are real changes of the code that they name, and the same sample
 * is drawn for the same seed.
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { transform } from 'esbuild';
import { expect, test } from 'vitest';
import { HARMLESS } from './generated/harmless.ts';
import { drawn, mistakesIn } from './generated/mistakes.ts';
import { applyMutant } from './mutant.ts';
import { ROOT } from './root.ts';

test('each changes one place, and what comes of it can be compiled', async () => {
  const mistakes = await mistakesIn(['client']);
  expect(new Set(mistakes.map(({ id }) => id)).size).toBe(mistakes.length);
  for (const mistake of drawn(mistakes, 100, 'test')) {
    const text = readFileSync(path.join(ROOT, mistake.file), 'utf8');
    const changed = applyMutant(mistake, mistake.file, text);
    expect(changed).toBe(
      text.slice(0, mistake.at) + mistake.replace + text.slice(mistake.at + mistake.find.length),
    );
    expect(changed).not.toBe(text);
    await transform(changed, { loader: 'ts' });
  }
});

test('a sample stays the same for a seed, but for what the code has lost', async () => {
  const mistakes = await mistakesIn(['wire']);
  const sample = drawn(mistakes, 50, '1');
  expect(drawn(mistakes, 50, '1')).toEqual(sample);
  expect(drawn(mistakes, 50, '2')).not.toEqual(sample);
  const [gone, ...others] = sample;
  const rest = mistakes.filter((mistake) => mistake !== gone);
  expect(drawn(rest, 49, '1')).toEqual(others);
});

test('every harmless one exists, with its reason', async () => {
  const known = new Set(
    (await mistakesIn(['core', 'replica', 'kv', 'store', 'wire', 'client'])).flatMap(
      ({ id, file }) => [id, file],
    ),
  );
  const listed = Object.entries(HARMLESS);
  expect(listed.filter(([id]) => !known.has(id))).toEqual([]);
  expect(listed.filter(([, why]) => why.length <= 20)).toEqual([]);
});
