/** Generates the regression test for a shrunk failure. The test calls testing/assert-fixed.ts. */

import {
  entryFor,
  identityText,
  isUsersSystem,
  type Plan,
  type RunResult,
  type ScenarioInput,
} from '../../../../sim/src/index.ts';
import { masked } from '../../../support/src/index.ts';
import { type SeedSample, seedsFor, WANTED_FAILURES } from './seeds.ts';

export interface ShrunkFailure {
  readonly plan: Plan;
  readonly result: RunResult;
  /** The scenario that reproduces `plan` when it is run with the plan's seed. */
  readonly scenario: ScenarioInput;
  readonly sample: SeedSample | undefined;
  /** The path from which the test imports the user's config. */
  readonly config: string;
}

/**
 * The generated test's timeout in ms. It is long because vitest cannot interrupt synchronous runs:
 * a shorter limit would only fail a slow test after it had passed.
 */
const TIMEOUT = '3_600_000';
const WIDTH = 96;
/** The unshrunk scenario is slow and serves only as a fallback check, so it gets few seeds. */
const ORIGINAL_SEEDS = 5;

const isWrittenOut = ({ calls, schedule, workload }: Plan): boolean =>
  (calls ?? schedule ?? workload.calls) !== undefined;

export function regressionTest(failure: ShrunkFailure): string {
  const { plan, result, scenario, sample } = failure;
  const seed = `seed: ${JSON.stringify(plan.seed)}`;
  const hasShrunk = plan.schedule !== undefined || !sample?.failsAsShrunk;
  const runs = [
    ...(hasShrunk ? [{ name: 'shrunk', scenario, seeds: seed }] : []),
    ...(sample === undefined
      ? []
      : [
          {
            name: 'scenario',
            scenario: sample.scenario,
            seeds: `${sample.failsAsShrunk ? `${seed}, ` : ''}seeds: ${seedsFor(sample)}`,
          },
        ]),
  ];
  const isOfUser = isUsersSystem(plan.workload.kind);
  const original = originalOf(failure);
  const scenarios = [...runs, ...(original ? [{ name: 'original', ...original }] : [])];
  const title = `${plan.scenario}: ${identityText(result.identity!)} is fixed`;
  const header = [
    masked(`${result.sentence?.replace(/\.$/, '')}.`),
    `${methodText(failure)}${isOfUser ? ' If you move this file, update its imports.' : ''}`,
  ];

  return `/**
${header.map(commentLines).join('\n *\n')}
 */
${importsOf(failure).join('\n')}

${scenarios.map((one) => `const ${one.name}: ScenarioInput = ${literalOf(one.scenario)};\n`).join('\n')}
test(${JSON.stringify(title)}, { timeout: ${TIMEOUT} }, () => {
  assertFixed({${isOfUser ? '\n    config,' : ''}
    finding: ${JSON.stringify(entryFor(result.identity!))},${sample?.others.length ? `\n    others: ${JSON.stringify(sample.others.map(entryFor))},` : ''}${result.known ? '\n    mutesKnown: true,' : ''}
    runs: [${runs.map(({ name, seeds }) => `{ scenario${name === 'scenario' ? '' : `: ${name}`}, ${seeds} }`).join(', ')}],${original ? `\n    original: { scenario: original, seed: ${JSON.stringify(original.seed)}, seeds: ${ORIGINAL_SEEDS} },` : ''}
  });
});
`;
}

/**
 * The unshrunk scenario, if the test should run it too. The shrunk run is minimal, so a changed
 * limit or timeout could make it miss a bug that still exists.
 */
const originalOf = ({ plan, sample }: ShrunkFailure): SeedSample['original'] | undefined =>
  isUsersSystem(plan.workload.kind) && !sample?.isOriginal ? sample?.original : undefined;

/** Generates a second test for a definition with tables, which searches for the finding anew. */
export const searchTest = ({ identity }: RunResult): string => `
// An edit may move the bug out of reach of those calls, so this searches for the same finding.
test(${JSON.stringify(`no search finds ${identityText(identity!)}`)}, { timeout: ${TIMEOUT} }, () => {
  assertFixed({ config, finding: ${JSON.stringify(entryFor(identity!))} });
});
`;

