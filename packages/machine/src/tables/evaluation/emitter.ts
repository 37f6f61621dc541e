/** Implements `emit` for one run of a command or timer. */

import { parseInput } from '#codec';
import { formatBytes } from '../../format-limit.ts';
import type { Spec } from '../../spec.ts';
import { inThisRealm } from '../../values/cbor.ts';
import { addEffects, type Emitted, MAX_EFFECT_BYTES } from '../built-in/effects.ts';
import { CHANGES_TOO_MANY, exceeded, MAX_ROWS_CHANGED } from '../transactions/limits.ts';
import type { Transaction } from '../transactions/transaction.ts';
import { pinInput } from './effect-input.ts';

const NONE = Object.freeze({});

export class Emitter {
  readonly emit: Readonly<Record<string, (input: unknown) => void>>;
  readonly #transaction: Transaction;
  readonly #emitted: Emitted[] = [];
  #computedBytes = 0;

  constructor(spec: Spec, transaction: Transaction) {
    const { effects } = spec;
    this.#transaction = transaction;
    if (effects.size === 0) {
      this.emit = NONE;
      return;
    }
    const methods = Array.from(effects, ([name, { input: schema }]) => {
      const emit = (given: unknown): void => {
        const first = parseInput(schema, given);
        // Schemas recognise a Map, Set or Date by `instanceof`, which fails across realms. So if
        // validation fails, try again with a copy made in this realm.
        const input = first.ok ? given : inThisRealm(given);
        const parsed = input === given ? first : parseInput(schema, input);
        if (!parsed.ok) throw new TypeError(`emit.${name} got an invalid ${parsed.message}`);
        this.#add(
          pinInput(spec, name, input, parsed.value, {
            count: this.#emitted.length,
            bytes: this.#computedBytes,
          }),
        );
      };
      return [name, emit];
    });
    this.emit = Object.fromEntries(methods);
  }

  #add(emitted: Emitted): void {
    const { name, input } = emitted;
    const transaction = this.#transaction;
    transaction.assertOpen();
    if (input.length > MAX_EFFECT_BYTES)
      transaction.fail(
        exceeded(
          `the input of the effect ${name} has more than ${formatBytes(MAX_EFFECT_BYTES)}. Store the data elsewhere`,
        ),
      );
    this.#computedBytes += emitted.computed?.length ?? 0;
    if (this.#emitted.push(emitted) > MAX_ROWS_CHANGED) transaction.fail(CHANGES_TOO_MANY);
  }

  /** Call this after the handler, so that generating keys does not shift its random numbers. */
  store(time: number, isLimited: boolean): void {
    if (this.#emitted.length > 0) addEffects(this.#transaction, this.#emitted, time, isLimited);
  }
}
