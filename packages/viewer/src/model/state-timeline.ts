/**
 * The members' states at any event. Snapshots at regular intervals keep this fast while the
 * scrubber is dragged.
 */
import { type EventNumber, type MemberState, type Recording, stateAt } from 'seedraft/sim';
import { countWhile } from './count-while.ts';

export type States = ReadonlyMap<string, MemberState>;

type Changes = Recording['states'];

/** Changes between two snapshots. */
const STRIDE = 256;

export class StateTimeline {
  readonly #changes: Changes;
  /** The states after the first n * STRIDE changes. */
  readonly #notes: States[] = [new Map()];

  constructor({ states }: Pick<Recording, 'states'>) {
    this.#changes = states;
    for (let next = STRIDE; next < states.length; next += STRIDE) {
      const before = this.#notes.at(-1)!;
      this.#notes.push(folded(before, states.slice(next - STRIDE, next)));
    }
  }

  /** After `event`; -1: before the first. Members that have not booted by then are absent. */
  at(event: EventNumber): States {
    const until = countWhile(this.#changes, (change) => change.event <= event);
    const note = Math.min(Math.floor(until / STRIDE), this.#notes.length - 1);
    return folded(this.#notes[note]!, this.#changes.slice(note * STRIDE, until));
  }
}

function folded(before: States, changes: Changes): States {
  return changes.length === 0 ? before : stateAt({ states: changes }, Infinity, before);
}
