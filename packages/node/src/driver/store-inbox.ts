/**
 * Queues the store's completions until the driver's next turn. It exists before the driver does.
 */

import type { ArchiveAnswer, Replica } from '../../../replica/src/index.ts';
import type { StoreEvents } from '../../../store/src/index.ts';

/** A call of the replica that waits for the next turn. */
export type Input = (replica: Replica, at: number) => void;

/** The store's completions. The replica has a method of the same name for each. */
type Completion = Exclude<keyof StoreEvents, 'durable'>;
type Arguments = { [Name in Completion]: Parameters<Required<StoreEvents>[Name]> };
type Receiver = { [Name in Completion]: (at: number, ...args: Arguments[Name]) => void };

export class StoreInbox implements Required<StoreEvents> {
  #inputs: Input[] = [];
  #wake: (() => void) | null = null;
  /** The sequence number of the last completed write. */
  persistedSeq = 0;

  readonly persistFailed = this.#forward('persistFailed');
  readonly snapshotWritten = this.#forward('snapshotWritten');
  readonly snapshotSealed = this.#forward('snapshotSealed');
  readonly snapshotRead = this.#forward('snapshotRead');
  readonly snapshotFailed = this.#forward('snapshotFailed');
  // The inferred type would import core's source in the published declarations.
  readonly entriesRead: Required<StoreEvents>['entriesRead'] = this.#forward('entriesRead');
  readonly rowsRead = this.#forward('rowsRead');
  readonly rowsWritten = this.#forward('rowsWritten');
  readonly rowsFailed = this.#forward('rowsFailed');
  /** @internal */
  readonly rowsCheckDue = this.#forward('rowsCheckDue');
  /** @internal */
  readonly rowsMisread = this.#forward('rowsMisread');
  readonly bootstrapWritten = this.#forward('bootstrapWritten');
  readonly bootstrapFailed = this.#forward('bootstrapFailed');
  readonly archiveAnswered = (answer: ArchiveAnswer): void =>
    this.#put((replica, at) => replica.archiveAnswered(at, answer));

  durable(): void {}

  persisted(seq: number): void {
    this.persistedSeq = seq;
    this.#put((replica, at) => replica.persisted(at, seq));
  }

  /** Calls `wake` whenever there is something to take. */
  onInput(wake: () => void): void {
    this.#wake = wake;
    if (this.#inputs.length > 0) wake();
  }

  take(): readonly Input[] {
    const taken = this.#inputs;
    if (taken.length > 0) this.#inputs = [];
    return taken;
  }

  #forward<Name extends Completion>(name: Name): (...args: Arguments[Name]) => void {
    return (...args) => this.#put((replica: Receiver, at) => replica[name](at, ...args));
  }

  #put(input: Input): void {
    this.#inputs.push(input);
    this.#wake?.();
  }
}
