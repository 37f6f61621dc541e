/** The `emit` of one command or timer. */
import { parseInput } from '../../schema.ts';
import type { Spec } from '../../spec.ts';
import { encodeValue } from '../../values/cbor.ts';
import {
  addEffect,
  effectsIn,
  MAX_EFFECT_BYTES,
  MAX_WAITING_EFFECTS,
  TOO_MANY_EFFECTS,
} from '../built-in/effects.ts';
import { CHANGES_TOO_MANY, exceeded, MAX_ROWS_CHANGED } from '../transactions/limits.ts';
import type { Transaction } from '../transactions/transaction.ts';

const NONE = Object.freeze({});

export class Emitter {
  readonly emit: Readonly<Record<string, (input: unknown) => void>>;
  readonly #transaction: Transaction;
  readonly #emitted: (readonly [name: string, input: Uint8Array])[] = [];

  constructor(effects: Spec['effects'], transaction: Transaction) {
    this.#transaction = transaction;
    if (effects.size === 0) {
      this.emit = NONE;
      return;
    }
    const methods = Array.from(effects, ([name, { input: schema }]) => {
      const emit = (input: unknown): void => {
        const parsed = parseInput(schema, input);
        if (!parsed.ok) throw new TypeError(`emit.${name} got an invalid ${parsed.message}`);
        this.#add(name, encodeValue(input, `the input of emit.${name}`));
      };
      return [name, emit];
    });
    this.emit = Object.fromEntries(methods);
  }

  #add(name: string, input: Uint8Array): void {
    const transaction = this.#transaction;
    transaction.assertOpen();
    if (input.length > MAX_EFFECT_BYTES)
      transaction.fail(
        exceeded(`the input of the effect ${name} has more than 256 KiB. Store the data elsewhere`),
      );
    if (this.#emitted.push([name, input]) > MAX_ROWS_CHANGED) transaction.fail(CHANGES_TOO_MANY);
  }

  /** Called after the handler, so that drawing the keys does not change its random numbers. */
  store(time: number, isLimited: boolean): void {
    const transaction = this.#transaction;
    if (this.#emitted.length === 0) return;
    if (isLimited && effectsIn(transaction).size + this.#emitted.length > MAX_WAITING_EFFECTS)
      transaction.fail(TOO_MANY_EFFECTS);
    for (const [name, input] of this.#emitted) addEffect(transaction, name, input, time);
  }
}
