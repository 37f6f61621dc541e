/**
 * Writes a shrunk failure as a scenario and a vitest test. Both are verified first: each is read
 * back and run, and must fail exactly like the shrunk run, event for event.
 */

import {
  isUsersSystem,
  type Plan,
  type PlanOptions,
  planOptionsOf,
  planToBriefScenario,
  type RunOptions,
  type RunResult,
  readScenario,
  run,
  type Scenario,
  scenarioToPlan,
} from 'seedraft/sim';
import { safeName } from '#support/shell';
import { loadYaml } from '#yaml';
import { recordFailure } from '../report/record-run.ts';
import { testFile as unitTestFile } from '../reporters/search.ts';
import { ruleDefinition } from '../rules.ts';
import { CONFIG_FILE } from '../run-folder/record.ts';
import { parseScenario } from '../scenario-file.ts';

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
const RECORDED_CONFIG = `// A run folder's ${CONFIG_FILE} has the recorded code. To test a fix, load your own config instead.\n`;

/** Generates both files. Throws if one does not fail like `result`, which is a bug in seedraft. */
export function artifactsOf(
  plan: Plan,
  result: RunResult,
  origin: Origin,
  own: RunOptions['own'],
): Artifacts {
  const story = `Shrunk from ${origin.scenario}, seed ${origin.seed}. It breaks ${result.rule}: ${result.sentence}.`;
  const options = planOptionsFor(plan, own);
  const input = planToBriefScenario(plan, story, options);
  const scenario = scenarioText(input, plan.seed);
  const parsed = parseScenario(scenario);
  if (!parsed.ok)
    throw new Error(`the generated scenario does not parse: ${parsed.problems[0]?.message}`);
  verify('scenario.yaml', parsed.scenario, plan, result, own);

  const literal = JSON.stringify(input, null, 2);
  const testFile = `${safeName(plan.scenario)}-${safeName(result.rule ?? '')}.test.ts`;
  const config = origin.config ?? './seedraft.config.ts';
  const unitTest = plan.calls && recordFailure(plan, result, own)?.header.diagnosis?.test;
  const test = unitTest
    ? unitTestFile(unitTest, config, 'vitest')
    : testText(literal, plan, result, config);
  const read = readScenario(JSON.parse(literal));
  if (!read.ok) throw new Error('the scenario of the generated test is invalid');
  verify(testFile, read.scenario, plan, result, own);
  const isRecorded = config.endsWith(`/${CONFIG_FILE}`);
  return { scenario, testFile, test: isRecorded ? RECORDED_CONFIG + test : test };
}

/** Returns the plan's options. A plan for the built-in system ignores the current config. */
function planOptionsFor({ workload }: Plan, own: RunOptions['own']): PlanOptions {
  return isUsersSystem(workload.kind) ? planOptionsOf(own) : {};
}

function verify(
  file: string,
  scenario: Scenario,
  shrunk: Plan,
  result: RunResult,
  own: RunOptions['own'],
): void {
  const plan = scenarioToPlan(scenario, shrunk.seed, planOptionsFor(shrunk, own));
  const again = run(plan, { own });
  if (again.rule === result.rule && again.hash === result.hash) return;
  // The user's code keeps something from run to run, which is the failure itself.
  if (own !== undefined && run(shrunk, { own }).hash !== result.hash) return;
  throw new Error(
    `${file} gives ${again.rule ?? again.verdict} (hash ${again.hash}), the shrunk run ${result.rule} (hash ${result.hash})`,
  );
}

/** Formats a scenario as YAML, with one line for each fault and step. */
function scenarioText(input: object, seed: string): string {
  const { Document, isMap, isSeq } = loadYaml();
  const document = new Document(input);
  document.commentBefore = ` Fails under --seed ${seed}`;
  if (isMap(document.contents)) {
    for (const { value } of document.contents.items) {
      if (isMap(value)) value.flow = true;
      if (isSeq(value)) for (const item of value.items) if (isMap(item)) item.flow = true;
    }
  }
  return document.toString({ lineWidth: WIDTH, flowCollectionPadding: true });
}

/** Returns the test's imports. Programs need `loadConfig`, which bundles them. */
function importsOf(kind: Plan['workload']['kind'], config: string): string[] {
  const types = "import type { ScenarioInput } from 'seedraft/sim';";
  if (kind !== 'programs')
    return ["import { simulate } from 'seedraft';", types, `import config from ${config};`];
  return [
    "import { loadConfig, simulate } from 'seedraft';",
    types,
    '',
    `const config = await loadConfig(new URL(${config}, import.meta.url));`,
  ];
}

function testText(
  literal: string,
  { scenario, seed, workload }: Plan,
  result: RunResult,
  config: string,
): string {
  const rule = result.rule === null ? undefined : ruleDefinition(result.rule);
  const title = `${scenario} keeps ${result.rule} (${rule?.name ?? 'its rule'})`;
  const isOfUser = isUsersSystem(workload.kind);
  const imports = isOfUser
    ? importsOf(workload.kind, JSON.stringify(config))
    : ["import { defineScenario, run, type ScenarioInput, scenarioToPlan } from 'seedraft/sim';"];
  const act = isOfUser
    ? `simulate(config, scenario, ${JSON.stringify(seed)})`
    : `run(scenarioToPlan(defineScenario(scenario), ${JSON.stringify(seed)}))`;

  return `/**
 * ${(result.sentence ?? '').replaceAll('*/', '* /')}.
 * Fails as long as the bug is there, and passes once it is gone.${isOfUser ? ' If you move it, update its imports.' : ''}
 */
import { expect, test } from 'vitest';
${imports.join('\n')}

const scenario: ScenarioInput = ${literal};

test(${JSON.stringify(title)}, () => {
  const { verdict, rule, sentence } = ${act};
  expect({ verdict, rule, sentence }).toEqual({ verdict: 'pass', rule: null, sentence: null });
});
`;
}
