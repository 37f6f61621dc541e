/** Loads the config and the scenarios of `fuzz`, and summarises them for the main thread. */

import { isMainThread } from 'node:worker_threads';
import type { Expected, KnownFinding, Waivers } from '../../../../sim/src/index.ts';
import { isFullyRandom, logRulesHint } from '../../../../sim/src/index.ts';
import { calmTailNote } from '../campaign/calm-tail.ts';
import { drawsFaults } from '../campaign/exercised.ts';
import type { ScenarioSource } from '../campaign/task.ts';
import type { JudgedScenario } from '../campaign/waivers.ts';
import { subjectOfConfig } from '../config/define.ts';
import { activate, warningsOf } from '../config/load.ts';
import type { BundledConfig } from '../config/locate.ts';
import {
  findScenarios,
  isShipped,
  judgedScenarios,
  loadScenario,
  prefersSwarm,
} from '../scenarios.ts';

export interface Survey extends BundledConfig {
  readonly scenarios: readonly ScenarioSource[];
  /** For each scenario: whether its settings and faults are all chosen at random. */
  readonly areRandom: readonly boolean[];
  readonly expected: Expected;
  readonly known: readonly KnownFinding[];
  readonly waive: Waivers | undefined;
  readonly judged: readonly JudgedScenario[];
  readonly warnings: readonly string[];
  /** Warnings about scenarios that run long after their last fault. Shown only if nothing fails. */
  readonly calmTails: readonly string[];
  /**
   * For each scenario: its file if its `swarm` should strike, or else null. Among the many shipped
   * scenarios, each gets too few seeds for that.
   */
  readonly swarms: readonly (string | null)[];
  /** What would find more bugs. Shown only if nothing fails. */
  readonly hints: readonly string[];
  readonly hasOnlyBareCores: boolean;
  readonly hasProtocol: boolean;
  readonly suggestsMachine: boolean;
}

/** Throws UsageError. */
export async function survey({
  names,
  ...bundled
}: BundledConfig & { readonly names: readonly string[] }): Promise<Survey> {
  const active = await activate(bundled, isMainThread);
  const { config, bundle, words } = active;
  bundle?.attachments?.prepareServers();
  const distinct = findScenarios(names, active);
  // A name that is repeated gives its scenarios a further run in each round of the campaign.
  const repeated = names.filter((name, at) => names.indexOf(name) < at);
  const scenarios = [...distinct, ...repeated.flatMap((name) => findScenarios([name], active))];
  const parsed = scenarios.map(loadScenario);
  const subject = subjectOfConfig(config);
  return {
    bundle,
    words,
    scenarios,
    areRandom: parsed.map(isFullyRandom),
    expected: subject.expected(),
    known: config?.known ?? [],
    waive: config?.waive,
    judged: judgedScenarios(scenarios, config),
    warnings: warningsOf(config),
    calmTails: scenarios.flatMap(({ file }, index) =>
      isShipped(file) ? [] : calmTailNote(file, parsed[index]!, subject),
    ),
    swarms: scenarios.map(({ file }, index) =>
      drawsFaults(parsed[index]!) && (distinct.length === 1 || !isShipped(file)) ? file : null,
    ),
    hints: config && 'protocol' in config ? logRulesHint(config.protocol) : [],
    hasOnlyBareCores: parsed.every(({ bare }) => bare),
    hasProtocol: subject.kind === 'protocol',
    suggestsMachine: names.length === 0 && prefersSwarm(config),
  };
}
