/**
 * Writes a shrunk failure as a scenario and a vitest test. The scenario, which the test holds too,
 * is verified first: it is read back and run, and must fail exactly like the shrunk run, event for
 * event.
 */

import { loadYaml } from '#yaml';
import {
  type Plan,
  type RunOptions,
  type RunResult,
  run,
  type Scenario,
  scenarioToPlan,
  subjectOfPlan,
} from '../../../../sim/src/index.ts';
import { masked, safeName, withPlaceholders } from '../../../support/src/index.ts';
import { recordFailure } from '../report/record-run.ts';
import { testFile as unitTestFile } from '../reporters/search.ts';
import { SAVED_CONFIG_FILE } from '../run-folder/record.ts';
import { parseScenario } from '../scenario-file.ts';
import { regressionTest, searchTest } from './regression-test.ts';
import { membersOf, scenarioOf } from './scenario.ts';
import type { SeedSample } from './seeds.ts';

export interface Artifacts {
  /** The text of scenario.yaml. */
  readonly scenario: string;
  /** A file name that Vitest picks up, such as `swarm-S11.test.ts`. */
  readonly testFile: string;
  readonly test: string;
}

/** The origin of the failure, for comments in the files. */
export interface Origin {
  readonly scenario: string;
  readonly seed: string;
  /** The path from which the test imports the user's config. */
  readonly config?: string;
}

const WIDTH = 110;
const RECORDED_CONFIG = `// A run folder's ${SAVED_CONFIG_FILE} has the recorded code. To test a fix, load your own config instead.\n`;

/**
 * Generates both files. Throws if the scenario does not fail like `result`, which is a bug in
 * seedraft.
 */
export function artifactsOf(
  plan: Plan,
  result: RunResult,
  origin: Origin,
  own: RunOptions['own'],
  sample?: SeedSample,
): Artifacts {
  const story = `Shrunk from ${origin.scenario}, seed ${origin.seed}. It breaks ${result.rule}: ${masked(String(result.sentence))}.`;
  const input = scenarioOf(plan, own, story);
  const scenario = scenarioText(input, plan.seed);
  const parsed = parseScenario(scenario, membersOf(own));
  if (!parsed.ok)
    throw new Error(`the generated scenario does not parse: ${parsed.problems[0]?.message}`);
  verify(parsed.scenario, plan, result, own);

  const { story: _, ...kept } = input;
  const testFile = `${safeName(plan.scenario)}-${safeName(result.rule ?? '')}.test.ts`;
  const config = origin.config ?? './seedraft.config.ts';
  const unitTest = plan.calls && recordFailure(plan, result, own)?.header.diagnosis?.test;
  const test = unitTest
    ? unitTestFile(unitTest, config, 'vitest', ['assertFixed']) + searchTest(result)
    : regressionTest({ plan, result, scenario: kept, sample, config });
  const isRecorded = config.endsWith(`/${SAVED_CONFIG_FILE}`);
  return {
    scenario: withoutCredentials(scenario, '#'),
    testFile,
    test: withoutCredentials(isRecorded ? RECORDED_CONFIG + test : test, '//'),
  };
}

/** Both files are meant to be committed. */
function withoutCredentials(text: string, comment: string): string {
  const safe = withPlaceholders(text);
  if (safe === text) return text;
  return `${comment} The failure needs the value of the variable NAME in place of each <secret:NAME>.\n${safe}`;
}

function verify(scenario: Scenario, shrunk: Plan, result: RunResult, own: RunOptions['own']): void {
  const plan = scenarioToPlan(scenario, shrunk.seed, subjectOfPlan(shrunk, own));
  const again = run(plan, { own });
  if (again.rule === result.rule && again.hash === result.hash) return;
  // The user's code keeps something from run to run, which is the failure itself.
  if (own !== undefined && run(shrunk, { own }).hash !== result.hash) return;
  throw new Error(
    `scenario.yaml gives ${again.rule ?? again.verdict} (hash ${again.hash}), the shrunk run ${result.rule} (hash ${result.hash})`,
  );
}

/** Returns the seed that the first line of a shrunk scenario names. */
export const seedOfShrunk = (text: string): string | undefined =>
  /^\s*# Fails under --seed (.*\S)/.exec(text)?.[1];

/** Formats a scenario as YAML, with one line for each fault and step. */
function scenarioText(input: object, seed: string): string {
  const { Document, isMap, isSeq } = loadYaml();
  const document = new Document(input);
  document.commentBefore = ` Fails under --seed ${seed}`;
  if (isMap(document.contents)) {
    for (const { value } of document.contents.items) {
      const calls = isMap(value) ? value.get('calls') : undefined;
      if (isMap(value)) value.flow = calls === undefined;
      const list = calls ?? value;
      if (isSeq(list)) for (const item of list.items) if (isMap(item)) item.flow = true;
    }
  }
  return document.toString({ lineWidth: WIDTH, flowCollectionPadding: true });
}
