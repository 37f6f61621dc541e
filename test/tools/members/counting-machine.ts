/**
 * The built-in machine, with a count of the writes to each `once.…` key. A write that was applied
 * twice shows here, whatever its answer was.
 */
import { KvMachine } from '../../../packages/kv/src/index.ts';
import type { ApplyContext } from '../../../packages/replica/src/index.ts';

/** Keys that are written by one command each. */
export const ONCE = 'once.';

export class CountingMachine extends KvMachine {
  readonly #writes = new Map<string, number>();

  override apply(command: unknown, context: ApplyContext): ReturnType<KvMachine['apply']> {
    const key = Array.isArray(command) ? (command as unknown[])[2] : undefined;
    if (typeof key === 'string' && key.startsWith(ONCE)) {
      this.#writes.set(key, (this.#writes.get(key) ?? 0) + 1);
    }
    return super.apply(command, context);
  }

  /** Counts since this process started. Entries covered by a snapshot are not included. */
  get writes(): Readonly<Record<string, number>> {
    return Object.fromEntries(this.#writes);
  }
}
