/**
 * Describes a run for a test runner: what went wrong, the rule, the events before it, and the
 * commands that reproduce it. These plain functions work with any runner; matchers.ts wraps them
 * for Vitest.
 */

import { stripVTControlCharacters } from 'node:util';
import type { Diagnosis, RunResult } from '../../../../sim/src/index.ts';
import { explain, type Model, type Verdict } from '../../../check/src/index.ts';
import { masked, sanitizeBlock, sanitizeLine } from '../../../support/src/index.ts';
import { lastEvent } from '../reporters/last-event.ts';
import { linesOfOutcome } from '../reporters/outcomes.ts';
import { raceText } from '../reporters/races.ts';
import { testLines } from '../reporters/search.ts';
import { brokenRule } from '../rules.ts';

/** Thrown by the `assert` functions. The message describes the failure and how to reproduce it. */
export class SimulationFailure extends Error {
  readonly result: RunResult | null;
  constructor(message: string, result: RunResult | null = null) {
    super(masked(message));
    this.name = 'SimulationFailure';
    this.result = result;
    // Test runners print an error's enumerable fields, and the counters would bury the message.
    Object.defineProperty(this, 'result', { enumerable: false });
  }

  /** Without this method, Vitest prints `result` even though it is not enumerable. */
  toJSON(): object {
    return { ...this, message: this.message, stack: this.stack };
  }
}

/** Details about a run for the message of a failure. */
export interface FailureDetails {
  readonly scenario?: string;
  readonly seed?: string;
  /** The cause, as `fuzz` reports it. */
  readonly diagnosis?: Pick<Diagnosis, 'headline' | 'details' | 'calls' | 'test'> | undefined;
  /** Events that led to the failure, oldest first. */
  readonly story?: readonly string[];
  /** Commands that reproduce the failure. */
  readonly lines?: readonly string[];
}

/** Describes the result of a run in a few lines. */
export function describeRun(result: RunResult, details: FailureDetails = {}): string {
  const { verdict, sentence, reason, events, rules } = result;
  const which =
    details.scenario === undefined ? 'the run' : `${details.scenario}, seed ${details.seed}`;
  if (verdict === 'pass') {
    const checks = Object.values(rules).reduce((sum, count) => sum + count, 0);
    const { acknowledged } = result.operations;
    return `${which}: ${events} events, ${acknowledged} acknowledged operations, ${checks} rule checks`;
  }

  const why = sanitizeBlock(sentence ?? reason ?? 'no reason was given');
  const lines = [`${sanitizeLine(which)}: ${verdict} at ${lastEvent(result)}: ${why}`];
  const { diagnosis } = details;
  if (diagnosis !== undefined && diagnosis.headline !== sentence) {
    const cause = [diagnosis.headline, ...(diagnosis.calls ?? []), ...diagnosis.details];
    lines.push(...cause.map((line) => `  ${sanitizeBlock(line)}`));
  }
  if (result.search)
    lines.push(...(result.warnings ?? []).map((one) => `  note: ${sanitizeLine(one)}`));

  for (const finding of result.races?.findings ?? [])
    lines.push('', stripVTControlCharacters(raceText(finding)));
  if (verdict === 'inconclusive') {
    lines.push(
      ...(result.outcomes ?? [])
        .flatMap((one) => linesOfOutcome(one, true))
        .map((line) => `  ${line}`),
    );
  }
  const definition = brokenRule(result);
  if (definition !== undefined) {
    const { id, name, definition: text } = definition;
    lines.push('', `${sanitizeLine(`${id} ${name}`.trim())}: ${sanitizeBlock(text)}`);
  }

  const { story = [] } = details;
  if (story.length > 0) {
    lines.push('', 'Events before it:', ...story.map((line) => `  ${sanitizeLine(line)}`));
  }
  if (diagnosis?.test) lines.push('', 'Keep it as a test:', ...testLines(diagnosis.test));
  if (details.lines !== undefined) lines.push('', ...details.lines);
  return lines.join('\n');
}

/** Diagnoses and saves a failed run. Its folder replaces an earlier one of the same `test`. */
export type LaterDetails = (test?: object) => FailureDetails;

const remembered = new WeakMap<RunResult, LaterDetails>();

export function rememberDetails(result: RunResult, details: LaterDetails): void {
  remembered.set(result, details);
}

/**
 * Like `describeRun`. If `result` is a failure from `simulate`, also saves a run folder, and adds
 * the diagnosis and the commands for that folder to the description.
 */
export const describeAndSave = (result: RunResult, test?: object, given?: FailureDetails): string =>
  describeRun(result, { ...remembered.get(result)?.(test), ...given });

/**
 * Asserts that the verdict is `pass`. Any other, even `inconclusive`, throws SimulationFailure. If
 * the result came from `simulate`, the run is also diagnosed and saved in the folder `runs`. This
 * happens only when the error's message or stack is first read, so a property test saves only its
 * last counterexample.
 */
export function assertPass(result: RunResult, details: FailureDetails = {}): void {
  if (result.verdict === 'pass') return;
  if (!remembered.has(result)) throw new SimulationFailure(describeRun(result, details), result);

  const error = new SimulationFailure('', result);
  const frames = error.stack?.replace(/^.*/, '') ?? '';
  defineLazy(error, 'message', () => describeAndSave(result, undefined, details));
  defineLazy(error, 'stack', () => `${error.name}: ${error.message}${frames}`);
  throw error;
}

function defineLazy(error: Error, key: 'message' | 'stack', compute: () => string): void {
  const set = (value: string): string => {
    Object.defineProperty(error, key, { value, writable: true, configurable: true });
    return value;
  };
  Object.defineProperty(error, key, { get: () => set(compute()), set, configurable: true });
}

/** Asserts that the verdict is `ok`. Any other, even `unknown`, throws SimulationFailure. */
export function assertLinearizable(verdict: Verdict, model: Model): void {
  if (verdict.verdict !== 'ok') throw new SimulationFailure(explain(verdict, model));
}
