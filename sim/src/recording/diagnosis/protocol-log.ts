/** The steps of a protocol's members, each with its changes of `state()`. */
import type { ProtocolInput } from '../../protocol/protocol.ts';
import { differencesOf, type Part } from '../../values/compare.ts';
import { copyOf } from '../../values/copy.ts';
import type { EventNumber } from '../format/recording.ts';
import { changesText } from './text.ts';

export interface ProtocolStep {
  readonly event: EventNumber;
  readonly member: string;
  readonly input: ProtocolInput;
  readonly changes: readonly Part[];
}

const MAX_CHANGES = 20;

export class ProtocolLog {
  readonly steps: ProtocolStep[] = [];
  /** By member: its state before and after its latest step. A crash leaves them. */
  readonly states = new Map<string, readonly [before: unknown, after: unknown]>();

  /** Records a step, and describes how it changed the state. Returns null if it did not. */
  note(event: EventNumber, member: string, input: ProtocolInput, state: unknown): string | null {
    const after = copyOf(state);
    const before = this.states.has(member) ? this.stateOf(member) : after;
    const changes = differencesOf(before, after);
    this.states.set(member, [before, after]);
    this.steps.push({ event, member, input, changes: changes.slice(0, MAX_CHANGES) });
    return changes.length === 0 ? null : changesText('', changes);
  }

  stateOf(member: string): unknown {
    return this.states.get(member)?.[1];
  }
}
