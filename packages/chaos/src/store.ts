/**
 * The interface of a store for the workload, independent of the protocol. An adapter must not claim
 * more than its protocol guarantees: a lost answer is `unknown`, and only a request that was
 * refused or never sent is `not applied`. Operations that a store does not support are absent.
 */
import type { RingNodes } from '../../check/src/index.ts';

export interface Store {
  /** Returns the value, or null if the key does not exist. */
  get(key: string): Promise<string | null>;
  put(key: string, value: string): Promise<void>;
  /** Returns whether the value was swapped. With `expected` null, the key must not exist. */
  cas?(key: string, expected: string | null, value: string): Promise<boolean>;
  /** Returns whether the key existed. */
  delete?(key: string): Promise<boolean>;
  readonly ring?: RingStore;
  close(): Promise<void>;
}

/**
 * The single ring of a cluster, as uring's clients see it: the protocol does not report which
 * vnodes moved.
 */
export interface RingStore {
  /** Creates the ring. Returns false if it exists already. */
  size(size: number): Promise<boolean>;
  /** These return the nodes after the operation, or null if there is no ring. */
  add(node: string): Promise<RingNodes | null>;
  remove(node: string): Promise<RingNodes | null>;
  nodes(): Promise<RingNodes | null>;
}

/** An operation that was not confirmed. */
export class OperationError extends Error {
  override readonly name = 'OperationError';
  readonly outcome: 'not applied' | 'unknown';
  /** True if no answer came in time. */
  readonly isTimeout: boolean;

  constructor(outcome: OperationError['outcome'], message: string, isTimeout = false) {
    super(message);
    this.outcome = outcome;
    this.isTimeout = isTimeout;
  }
}

/**
 * An answer that violates the protocol, which is a finding. The effect of the request is unknown.
 */
export class UnexpectedAnswer extends OperationError {
  constructor(protocol: string, request: string, answer: string) {
    super('unknown', `${protocol} answered ${request} with ${answer.slice(0, 200)}`);
  }
}

/**
 * Opens a store, or resolves with null if no member can be reached. `endpoints` returns the current
 * addresses for the protocol; the store uses any of them, and leaves one that does not answer.
 * `timeout` limits one operation, in ms.
 */
export type OpenStore = (
  endpoints: () => readonly string[],
  timeout: number,
) => Promise<Store | null>;

/** Picks a random endpoint. Throws an OperationError if there is none. */
export function randomEndpoint(endpoints: () => readonly string[]): string {
  const all = endpoints();
  const one = all[Math.floor(Math.random() * all.length)];
  if (one === undefined) throw new OperationError('not applied', 'there is no member to ask');
  return one;
}
