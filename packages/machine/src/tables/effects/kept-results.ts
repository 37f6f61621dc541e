/**
 * The results of finished effects that the state machine has refused. A retry of such an effect
 * only delivers its result again. They are in memory, so another member runs the effect once more.
 */
import type { Owner } from '../built-in/effects.ts';
import { isCall } from '../operations.ts';
import type { Delivery } from './deliveries.ts';

/** No further effect of an owner, or of a whole name, starts while its kept results take this much. */
const MAX_BYTES = { owner: 32 << 20, name: 128 << 20 };
const OVERHEAD_BYTES = 256;

const bytesOf = (delivery: Delivery): number =>
  OVERHEAD_BYTES +
  (isCall(delivery) ? delivery.call[1]!.length + (delivery.computed?.length ?? 0) : 0);

export interface Holder {
  readonly name: string;
  readonly owner: Owner;
}

interface Usage {
  bytes: number;
  readonly byOwner: Map<Owner, number>;
}

export class KeptResults {
  readonly #byKey = new Map<string, Holder & { readonly delivery: Delivery }>();
  readonly #usageByName = new Map<string, Usage>();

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
    return (this.#usageByName.get(name)?.bytes ?? 0) >= MAX_BYTES.name;
  }

  isFullFor(name: string, owner: Owner): boolean {
    return (this.#usageByName.get(name)?.byOwner.get(owner) ?? 0) >= MAX_BYTES.owner;
  }

  set(key: string, { name, owner }: Holder, delivery: Delivery): void {
    this.delete(key);
    this.#byKey.set(key, { name, owner, delivery });
    this.#addBytes({ name, owner }, bytesOf(delivery));
  }

  /** Returns whose result that was, if one was kept. */
  delete(key: string): Holder | undefined {
    const kept = this.#byKey.get(key);
    if (kept === undefined) return undefined;
    this.#byKey.delete(key);
    this.#addBytes(kept, -bytesOf(kept.delivery));
    return kept;
  }

  #addBytes({ name, owner }: Holder, bytes: number): void {
    const usage: Usage = this.#usageByName.get(name) ?? { bytes: 0, byOwner: new Map() };
    this.#usageByName.set(name, usage);
    usage.bytes += bytes;
    const ofOwner = (usage.byOwner.get(owner) ?? 0) + bytes;
    if (ofOwner > 0) usage.byOwner.set(owner, ofOwner);
    else usage.byOwner.delete(owner);
  }
}
