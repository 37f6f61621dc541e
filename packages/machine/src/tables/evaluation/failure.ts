/** Classifies what a task has thrown. */
import { IndexNotBuilt } from '../transactions/table-rows.ts';

/** A transient failure: the task has changed nothing, and is retried after `delay` ms. */
export class Postponed {
  readonly reason: string;
  readonly delay: number;

  constructor(reason: string, delay = 0) {
    this.reason = reason;
    this.delay = Math.ceil(delay);
  }
}

/**
 * The first two kinds are transient. An `error` comes from the user's code or from a table. If it
 * is a Rejection, it stands for an exceeded limit or a duplicate key.
 */
export type Failure =
  | { readonly kind: 'postponed'; readonly thrown: Postponed }
  | { readonly kind: 'index not built'; readonly thrown: IndexNotBuilt }
  | { readonly kind: 'error'; readonly thrown: unknown };

export function classifyFailure(thrown: unknown): Failure {
  if (thrown instanceof Postponed) return { kind: 'postponed', thrown };
  if (thrown instanceof IndexNotBuilt) return { kind: 'index not built', thrown };
  return { kind: 'error', thrown };
}
