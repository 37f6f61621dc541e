/**
 * Proves that every shipped scenario is valid, passes and begins with a description, and that those
 * from the Raft paper end as the paper says.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { assertPass, parseScenario, scenarioTests } from 'seedraft';
import { describe, expect, test } from 'vitest';
import { run, type Scenario, scenarioJsonSchema, scenarioToPlan } from '../../../sim/src/index.ts';

const FOLDER = fileURLToPath(new URL('../../../scenarios/', import.meta.url));
const FILES = readdirSync(FOLDER, { recursive: true, encoding: 'utf8' })
  .filter((file) => file.endsWith('.yaml'))
  .sort();
const THEMES = [
  'elections',
  'replication',
  'membership',
  'snapshots',
  'reads',
  'disks',
  'clocks',
  'sessions',
  'paper',
];

function textOf(file: string): string {
  return readFileSync(FOLDER + file, 'utf8');
}

function load(file: string): Scenario {
  const parsed = parseScenario(textOf(file));
  if (!parsed.ok) throw new Error(`${file}: ${JSON.stringify(parsed.problems)}`);
  return parsed.scenario;
}

describe('regressions', () => {
  const regressions = FILES.filter((file) => file.startsWith('regressions/'));
  const isSoak = process.env.SEEDRAFT_PROPERTIES !== undefined;

  // These runs only show that each regression scenario passes. test/mutants/regressions proves that
  // it fails when its fix is undone. If that takes a seed other than the first, the test there also
  // proves that this seed passes with the fix.
  test.each(regressions)('%s stays fixed', (file) => {
    const scenario = load(file);
    for (const seed of isSoak ? scenario.seeds : [scenario.seeds[0]]) {
      const { verdict, rule, sentence } = run(scenarioToPlan(scenario, seed));
      expect({ verdict, rule, sentence }).toEqual({ verdict: 'pass', rule: null, sentence: null });
    }
  });
});

test("tests run a scenario's own seeds, unless they name others", () => {
  const seedsWith = (options) =>
    scenarioTests({ name: 'a', seeds: [7, 'b/2', '7'] }, options).flatMap(
      ({ name }) => name.split('seed ')[1] ?? [],
    );
  expect(seedsWith({})).toEqual(['7', 'b/2']);
  expect(seedsWith({ seeds: 2 })).toEqual(['1', '2']);
  for (const seeds of ['[]', '3', '[1.5]', "['']"])
    expect(parseScenario(`name: a\nseeds: ${seeds}`).ok, seeds).toBe(false);
});

describe('shipped scenarios', () => {
  test('cover every theme', () => {
    for (const theme of THEMES) {
      expect(FILES.filter((file) => file.startsWith(`${theme}/`)).length, theme).toBeGreaterThan(2);
    }
  });

  test.each(FILES)('%s is valid and has a description', (file) => {
    const scenario = load(file);
    expect(textOf(file).startsWith('# ')).toBe(true);
    expect(scenario.story?.length ?? 0).toBeGreaterThan(30);
    expect(() => scenarioToPlan(scenario, '1')).not.toThrow();
  });

  test.each(FILES.filter((file) => !file.startsWith('regressions/')))('%s passes', (file) => {
    const result = run(scenarioToPlan(load(file), '1'));
    expect(() => assertPass(result)).not.toThrow();
  });

  test('have unique names', () => {
    const names = FILES.map((file) => load(file).name);
    expect(new Set(names).size).toBe(names.length);
  });

  test('schema.json is up to date (regenerate it with node scripts/write-scenario-schema.mjs)', () => {
    const committed: unknown = JSON.parse(textOf('schema.json'));
    expect(committed).toEqual(JSON.parse(JSON.stringify(scenarioJsonSchema())));
  });
});

describe('the scenarios of the paper', () => {
  test('figure 7: the six followers refuse mismatching entries, and their conflicting entries are removed', () => {
    const result = run(scenarioToPlan(load('paper/figure-7.yaml'), '1'));
    expect(result.sometimes['an append was refused for a mismatch']).toBeGreaterThan(0);
    expect(result.sometimes['a follower truncated its log']).toBeGreaterThan(0);
  });

  test('figure 8: the entry on a majority is overwritten', () => {
    const { trace = [] } = run(scenarioToPlan(load('paper/figure-8.yaml'), '1'), {
      record: { trace: true },
    });
    const text = trace.join('\n');
    expect(text).toMatch(/n1 becomes leader in term 2/);
    expect(text).toMatch(/n5 becomes leader in term 3/);
    expect(text).toMatch(/n1 becomes leader in term 4/);
    expect(text).toMatch(/n3 persist seq=\d+ term=4 vote=n1 entries=2@2/);
    expect(text).toMatch(/n5 becomes leader in term 5/);
    expect(text).toMatch(/n3 persist seq=\d+ term=5 vote=n5 truncate=2\.\. entries=2@3/);
  });

  test('single-server bug: the second change has to wait', () => {
    const { notes } = run(scenarioToPlan(load('paper/single-server-bug.yaml'), '1'));
    expect(notes['operator:ChangeMembership refused NO_COMMIT_IN_TERM']).toBeGreaterThan(0);
  });
});
