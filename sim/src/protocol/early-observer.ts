/**
 * An observer of a protocol's members and clients that is called before the rules, such as a trace
 * or a recording. It must not change the run.
 */
import type { Micros } from '../time/clock.ts';
import type { ProtocolEffects, ProtocolEvent, ProtocolInput, ProtocolOutcome } from './protocol.ts';

/** An operation with its position in the history. */
export interface Invocation extends ProtocolOutcome {
  readonly process: number;
  readonly readOnly: boolean;
  readonly retry?: boolean;
  readonly invokedAt: Micros;
  /** Positions in the order of invocations and completions. */
  readonly invoked: number;
  readonly returned: number;
}

export interface ProtocolObserver {
  /** Called before a member's step. */
  onInput?(member: string, input: ProtocolInput): void;
  /** Called when a disk has lost all its records, or one. */
  onLoss?(member: string, kind: 'wipe' | 'bit-rot'): void;
  /** Called after a member's step, before its effects are executed. */
  onStep(member: string, input: ProtocolInput, effects: ProtocolEffects): void;
  /** Called during a member's step, so before `onStep`. The member may change the values later. */
  onLog?(member: string, values: readonly unknown[]): void;
  /** Called during a member's step, so before `onStep`. */
  onReached?(member: string, moment: string): void;
  onInvoke(operation: Invocation): void;
  onComplete(operation: Invocation): void;
  /** Called before the rules check an event. */
  onChecked?(event: ProtocolEvent): void;
}
