/**
 * A well-behaved client of one member, in any protocol. It writes, reads, and reports the outcome
 * of each write.
 */

/**
 * The outcome of a write. `refused`: it has no effect, now or later. `unknown`: it may have one.
 * `gone`: the member is down, so it was never sent.
 */
export type Outcome = 'done' | 'refused' | 'unknown' | 'gone';

export interface Speaker {
  write(key: string, value: string): Promise<Outcome>;
  /** Returns the value, or null if there is no such key. Rejects if the read was not answered. */
  read(key: string): Promise<string | null>;
  end(): void;
}

/** The outcome of a write whose connection failed or broke. */
export function outcomeOf(error: unknown): Outcome {
  return (error as NodeJS.ErrnoException).code === 'ECONNREFUSED' ? 'gone' : 'unknown';
}

export class Unanswered extends Error {
  override readonly name = 'Unanswered';
}
