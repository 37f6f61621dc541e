/** The rule MACHINE: a machine of `defineMachine` checks itself, and reports in its own terms. */
import { MachineError } from '../../../packages/replica/src/index.ts';
import type { CheckId } from './checks.ts';
import { type ExceptionIdentity, type FindingIdentity, identityOf } from './identity.ts';
import { Text } from './text.ts';
import { Violation } from './violation.ts';

/** A mistake in a user's machine. Values are given as text. */
export interface MachineFinding {
  /** What happened, in one sentence. */
  readonly problem: string;
  /** The likely cause, or the remedy. */
  readonly advice?: string;
  /** What was running: `book({"seat":3})`, `the timer expire`, `state()`. */
  readonly operation: string;
  readonly invariant?: string;
  /** The name of a rule of the config. */
  readonly rule?: string;
  /** The state that breaks the invariant. */
  readonly state?: string;
  /** With tables: the rows that the invariant read last, such as `['.seats', '.get(3)']`. */
  readonly rows?: readonly (readonly string[])[];
  /** The value that cannot be stored, or at which two outcomes differ: `state.seats.get(3)`. */
  readonly path?: string;
  readonly expected?: string;
  readonly actual?: string;
  /** The place in the user's code: `machine.ts:7:3`. */
  readonly location?: string;
  /** The name of the effect that the finding is about. */
  readonly effect?: string;
  /** What the user's code threw. */
  readonly exception?: ExceptionIdentity;
}

/**
 * These patterns extract names from `MachineFinding.operation`, without arguments, keys or times.
 */
const CHECKED_BY = /^the (invariant|rule) "(.*?)" (?:after|for) /s;
const HANDLER =
  /^(?:(?:at\(\) of )?the timer )?(.*?)(?:\.get\(|\(| for the row | of the earlier version$|$)/s;
const TIME_PASSES = /^the time \d/;

/**
 * Builds the identity of a state machine's failure. Its `rule` is `check`, such as
 * `MACHINE.invariant`, or the name of the user's own rule if one of those failed.
 */
export function identityOfFinding(check: string, finding: MachineFinding): FindingIdentity {
  const [checker = '', kind, name] = CHECKED_BY.exec(finding.operation) ?? [];
  const running = finding.operation.slice(checker.length);
  const handler = TIME_PASSES.test(running) ? undefined : HANDLER.exec(running)![1];
  return identityOf({
    rule: finding.rule ?? (kind === 'rule' ? name! : check),
    invariant: finding.invariant ?? (kind === 'invariant' ? name : undefined),
    ...finding.exception,
    // Omit the function's name if it only repeats that of the invariant or rule.
    ...(finding.exception?.function === name && { function: undefined }),
    operation: finding.effect ?? handler,
  });
}

/** Thrown for a class that broke its contract, which is a violation of S22. */
export class BrokenMachine extends MachineError {
  readonly finding: MachineFinding;
  /** The command or query that the user's state machine was handling when it failed, if any. */
  readonly request: unknown;

  constructor(index: number, message: string, finding: MachineFinding, request?: unknown) {
    super(index, message);
    this.finding = finding;
    this.request = request;
  }
}

/** Takes a violation that a machine's reference has found through the replica. */
export class BrokenRule extends MachineError {
  readonly violation: Violation;

  constructor(check: CheckId, message: Text) {
    super(0, String(message));
    this.violation = new Violation(check, message);
  }
}

/** Thrown by a checked machine. As a MachineError it passes through the replica unchanged. */
export class MachineFailure extends MachineError {
  readonly check: string;
  readonly finding: MachineFinding;
  readonly sentence: string;

  constructor(index: number, check: string, finding: MachineFinding) {
    const { problem, state, advice } = finding;
    const parts = [problem, state && `State: ${state}`, advice];
    const sentence = parts.filter((part) => part !== undefined).join(' ');
    super(index, sentence);
    this.check = check;
    this.finding = finding;
    this.sentence = sentence;
  }

  identity(): FindingIdentity {
    return identityOfFinding(this.check, this.finding);
  }
}

export class MachineViolation extends Violation {
  override readonly check: string;
  readonly finding: MachineFinding;

  constructor(member: string, { check, sentence, index, finding }: MachineFailure) {
    super('MACHINE', new Text(sentence, { members: [member], indexes: [index] }));
    this.check = check;
    this.finding = finding;
  }
}