function methodText(failure: ShrunkFailure): string {
  const { plan, sample } = failure;
  if (plan.calls !== undefined) return 'The test repeats the calls that led to this.';
  const held = plan.schedule ? 'steps' : 'calls and faults';
  const first = isWrittenOut(plan)
    ? `The test holds the ${held} that led to this.`
    : 'The calls of this failure cannot be written out, so the test holds its faults.';
  if (sample === undefined)
    return `${first} No other seed was tried, so an unrelated edit may make it pass.`;

  const { tried, failed, isOriginal } = sample;
  const seeds = seedsFor(sample);
  const among = seeds === tried ? 'them' : `the first ${tried}`;
  const second = `It runs the ${isOriginal ? 'original' : 'shrunk'} scenario on ${seeds} seeds; ${failed} of ${among} failed when it was written.`;
  const third = originalOf(failure)
    ? 'Then it looks for the same finding in the original scenario.'
    : [];
  return [first, second, third, weaknessOf(plan, sample) ?? []].flat().join(' ');
}

/**
 * Returns a warning if few of the test's seeds hit the bug. Tests without a cluster use no seeds.
 */
export function weaknessOf(plan: Plan, sample: SeedSample | undefined): string | null {
  if (plan.calls !== undefined || (sample?.failed ?? 0) >= WANTED_FAILURES / 2) return null;
  // A written schedule has no search that the test could repeat.
  if (plan.schedule !== undefined)
    return sample === undefined
      ? null
      : 'An edit that changes the messages may make the steps of the test pass, and its search seldom finds the bug again. Raise the number after `seeds:` in the test, or shrink again with a longer --for.';
  if (sample === undefined)
    return 'No other seed was tried, so an unrelated edit may make the test pass. Shrink again with a longer --for.';
  return 'Too few seeds fail, so an unrelated edit may make the test pass. Raise the number after `seeds:` in the test, or shrink again with a longer --for.';
}

/** Programs need `loadConfig`, which bundles them. */
function importsOf({ plan: { workload }, config }: ShrunkFailure): string[] {
  const file = JSON.stringify(config);
  const isPrograms = workload.kind === 'programs';
  return [
    `import { assertFixed${isPrograms ? ', loadConfig' : ''} } from 'seedraft';`,
    "import type { ScenarioInput } from 'seedraft/sim';",
    "import { test } from 'vitest';",
    ...(isPrograms
      ? ['', `const config = await loadConfig(new URL(${file}, import.meta.url));`]
      : []),
    ...(isUsersSystem(workload.kind) && !isPrograms ? [`import config from ${file};`] : []),
  ];
}

function commentLines(paragraph: string): string {
  const words = paragraph.replaceAll('*/', '* /').replaceAll(/\s+/g, ' ');
  const lines = words.match(new RegExp(`\\S.{0,${WIDTH}}(?= |$)|\\S+`, 'g')) ?? [];
  return lines.map((line) => ` * ${line}`).join('\n');
}

/** Writes JSON with one line for each value that fits, such as a call or a fault. */
function literalOf(value: unknown, indent = ''): string {
  // In a literal, a plain `__proto__` key would set the prototype, where JSON makes a field.
  const keyOf = (key: string): string =>
    key === '__proto__' ? '["__proto__"]' : JSON.stringify(key);
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  const inner = `${indent}  `;
  const parts = Array.isArray(value)
    ? value.map((one) => literalOf(one, inner))
    : Object.entries(value).map(([key, one]) => `${keyOf(key)}: ${literalOf(one, inner)}`);
  const [open, close] = Array.isArray(value) ? '[]' : '{}';
  const line = parts.join(', ');
  if (inner.length + line.length <= WIDTH && !line.includes('\n')) return `${open}${line}${close}`;
  return `${open}\n${parts.map((part) => `${inner}${part},\n`).join('')}${indent}${close}`;
}
