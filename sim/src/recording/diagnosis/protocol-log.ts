/**
 * The steps of a protocol's members, each with its changes of `state()`. Reading a large state at
 * every step would cost far more than the run, so it is followed only near the end of the run.
 */
import type { ProtocolInput } from '../../protocol/protocol.ts';
import { differencesOf, type Part } from '../../values/compare.ts';
import { updatedCopy } from '../../values/updated-copy.ts';
import type { EventNumber } from '../format/recording.ts';

export interface ProtocolStep {
  readonly event: EventNumber;
  readonly member: string;
  readonly input: ProtocolInput;
  readonly changes: readonly Part[];
  /** False if the state was not read around this step, so that its changes are unknown. */
  readonly isFollowed: boolean;
}

const MAX_CHANGES = 20;
/** What the reading of states may cost, in the measure of `updatedCopy`. */
const BUDGET = { perRun: 2_000_000, perEvent: 300 } as const;
/** These last events are followed whatever they cost. */
const LAST_EVENTS = 3;

export class ProtocolLog {
  readonly steps: ProtocolStep[] = [];
  /** By member: its state before and after its latest step. A crash leaves them. */
  readonly states = new Map<string, readonly [before: unknown, after: unknown]>();
  /** The members that have taken steps since their state was read. */
  readonly unread = new Set<string>();
  readonly #events: number;
  readonly #readings = new Map<string, { readonly event: EventNumber; readonly cost: number }>();

  /** `events` is the length of the run. */
  constructor(events: number) {
    this.#events = events;
  }

  /** Whether the budget suffices to read the member's state at each step from this event on. */
  isFollowed(member: string, event: EventNumber): boolean {
    const { cost = 0 } = this.#readings.get(member) ?? {};
    return (
      (this.#events - LAST_EVENTS - event) * cost <= BUDGET.perRun + BUDGET.perEvent * this.#events
    );
  }

  /** A state that is not followed is read now and then, since it may have grown or shrunk. */
  isDue(member: string, event: EventNumber): boolean {
    const last = this.#readings.get(member)!;
    const share = BUDGET.perEvent / this.#readings.size / 4;
    return this.isFollowed(member, event) || (event - last.event) * share >= last.cost;
  }

  read(event: EventNumber, member: string, state: unknown): void {
    const { copy, cost } = updatedCopy(this.stateOf(member), state);
    const isKnown = this.states.has(member) && !this.unread.delete(member);
    this.states.set(member, [isKnown ? this.stateOf(member) : copy, copy]);
    this.#readings.set(member, { event, cost });
  }

  /** Records a step, and returns its changes. If it `isFollowed`, `read` must have come first. */
  note(step: Omit<ProtocolStep, 'changes'>): readonly Part[] {
    const { event, member, input, isFollowed } = step;
    if (!isFollowed) this.unread.add(member);
    const changes = isFollowed ? differencesOf(...this.states.get(member)!) : [];
    this.steps.push({ event, member, input, isFollowed, changes: changes.slice(0, MAX_CHANGES) });
    return changes;
  }

  stateOf(member: string): unknown {
    return this.states.get(member)?.[1];
  }
}
