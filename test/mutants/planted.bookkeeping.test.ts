/**
 * Bookkeeping of the planted bugs. Each patch applies exactly once, can be reversed and compiles;
 * each mutant names shipped scenarios and is listed by the rule that must catch it. Hunting them is
 * `npm run mutants`.
 */
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, test } from 'vitest';
import { LINEARIZABILITY, LIVENESS_RULES, RULES } from '../../sim/src/index.ts';
import { CHECKERS } from '../check/mutants.ts';
import { applyMutant, patchesOf, reversed } from './mutant.ts';
import { MUTANTS, SMOKE } from './mutants.ts';
import { PROGRAMS } from './planted/programs.ts';
import { BLINDINGS } from './planted/rules.ts';
import { ROOT } from './root.ts';
import { tableOf } from './table.ts';
import { TypeChecker } from './types.ts';

const RULES_BY_ID = new Map(
  [...RULES.map(({ definition }) => definition), LINEARIZABILITY, ...LIVENESS_RULES].map(
    (definition) => [definition.id, definition],
  ),
);
const BUGS = [...MUTANTS, ...PROGRAMS];
const ALL = [...BUGS, ...CHECKERS, ...BLINDINGS];

test('ids are unique, and the smoke subset is part of them', () => {
  expect(new Set(ALL.map(({ id }) => id)).size).toBe(ALL.length);
  expect(MUTANTS.map(({ id }) => id)).toEqual(expect.arrayContaining([...SMOKE]));
});

test.each(ALL)('$id applies to its source', (planted) => {
  for (const { file } of patchesOf(planted)) {
    const text = readFileSync(path.join(ROOT, file), 'utf8');
    expect(applyMutant(planted, file, text)).not.toBe(text);
  }
});

test.each(BUGS)('$id can be reverted', (planted) => {
  for (const { file } of patchesOf(planted)) {
    const text = readFileSync(path.join(ROOT, file), 'utf8');
    expect(applyMutant(reversed(planted), file, applyMutant(planted, file, text))).toBe(text);
  }
});

test('every mutant compiles when it is planted', () => {
  const types = new TypeChecker(BUGS);
  // Bugs in different files are checked together, because the compiler spends most of its time on
  // what they share.
  const rounds = [];
  for (const bug of BUGS) {
    const files = patchesOf(bug).map(({ file }) => file);
    const isFree = (other) => !patchesOf(other).some(({ file }) => files.includes(file));
    const round = rounds.find((bugs) => bugs.every(isFree));
    if (round === undefined) rounds.push([bug]);
    else round.push(bug);
  }
  const errors = rounds.map((bugs) => [bugs.map(({ id }) => id), types.errorsWith(...bugs)]);
  expect(errors.filter(([, found]) => found.length > 0)).toEqual([]);
});

describe.each(MUTANTS)('$id', ({ id, expectedRule, scenarios, source }) => {
  test('is listed by the rule that catches it', () => {
    expect(RULES_BY_ID.get(expectedRule)?.catches).toContain(id);
  });
  test('names its source and shipped scenarios', () => {
    expect(source).not.toBe('');
    for (const name of scenarios) {
      expect(existsSync(path.join(ROOT, 'scenarios', `${name}.yaml`)), name).toBe(true);
    }
  });
});

test.each(PROGRAMS)('$id names an existing test', ({ test: { file, name } }) => {
  expect(readFileSync(path.join(ROOT, file), 'utf8')).toContain(name);
});

test.each(BLINDINGS)('$id refers to an existing mutant', ({ golden }) => {
  expect(MUTANTS.map(({ id }) => id)).toContain(golden.mutant);
});

describe('test/mutants/RESULTS.md', () => {
  const page = readFileSync(path.join(ROOT, 'test/mutants/RESULTS.md'), 'utf8');
  const table = (name) => {
    const [, text = ''] = page.split(`<!-- ${name} -->`);
    return tableOf(text.split(`<!-- end of ${name} -->`)[0]);
  };
  const titles = (name) => [...table(name).lines].map(([id, cells]) => [id, cells[1]]);
  const known = (bugs) => bugs.map(({ id, title }) => [id, title]);
  test('has every planted bug', () => {
    expect(titles('mutants')).toEqual(known(MUTANTS));
  });
  test('names the rule that must detect each', () => {
    const rules = [...table('mutants').lines.values()].map((cells) => cells[2]);
    expect(rules).toEqual(MUTANTS.map(({ expectedRule }) => expectedRule));
  });
  test('has every bug of a checker or rule', () => {
    expect(titles('checkers')).toEqual(known([...CHECKERS, ...BLINDINGS]));
  });
});
