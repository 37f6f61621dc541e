/**
 * The results of finished effects that the state machine has refused. A retry of such an effect
 * only delivers its result again. They are in memory, so another member runs the effect once more.
 */
import { isCall } from '../operations.ts';
import type { Delivery } from './deliveries.ts';

/** No further effect of a name starts while its kept results take this many bytes. */
const MAX_BYTES_OF_NAME = 32 << 20;
const OVERHEAD_BYTES = 256;

const bytesOf = (delivery: Delivery): number =>
  OVERHEAD_BYTES +
  (isCall(delivery) ? delivery.call[1]!.length + (delivery.computed?.length ?? 0) : 0);

export class KeptResults {
  readonly #byKey = new Map<string, { readonly name: string; readonly delivery: Delivery }>();
  readonly #bytesByName = new Map<string, number>();

  get size(): number {
    return this.#byKey.size;
  }

  keys(): string[] {
    return [...this.#byKey.keys()];
  }

  get(key: string): Delivery | undefined {
    return this.#byKey.get(key)?.delivery;
  }

  isFull(name: string): boolean {
    return (this.#bytesByName.get(name) ?? 0) >= MAX_BYTES_OF_NAME;
  }

  set(key: string, name: string, delivery: Delivery): void {
    this.delete(key);
    this.#byKey.set(key, { name, delivery });
    this.#addBytes(name, bytesOf(delivery));
  }

  delete(key: string): void {
    const kept = this.#byKey.get(key);
    if (kept === undefined) return;
    this.#byKey.delete(key);
    this.#addBytes(kept.name, -bytesOf(kept.delivery));
  }

  #addBytes(name: string, bytes: number): void {
    this.#bytesByName.set(name, (this.#bytesByName.get(name) ?? 0) + bytes);
  }
}
