/**
 * A machine outside of the cluster that applies each entry of the log once, in order, and never
 * restores a snapshot. If all members have lost the same state, only a replay shows it.
 */
import {
  type Configuration,
  EMPTY_CONFIGURATION,
  type Entry,
  type Index,
} from '../../../packages/core/src/index.ts';
import {
  ClusterTime,
  ReplicatedState,
  type StateMachine,
} from '../../../packages/replica/src/index.ts';
import { FUTURE_LEVEL } from '../plan/settings.ts';

export class Replay<Machine extends StateMachine = StateMachine> {
  readonly machine: Machine;
  readonly #state: ReplicatedState;

  constructor(machine: Machine, bootstrap: Configuration = EMPTY_CONFIGURATION) {
    this.machine = machine;
    this.#state = new ReplicatedState(
      machine,
      new ClusterTime(0),
      bootstrap,
      undefined,
      FUTURE_LEVEL,
    );
  }

  /** The index of the last entry that it has applied. */
  get index(): Index {
    return this.#state.index;
  }

  /** Returns the result, as observers get that of a member. */
  apply(entry: Entry): unknown {
    const outcome = this.#state.apply(entry, 0);
    return outcome?.refused === null ? outcome.value : outcome;
  }
}
