/**
 * The effects that wait: emitted by a committed transaction, and without a committed result. Their
 * keys are random, since a counter would repeat the keys of writes that a restore has lost.
 */
import { hash64 } from 'seedraft/codec';
import type { EffectsStatus } from 'seedraft/replica';
import { reject } from '../../rejection.ts';
import { AFTER, decodeKey, encodeKey, encodePrefix, endOfKey } from '../rows/keys.ts';
import { layoutOf, type RowView } from '../rows/layout.ts';
import { table } from '../table.ts';
import type { Transaction } from '../transactions/transaction.ts';
import { addToCount, builtIn, countOf, rowOfCount } from './tables.ts';

export const MAX_WAITING_EFFECTS = 100_000;
export const MAX_EFFECT_BYTES = 256 << 10;
/** An effect counts as failing after so many failures. */
const FAILING = 3;
const FIRST_RETRY = 1000;
const LAST_RETRY = 300_000;
const PAUSED = 'effects are paused';
const FAILING_COUNT = 'failing effects';

export const TOO_MANY_EFFECTS = reject(
  'TOO_MANY_EFFECTS',
  '100,000 effects are waiting. Try again later; `npx seedraft effects list` shows an operator why',
);

export interface EffectRow {
  readonly name: string;
  readonly input: Uint8Array;
  readonly emittedAt: number;
  dueAt: number;
  failures: number;
  /** Of the last failure. */
  error: string | null;
}

export const effectsIn = builtIn(
  '$effects',
  table<string, EffectRow>().index('due', ({ name, dueAt }) => [name, dueAt]),
);

const [LAYOUT, PAUSE_ROW] = [layoutOf('$effects'), rowOfCount(PAUSED)];

/** Whether writing this row can make an effect due. */
export const concernsEffects = (name: string): boolean =>
  name.startsWith(LAYOUT.rows) || name === PAUSE_ROW;

/** Whether `emit` writes this row. */
export const isOfEffects = (name: string): boolean =>
  name.startsWith(LAYOUT.rows) || name.startsWith(LAYOUT.entries) || name === LAYOUT.count;

const DUE = LAYOUT.entries + encodeKey('due');

/** Reads the index alone, since a row may have 256 KiB. */
export function* inOrderOfDue(
  view: RowView,
  name: string,
): Generator<[key: string, dueAt: number]> {
  const first = DUE + encodePrefix([name]);
  const next = (from: string): string | undefined => view.seek(from, first + AFTER, false);
  for (let entry = next(first); entry !== undefined; entry = next(`${entry}\0`)) {
    const [, dueAt] = decodeKey(entry, DUE.length) as [string, number];
    yield [decodeKey(entry, endOfKey(entry, DUE.length)) as string, dueAt];
  }
}

export function* waitingNames(view: RowView): Generator<string> {
  const next = (from: string): string | undefined => view.seek(from, DUE + AFTER, false);
  for (let entry = next(DUE); entry !== undefined; ) {
    const [name] = decodeKey(entry, DUE.length) as [string];
    yield name;
    entry = next(DUE + encodePrefix([name]) + AFTER);
  }
}

export function addEffect(
  transaction: Transaction,
  name: string,
  input: Uint8Array,
  time: number,
): void {
  const row = { name, input, emittedAt: time, dueAt: time, failures: 0, error: null };
  effectsIn(transaction).set(crypto.randomUUID(), row);
}

/** Returns false if there is no such effect. */
export function removeEffect(transaction: Transaction, key: string): boolean {
  return change(transaction, key, (row) => {
    row.failures = 0;
    effectsIn(transaction).delete(key);
  });
}

export function retryEffect(transaction: Transaction, key: string, time: number): boolean {
  return change(transaction, key, (row) => Object.assign(row, { failures: 0, dueAt: time }));
}

/** `failures` is their number when the run began: two leaders may report a failure of one run. */
export function postponeEffect(
  transaction: Transaction,
  key: string,
  { error, time, failures }: { error: string; time: number; failures?: number },
): void {
  change(transaction, key, (row) => {
    if (row.failures !== (failures ?? row.failures)) return;
    const delay = Math.min(FIRST_RETRY * 2 ** row.failures, LAST_RETRY);
    // Effects that have failed together must not return together.
    const jitter = (hash64(`${key} ${row.failures}`).lo >>> 0) % (delay / 4);
    Object.assign(row, { failures: row.failures + 1, dueAt: time + delay - jitter, error });
  });
}

function change(transaction: Transaction, key: string, update: (row: EffectRow) => void): boolean {
  const row = effectsIn(transaction).get(key);
  if (row === undefined) return false;
  const wasFailing = row.failures >= FAILING;
  update(row);
  addToCount(transaction, FAILING_COUNT, Number(row.failures >= FAILING) - Number(wasFailing));
  return true;
}

export const arePaused = (transaction: Transaction): boolean => countOf(transaction, PAUSED) > 0;

export function setPaused(transaction: Transaction, isPaused: boolean): void {
  addToCount(transaction, PAUSED, Number(isPaused) - countOf(transaction, PAUSED));
}

export function statusOfEffects(transaction: Transaction): EffectsStatus {
  const waiting = effectsIn(transaction).size;
  return {
    waiting,
    failing: countOf(transaction, FAILING_COUNT),
    isPaused: arePaused(transaction),
  };
}
