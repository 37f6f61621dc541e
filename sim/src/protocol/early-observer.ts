/**
 * An observer of the members and clients of a protocol, called before the rules: a trace, or a
 * recording. Observing changes nothing.
 */
import type { Micros } from '../time/clock.ts';
import type { ProtocolEffects, ProtocolEvent, ProtocolInput, ProtocolOutcome } from './protocol.ts';

/** An operation, with its positions in the order by which histories are judged. */
export interface Invocation extends ProtocolOutcome {
  readonly process: number;
  readonly readOnly: boolean;
  readonly invokedAt: Micros;
  /** Positions in the order of invocations and completions. */
  readonly invoked: number;
  readonly returned: number;
}

export interface ProtocolObserver {
  /** A member has taken a step whose effects have not been executed yet. */
  onStep(member: string, input: ProtocolInput, effects: ProtocolEffects): void;
  onInvoke(operation: Invocation): void;
  onComplete(operation: Invocation): void;
  /** Called before the rules check an event. */
  onChecked?(event: ProtocolEvent): void;
}
