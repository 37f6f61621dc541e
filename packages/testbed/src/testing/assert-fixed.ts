/** Runs a regression test that `seedraft shrink` has generated, and checks that the bug is gone. */
import {
  defineScenario,
  entryFor,
  type FindingIdentity,
  identityText,
  isSameFinding,
  knownEntryOf,
  parseStep,
  type RunResult,
  type ScenarioInput,
  scenarioToPlan,
  UNSENT,
} from '../../../../sim/src/index.ts';
import { sanitizeLine } from '../../../support/src/index.ts';
import { isFinding } from '../campaign/unit.ts';
import {
  type Config,
  configOf,
  hasDefinition,
  machineSystemOf,
  subjectOfConfig,
} from '../config/define.ts';
import { withTestLimit } from '../endless/in-test.ts';
import type { AnyDefinition } from '../machine/config.ts';
import { assertPass, SimulationFailure } from './failure-message.ts';
import { LOOK_AFTER, type Regression, type SeedRun, scenarioRuns } from './scenario-tests.ts';

interface KeptRuns {
  readonly scenario: ScenarioInput;
  /** The seed of the shrunk run. */
  readonly seed?: string;
  /** Also runs the seeds from 1 to this number. */
  readonly seeds?: number;
}

/**
 * Asserts that a bug is fixed. `seedraft shrink` generates the tests that call this.
 *
 * Throws SimulationFailure if a run still has the finding, if a run refers to something that no
 * longer exists, or if too few runs pass to decide. Any new finding fails too, since an edit can
 * change a bug's identity. A definition with tables is also searched for the finding.
 */
export function assertFixed(kept: {
  /** A config, or a machine of `defineMachine`. Default: the built-in key-value store. */
  readonly config?: Config | AnyDefinition;
  readonly finding: FindingIdentity;
  /** Other bugs that these runs had when the test was written. They only get a note. */
  readonly others?: readonly FindingIdentity[];
  /** The bug lay behind a known rule or invariant, so the runs go on with such a one muted. */
  readonly mutesKnown?: boolean;
  readonly runs?: readonly KeptRuns[];
  /** The scenario before shrinking. It may have other bugs, so only this finding fails it. */
  readonly original?: KeptRuns;
}): void {
  const { finding, others = [], runs = [], original } = kept;
  const config = configOf(kept.config);
  const regression = { wanted: finding, endsAtKnown: !kept.mutesKnown };
  // Ignore entries that also match the finding under test, since they would hide it.
  const tolerated = [
    ...others.map((one) => ({ ...one, reason: '' })),
    ...(config?.known ?? []),
  ].filter((entry) => knownEntryOf([entry], finding) === undefined);
  const results: RunResult[] = [];
  const drawn = new Set<string>();
  for (const one of runs) {
    for (const { execute } of seedRuns(one, regression, config)) {
      const { result, details } = execute();
      const isOther =
        isFinding(result) &&
        !isSameFinding(finding, result.identity) &&
        knownEntryOf(tolerated, result.identity) !== undefined;
      if (result.verdict !== 'pass' && result.verdict !== 'inconclusive' && !isOther) {
        const { lines = [], ...rest } = details();
        assertPass(result, { ...rest, lines: [...otherFindingLines(result, finding), ...lines] });
      }
      results.push(result);
      if (one.scenario.schedule === undefined)
        for (const { kind, name } of result.handlers ?? [])
          if (kind === 'operation') drawn.add(name);
    }
  }

  assertStillDrawn(runs, drawn);
  if (runs.length > 0) assertEnoughPassed(results, finding);
  for (const further of [original, searched(config, finding)])
    for (const { execute } of further ? seedRuns(further, regression, config) : []) {
      const { result, details } = execute();
      const isSame = isFinding(result) && isSameFinding(finding, result.identity);
      if (isSame || result.verdict === 'mistake' || result.verdict === 'error')
        assertPass(result, details());
    }
  for (const note of new Set(results.flatMap(notesOf))) console.warn(`note: ${sanitizeLine(note)}`);
}

function seedRuns(
  { scenario, seed, seeds = 0 }: KeptRuns,
  regression: Regression,
  config?: Config,
): readonly SeedRun[] {
  const all = [seed ?? [], Array.from({ length: seeds }, (_, at) => String(at + 1))].flat();
  return scenarioRuns({ ...scenario, seeds: all }, { ...(config && { config }) }, regression)[0]!
    .seeds;
}

/** With tables: searches for the finding, and returns the calls that reproduce it, if any. */
function searched(config: Config | undefined, finding: FindingIdentity): KeptRuns | undefined {
  if (config === undefined || !hasDefinition(config)) return undefined;
  const { withoutCluster } = machineSystemOf(config);
  if (withoutCluster === undefined) return undefined;
  const plan = scenarioToPlan(defineScenario({ name: 'search' }), '1', subjectOfConfig(config));
  const limit = { subject: config, lookAfter: LOOK_AFTER };
  const ended = withTestLimit(limit, () => withoutCluster.searchFor(plan, finding));
  if ('problem' in ended) throw new SimulationFailure(ended.problem);
  return ended.value && { scenario: { name: 'search', calls: [...ended.value] }, seeds: 1 };
}

function otherFindingLines({ identity }: RunResult, kept: FindingIdentity): string[] {
  if (identity === undefined || isSameFinding(kept, identity)) return [];
  const text = `The test was written for ${identityText(kept)}. If this is another bug, add to its call of assertFixed: others: [${JSON.stringify(entryFor(identity))}]`;
  return [sanitizeLine(text), ''];
}

const notesOf = (result: RunResult): readonly string[] => [
  ...(result.warnings ?? []),
  ...(result.handlers ?? [])
    .filter(({ kind, codes }) => (kind === 'command' || kind === 'query') && codes?.length)
    .map(({ name, codes }) => `${name} was rejected: ${codes!.join(', ')}`),
  ...(isFinding(result)
    ? [`a run has ended at another bug: ${identityText(result.identity!)}`]
    : []),
];

/**
 * Throws if a saved step uses an operation that no longer exists. A protocol does not declare its
 * operations, so this goes by those that its workload has generated.
 */
function assertStillDrawn(runs: readonly KeptRuns[], drawn: ReadonlySet<string>): void {
  if (drawn.size === 0) return;
  for (const text of runs.flatMap(({ scenario }) => scenario.schedule ?? [])) {
    const step = parseStep(text, 'protocol');
    if (step?.step !== 'request' || drawn.has(step.f)) continue;
    throw new SimulationFailure(
      sanitizeLine(
        `the operation ${step.f} of the step "${text}" is gone; the workload draws ${[...drawn].join(', ')}. Rename it in the step, or remove the step`,
      ),
    );
  }
}

function assertEnoughPassed(results: readonly RunResult[], finding: FindingIdentity): void {
  const unsentIn = ({ verdict, warnings }: RunResult): string | undefined =>
    verdict === 'pass' ? warnings?.find((one) => one.endsWith(UNSENT)) : undefined;
  const undecided = results.filter((one) => one.verdict === 'inconclusive' || unsentIn(one));
  const others = results.filter((one) => one.verdict !== 'pass' || unsentIn(one));
  if (others.length < results.length && 2 * undecided.length <= results.length) return;
  const example = undecided[0] ?? others[0];
  const why = example
    ? `, such as this one: ${unsentIn(example) ?? example.sentence ?? example.reason}`
    : '';
  throw new SimulationFailure(
    sanitizeLine(
      `${identityText(finding)} may still be there: ${others.length} of ${results.length} runs ended before they could show whether it is fixed${why}`,
    ),
    example,
  );
}
