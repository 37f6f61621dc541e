/** Runs the failure that a test of `shrink` has kept, and tells whether its bug is gone. */
import { type FindingIdentity, isProtocol, type RunResult, type ScenarioInput } from 'seedraft/sim';
import { identityText, parseProtocolStep } from '#simulator';
import { sanitizeLine } from '#support/escape';
import { isFinding } from '../campaign/unit.ts';
import { type Config, configOf, hasDefinition } from '../config/define.ts';
import type { AnyDefinition } from '../machine/config.ts';
import { ruleDefinition } from '../rules.ts';
import { assertPass, SimulationFailure } from './failure-message.ts';
import { scenarioRuns } from './scenario-tests.ts';

interface KeptRuns {
  readonly scenario: ScenarioInput;
  /** The seed of the shrunk run. */
  readonly seed?: string;
  /** Also runs the seeds from 1 to this number. */
  readonly seeds?: number;
}

/**
 * Throws SimulationFailure if one of the runs has this finding, if they name something that is
 * gone, or if too few of them pass to tell. A run that ends at another bug only gets a note, as
 * does a call or a step that has become impossible. `shrink` writes the tests that call this.
 */
export function assertFixed(kept: {
  /** A config, or a machine of `defineMachine`. Default: the built-in key-value store. */
  readonly config?: Config | AnyDefinition;
  readonly finding: FindingIdentity;
  readonly runs: readonly KeptRuns[];
}): void {
  const { finding, runs } = kept;
  const config = configOf(kept.config);
  const results: RunResult[] = [];
  const drawn = new Set<string>();
  for (const { scenario, seed, seeds = 0 } of runs) {
    const all = [seed ?? [], Array.from({ length: seeds }, (_, at) => String(at + 1))].flat();
    const [tests] = scenarioRuns({ ...scenario, seeds: all }, { ...(config && { config }) }, true);
    for (const { execute } of tests!.seeds) {
      const { result, details } = execute();
      const isOther = isFinding(result) && isAnotherBug(result.identity, finding, config);
      if (result.verdict !== 'pass' && result.verdict !== 'inconclusive' && !isOther)
        assertPass(result, details());
      results.push(result);
      if (scenario.schedule === undefined)
        for (const { kind, name } of result.handlers ?? [])
          if (kind === 'operation') drawn.add(name);
    }
  }

  assertStillDrawn(runs, drawn);
  assertEnoughPassed(results, finding);
  for (const note of new Set(results.flatMap(notesOf))) console.warn(`note: ${sanitizeLine(note)}`);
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
 * The same bug gets another identity if its rule, invariant, operation or function is renamed. So
 * a difference counts only if the config still has the kept name.
 */
function isAnotherBug(
  found: FindingIdentity | undefined,
  kept: FindingIdentity,
  config: Config | undefined,
): boolean {
  if (found === undefined) return false;
  const spec = config && hasDefinition(config) ? config.machine.spec : undefined;
  const { rule, invariant = '', operation = '' } = kept;
  const handlers = spec ? [spec.commands, spec.queries, spec.timers, spec.effects] : [];
  return (
    found.error !== kept.error ||
    (found.rule !== rule && hasRule(config, rule)) ||
    (found.invariant !== kept.invariant && spec?.invariants.has(invariant) === true) ||
    (found.operation !== kept.operation && handlers.some((all) => all.has(operation)))
  );
}

/** Rules of services that no config declares, such as ALIVE, are in capitals. */
function hasRule(config: Config | undefined, rule: string): boolean {
  if (ruleDefinition(rule.split('.')[0]!) !== undefined || config === undefined) return true;
  if ('programs' in config) return config.system.rules.includes(rule) || /^[A-Z]+$/.test(rule);
  if ('protocol' in config && isProtocol(config.protocol))
    return config.protocol.rules?.some(({ name }) => name === rule) === true;
  return 'rules' in config && Object.hasOwn(config.rules ?? {}, rule);
}

/** A protocol does not declare its operations, so those that its workload draws count. */
function assertStillDrawn(runs: readonly KeptRuns[], drawn: ReadonlySet<string>): void {
  if (drawn.size === 0) return;
  for (const text of runs.flatMap(({ scenario }) => scenario.schedule ?? [])) {
    const step = parseProtocolStep(text);
    if (step?.step !== 'request' || drawn.has(step.f)) continue;
    throw new SimulationFailure(
      sanitizeLine(
        `the operation ${step.f} of the step "${text}" is gone; the workload draws ${[...drawn].join(', ')}. Rename it in the step, or remove the step`,
      ),
    );
  }
}

function assertEnoughPassed(results: readonly RunResult[], finding: FindingIdentity): void {
  const undecided = results.filter(({ verdict }) => verdict === 'inconclusive');
  const others = results.filter(({ verdict }) => verdict !== 'pass');
  if (others.length < results.length && 2 * undecided.length <= results.length) return;
  const example = undecided[0] ?? others[0];
  const why = example ? `, such as this one: ${example.sentence ?? example.reason}` : '';
  throw new SimulationFailure(
    sanitizeLine(
      `${identityText(finding)} may still be there: ${others.length} of ${results.length} runs ended before they could tell${why}`,
    ),
    example,
  );
}
