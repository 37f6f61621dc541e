/**
 * Tells which operations keep failing once the clients have resumed after the faults. A success
 * excuses only the failures of its own kind: those with the same name, and for a read also with the
 * same input. A service that has lost its data may still accept writes, and read the new values.
 */

import { acceptedByJson } from '../../../../sim/src/index.ts';
import type { Model } from '../../../check/src/index.ts';
import type { SeenOperation } from '../define.ts';
import type { SeenRun } from './seen.ts';

/** In ms. The workload may never repeat an operation, so an older failure is forgotten. */
const TRIED_AGAIN_WITHIN = 30_000;

export const keyOf = ({ name, input }: SeenOperation): string =>
  JSON.stringify(acceptedByJson([name, input]));

/** The finished operations of one kind. */
interface Kind {
  readonly isRead: boolean;
  readonly failures: SeenOperation[];
  hasSucceeded: boolean;
  /** Whether such an operation had worked when the first of these failed. */
  hasWorked?: boolean;
}

export class ResumedTries {
  readonly #seen: SeenRun;
  readonly #from: number;
  readonly #model: Model;
  readonly #hasWorked: (operation: SeenOperation) => boolean;
  readonly #kinds = new Map<string, Kind>();
  readonly #counted = new Set<SeenOperation>();

  /** `from` is the number of operations at the time that the clients resumed. */
  constructor(
    seen: SeenRun,
    from: number,
    model: Model,
    hasWorked: (operation: SeenOperation) => boolean,
  ) {
    this.#seen = seen;
    this.#from = from;
    this.#model = model;
    this.#hasWorked = hasWorked;
  }

  /** Whether a success is still awaited. `now` is in ms. */
  isAnyFailing(now: number): boolean {
    return this.#readsIfAllFail().length > 0 || this.#failing(now).length > 0;
  }

  /** A single failure proves nothing, since the network may have lost that request. */
  keptFailing(now: number): readonly SeenOperation[] {
    const repeated = this.#failing(now).filter(({ failures }) => failures.length > 1);
    return [...repeated.map(({ failures }) => failures.at(-1)!), ...this.#readsIfAllFail()];
  }

  #failing(now: number): Kind[] {
    return this.#currentKinds().filter(
      ({ hasSucceeded, hasWorked, failures }) =>
        !hasSucceeded && hasWorked && now - failures.at(-1)!.ended! < TRIED_AGAIN_WITHIN,
    );
  }

  /** Without any read the model sees no loss, so it does not matter whether reads have worked. */
  #readsIfAllFail(): SeenOperation[] {
    const reads = this.#currentKinds().filter(({ isRead }) => isRead);
    return reads.some((one) => one.hasSucceeded) ? [] : reads.flatMap((one) => one.failures);
  }

  #currentKinds(): Kind[] {
    for (const operation of this.#seen.operations.slice(this.#from)) {
      if (operation.outcome !== 'open' && !this.#counted.has(operation)) this.#count(operation);
    }
    return [...this.#kinds.values()];
  }

  #count(operation: SeenOperation): void {
    this.#counted.add(operation);
    const isRead = isReadOnly(this.#model, operation);
    const key = isRead ? keyOf(operation) : operation.name;
    const kind: Kind = this.#kinds.get(key) ?? { isRead, failures: [], hasSucceeded: false };
    this.#kinds.set(key, kind);
    if (this.#seen.hasSucceeded(operation)) {
      kind.hasSucceeded = true;
    } else {
      kind.failures.push(operation);
      kind.hasWorked ??= this.#hasWorked(operation);
    }
  }
}

function isReadOnly(model: Model, { name, input }: SeenOperation): boolean {
  try {
    return model.isReadOnly({
      process: 0,
      f: name,
      input,
      output: undefined,
      invoked: 0,
      returned: 1,
    });
  } catch {
    // The check of the history reports an operation that the model does not define.
    return false;
  }
}
