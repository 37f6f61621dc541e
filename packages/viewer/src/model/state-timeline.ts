/**
 * The members' states at any event. Snapshots at regular intervals keep this fast while the
 * scrubber is dragged.
 */
import {
  type EventNumber,
  type MemberState,
  type Recording,
  stateAt,
} from '../../../../sim/src/index.ts';
import { countWhile } from './count-while.ts';

export type States = ReadonlyMap<string, MemberState>;

type Changes = Recording['states'];

/** Changes between two snapshots. */
const STRIDE = 256;

export class StateTimeline {
  readonly #changes: Changes;
  /** The states after the first n * STRIDE changes. */
  readonly #snapshots: States[] = [new Map()];

  constructor({ states }: Pick<Recording, 'states'>) {
    this.#changes = states;
    for (let next = STRIDE; next < states.length; next += STRIDE) {
      const before = this.#snapshots.at(-1)!;
      this.#snapshots.push(folded(before, states.slice(next - STRIDE, next)));
    }
  }

  /**
   * Returns the states after `event` (-1 for the start). Members that have not booted are absent.
   */
  at(event: EventNumber): States {
    const until = countWhile(this.#changes, (change) => change.event <= event);
    const nearest = Math.min(Math.floor(until / STRIDE), this.#snapshots.length - 1);
    return folded(this.#snapshots[nearest]!, this.#changes.slice(nearest * STRIDE, until));
  }
}

function folded(before: States, changes: Changes): States {
  return changes.length === 0 ? before : stateAt({ states: changes }, Infinity, before);
}
