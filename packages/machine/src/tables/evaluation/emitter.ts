/** Implements `emit` and `cancel` for one run of a command or timer. */

import { parseInput } from '../../../../codec/src/index.ts';
import type { EffectSpec } from '../../effect-spec.ts';
import { formatBytes } from '../../format-limit.ts';
import type { Spec } from '../../spec.ts';
import { decodeWritten, inThisRealm } from '../../values/cbor.ts';
import { assertStorable } from '../../values/storable.ts';
import { boundsOf, cancelEffects } from '../built-in/abandonment.ts';
import { keysFor, type TimerRun } from '../built-in/effect-keys.ts';
import {
  addEffects,
  type Emitted,
  effectsIn,
  MAX_EFFECT_BYTES,
  type Owner,
  SHARED_OWNER,
} from '../built-in/effects.ts';
import { isInDoubt } from '../built-in/pause.ts';
import type { Call } from '../operations.ts';
import { CHANGES_TOO_MANY, exceeded, MAX_ROWS_CHANGED } from '../transactions/limits.ts';
import type { Transaction } from '../transactions/transaction.ts';
import { pinInput } from './effect-input.ts';
import { handleOf, namedOwner, storedOwner } from './effect-labels.ts';

type Cancel = (key: unknown, options?: { readonly limit?: number }) => number;

const NONE = Object.freeze({});

/** Calls a timer's `run` with its context, and then stores the effects that it has emitted. */
export function withTimerContext(
  spec: Spec,
  transaction: Transaction,
  time: number,
  timerRun: TimerRun,
  run: (context: { readonly time: number }) => unknown,
): unknown {
  const emitter = new Emitter(spec, transaction, time, undefined, timerRun);
  const context = { time, emit: emitter.emit, cancel: emitter.cancel };
  const returned = run(context);
  emitter.store();
  return returned;
}

export class Emitter {
  readonly emit: Readonly<Record<string, (input: unknown) => void>> = NONE;
  readonly cancel: Readonly<Record<string, Cancel>> = NONE;
  readonly #spec: Spec;
  readonly #transaction: Transaction;
  readonly #time: number;
  readonly #call: Call | undefined;
  readonly #timerRun: TimerRun | undefined;
  readonly #emitted: Emitted[] = [];
  /** The emitted effects that can still be cancelled, by their handle and name. */
  #cancellable: Map<string, Emitted[]> | undefined;
  #computedBytes = 0;
  #defaultOwner: Owner | undefined;

  /** `call` is undefined for a timer, and for a plain request of the application's server. */
  constructor(
    spec: Spec,
    transaction: Transaction,
    time: number,
    call?: Call,
    timerRun?: TimerRun,
  ) {
    this.#spec = spec;
    this.#transaction = transaction;
    this.#time = time;
    this.#call = call;
    this.#timerRun = timerRun;
    if (spec.effects.size === 0) return;
    const emit: Record<string, (input: unknown) => void> = {};
    const cancel: Record<string, Cancel> = {};
    for (const [name, effect] of spec.effects) {
      // Assigned directly, these would be allocated in the old generation, and keep the transaction.
      const emitOne = (given: unknown): void => this.#emit(name, effect, given);
      const cancelSome: Cancel = (key, { limit = Infinity } = {}) =>
        this.#cancel(name, effect, key, limit);
      emit[name] = emitOne;
      cancel[name] = cancelSome;
    }
    this.emit = emit;
    this.cancel = cancel;
  }

  #emit(name: string, effect: EffectSpec, given: unknown): void {
    const first = parseInput(effect.input, given);
    // Schemas recognise a Map, Set or Date by `instanceof`, which fails across realms. So if
    // validation fails, try again with a copy made in this realm.
    const input = first.ok ? given : inThisRealm(given);
    const parsed = input === given ? first : parseInput(effect.input, input);
    if (!parsed.ok) throw new TypeError(`emit.${name} got an invalid ${parsed.message}`);
    const earlier = { count: this.#emitted.length, bytes: this.#computedBytes };
    const pinned = pinInput(this.#spec, name, input, parsed.value, earlier);
    const owner = namedOwner(name, effect, parsed.value) ?? this.#ownerOfCall();
    const doubt = this.#doubt();
    if (effect.onAbandoned === undefined) {
      this.#add({ owner, ...doubt, ...pinned });
      return;
    }

    // The command that ends the effect gets the input one level deeper.
    assertStorable({ input }, 'input');
    const key = effect.cancelBy?.(parsed.value) ?? undefined;
    const handle = key === undefined ? undefined : handleOf(key, `effects.${name}.cancelBy`);
    const bounds = boundsOf(effect, this.#time);
    const emitted = {
      owner,
      attempts: 0,
      ...(handle && { handle }),
      ...doubt,
      ...bounds,
      ...pinned,
    };
    this.#add(emitted);
    if (handle === undefined) return;
    this.#cancellable ??= new Map();
    const others = this.#cancellable.get(handle + name);
    if (others === undefined) this.#cancellable.set(handle + name, [emitted]);
    else others.push(emitted);
  }

  #cancel(name: string, { cancelBy }: EffectSpec, key: unknown, limit: number): number {
    if (!(limit >= 0))
      throw new TypeError(`the limit of cancel.${name} must be 0 or more, not ${limit}`);
    if (cancelBy === undefined)
      throw new TypeError(
        `cancel.${name} needs a key for each effect: add cancelBy and onAbandoned to effects.${name}`,
      );
    const handle = handleOf(key, `cancel.${name}`);
    const transaction = this.#transaction;
    transaction.assertOpen();

    const unstored = this.#cancellable?.get(handle + name)?.splice(0, limit) ?? [];
    for (const one of unstored) one.abandoned = { reason: 'cancelled', mayHaveRun: false };
    const stored = { name, handle, ending: this.#call?.effect, limit: limit - unstored.length };
    return unstored.length + cancelEffects(transaction, stored, this.#time);
  }

  /**
   * After a restore, the original cluster may have run this transaction too: the same timer, or the
   * result command of the same effect. Its effects then inherit the date that is in doubt.
   */
  #doubt(): Pick<Emitted, 'possibleSince'> | undefined {
    const ending = this.#call?.effect;
    const row = ending === undefined ? undefined : effectsIn(this.#transaction).get(ending);
    const dueAt = this.#timerRun?.deadline ?? this.#time;
    const date = row === undefined ? dueAt : (row.possibleSince ?? row.emittedAt);
    const isInherited = date < this.#time && isInDoubt(this.#transaction, date);
    return isInherited ? { possibleSince: date } : undefined;
  }

  /** A result command acts for the owner of its effect, and any other command for its caller. */
  #ownerOfCall(): Owner {
    const { effect, caller } = this.#call ?? {};
    if (effect !== undefined)
      return effectsIn(this.#transaction).get(effect)!.owner ?? SHARED_OWNER;
    if (caller === undefined) return SHARED_OWNER;
    this.#defaultOwner ??= storedOwner((decodeWritten(caller) as { readonly id: Owner }).id);
    return this.#defaultOwner;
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
  store(): void {
    if (this.#emitted.length === 0) return;
    const { effect, call } = this.#call ?? {};
    const origin = effect === undefined ? this.#timerRun : { effect, command: call![0] };
    const keys = keysFor(this.#transaction, this.#emitted, origin, this.#time);
    // The result of an effect is exempt from the limit on waiting effects, since it removes one.
    addEffects(this.#transaction, this.#emitted, this.#time, effect === undefined, keys);
  }
}
