/**
 * Derives the verdict of a run from the error that ended it, or from its absence. A verdict never
 * claims more than was checked. Errors of the simulator itself are an `error`, and never a finding.
 */

import { type Frame, fileName, framesIn } from '../../../packages/basics/src/index.ts';
import { isError } from '../../../packages/codec/src/index.ts';
import type { Plan } from '../plan/plan.ts';
import { shown } from '../values/show.ts';
import { BrokenEntry } from '../violations/broken-entry.ts';
import { LogsDiffer } from '../violations/conflict.ts';
import { NotLinearizable } from '../violations/impossible.ts';
import { BrokenMachine, identityOfFinding, MachineViolation } from '../violations/machine.ts';
import { Text } from '../violations/text.ts';
import { Violation } from '../violations/violation.ts';
import { LimitReached } from './engine.ts';
import type { RunResult } from './result.ts';

export type RunOutcome = Pick<
  RunResult,
  | 'verdict'
  | 'rule'
  | 'check'
  | 'subject'
  | 'summary'
  | 'finding'
  | 'identity'
  | 'impossible'
  | 'conflict'
  | 'entryHistory'
  | 'sentence'
  | 'reason'
>;

export const PASS: RunOutcome = { verdict: 'pass', rule: null, sentence: null, reason: null };

/** Converts a thrown error to an outcome. `isLiveness` identifies the liveness rules. */
export function outcomeOfError(
  thrown: unknown,
  isLiveness: (rule: string) => boolean = () => false,
): RunOutcome {
  if (thrown instanceof Violation) {
    const { rule, check, subject, summary, message, cause } = thrown;
    const ofClass = cause instanceof BrokenMachine ? cause.finding : undefined;
    const finding = thrown instanceof MachineViolation ? thrown.finding : ofClass;
    return {
      verdict: isLiveness(rule) ? 'liveness' : 'violation',
      rule,
      ...(check !== null && { check }),
      ...(subject !== null && { subject }),
      ...(summary !== message && { summary }),
      ...(finding !== undefined && { finding }),
      identity: finding ? identityOfFinding(check ?? rule, finding) : thrown.identity(),
      ...(thrown instanceof NotLinearizable && { impossible: thrown.impossible }),
      ...(thrown instanceof LogsDiffer && { conflict: thrown.conflict }),
      ...(thrown instanceof BrokenEntry && { entryHistory: thrown.history }),
      sentence: message,
      reason: null,
    };
  }
  if (thrown instanceof LimitReached) return inconclusive(thrown.message);
  if (thrown instanceof UserMistake) return mistake(thrown.message);
  const reason = isError(thrown) ? (thrown.stack ?? thrown.message) : String(thrown);
  return { verdict: 'error', rule: null, sentence: null, reason };
}

export function mistake(reason: string): RunOutcome {
  return { verdict: 'mistake', rule: null, sentence: null, reason };
}

export function inconclusive(reason: string): RunOutcome {
  return { verdict: 'inconclusive', rule: null, sentence: null, reason };
}

/** Applies the plan's `expect`: for a known-bad configuration, the expected violation is a pass. */
export function expected(plan: Plan, outcome: RunOutcome): RunOutcome {
  if (plan.expect === 'pass') return outcome;
  const { violation } = plan.expect;
  if (outcome.rule === violation || outcome.check === violation) {
    const { identity, sentence } = outcome;
    return { ...PASS, ...(identity && { identity }), sentence: `as expected: ${sentence}` };
  }
  if (outcome.verdict !== 'pass') return outcome;

  const message = `the plan expects a violation of ${violation}, but none was found`;
  return {
    verdict: 'violation',
    rule: 'EXPECT',
    subject: new Text(message).subject,
    sentence: message,
    reason: null,
  };
}

/**
 * The user's workload, model or factory broke its contract, so the run says nothing about the
 * cluster.
 */
export class UserMistake extends Error {
  constructor(message: string, cause?: unknown) {
    super(cause === undefined ? message : `${message} ${describeThrown(cause)}`);
    this.name = 'UserMistake';
  }
}

/** Limits the depth, because `error.cause` may form a cycle. */
const MAX_CAUSES = 4;

/** Formats an error as `Error: no price, caused by RangeError: no such currency`. */
export function errorText(thrown: unknown, causes = MAX_CAUSES): string {
  if (!isError(thrown)) return shown(thrown);
  const { name, message, cause } = thrown;
  const isLast = cause === undefined || causes === 0;
  return `${name}: ${message}${isLast ? '' : `, caused by ${errorText(cause, causes - 1)}`}`;
}

/** Formats an error as `TypeError: no such job (at machine.ts:12:3)`. */
export function describeThrown(thrown: unknown): string {
  if (!isError(thrown)) return String(thrown);
  const location = locationOf(thrown);
  return `${errorText(thrown)}${location === null ? '' : ` (at ${location})`}`;
}

const isTrap = ({ called, file, owner }: Frame): boolean =>
  owner === 'seedraft' && (/\btrap\b/.test(called) || /[/\\]time[/\\]host\.[jt]s$/.test(file));

/** Returns the first position in the user's code, or else the first outside our traps. */
export function locationOf({ name, stack }: Error): string | null {
  const frames = framesIn(stack).filter((frame) => !isTrap(frame));
  const other =
    name === 'AmbientAccess' ? frames.find(({ owner }) => owner === 'library') : frames[0];
  const frame = frames.find(({ owner }) => owner === 'user') ?? other;
  return frame === undefined ? null : `${fileName(frame)}:${frame.position}`;
}
