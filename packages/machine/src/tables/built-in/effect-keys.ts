/**
 * The keys of effects. A restored cluster runs timers and result commands again that the original
 * may have run too, so their effects get keys that follow from what a backup keeps. A provider can
 * then recognise the repeat. Equal keys for different effects would lose one of them, so a key is
 * random wherever the derived one might have been used before.
 */
import { createHash } from 'node:crypto';
import { decodeWritten, encodeValue } from '../../values/cbor.ts';
import type { RowView } from '../rows/layout.ts';
import type { Transaction } from '../transactions/transaction.ts';
import type { Emitted } from './effects.ts';
import { countersIn, rowOfCount } from './tables.ts';

/** A random text, which tells the keys of this cluster and its restores from those of others. */
const SALT = 'salt of effect keys';
const SALT_ROW = rowOfCount(SALT);

export const lacksSalt = (view: RowView): boolean => view.get(SALT_ROW) === undefined;

export function addSalt(transaction: Transaction): void {
  countersIn(transaction).set(SALT, crypto.randomUUID());
}

export interface TimerRun {
  readonly timer: string;
  readonly deadline: number;
  /** The encoded key of the row, if the timer runs row by row. */
  readonly row: string | undefined;
}

/** The transaction that emits: a timer's run, or the command that gets the outcome of an effect. */
export type Origin = TimerRun | { readonly effect: string; readonly command: string };

/** The place of a run among those of its timer: the deadline, and the row or the number of the run. */
type Place = readonly [deadline: number, which: string | number];

/**
 * Timers run in the order of their places. So a place that is beyond the last one is new, and any
 * other may be a repeat, for which this returns null.
 */
function takePlace(transaction: Transaction, { timer, deadline, row }: TimerRun): Place | null {
  const counter = ['last run', timer];
  const last = countersIn(transaction).get(counter) as Place | undefined;
  let which = row ?? 0;
  if (last !== undefined && deadline <= last[0]) {
    if (deadline < last[0] || typeof which !== typeof last[1]) return null;
    if (row === undefined) which = (last[1] as number) + 1;
    else if (row <= (last[1] as string)) return null;
  }
  countersIn(transaction).set(counter, [deadline, which]);
  return [deadline, which];
}

/** Returns a key for each effect. A client's command has no `origin`. */
export function keysFor(
  transaction: Transaction,
  emitted: readonly Emitted[],
  origin: Origin | undefined,
  time: number,
): string[] {
  const salt = origin && countersIn(transaction).get(SALT);
  const place = salt && 'timer' in origin ? takePlace(transaction, origin) : origin;
  if (!salt || !place) return emitted.map(() => crypto.randomUUID());

  const counts = new Map<string, number>();
  const count = (what: string): number => counts.set(what, (counts.get(what) ?? 0) + 1).get(what)!;
  const source = JSON.stringify([salt, 'timer' in origin ? origin.timer : '', place]);
  const times = 'timer' in origin ? [time, origin.deadline] : [time];
  return emitted.map(({ name, input }) => {
    // After a restore, the same place may be about something else. The input is all that an effect
    // knows, so it tells. The row does not, since results change it while effects are not paused.
    const subject = encodeValue(withoutTimes(decodeWritten(input), times), 'input');
    const digest = hexDigest(source + JSON.stringify(name), subject);
    const nth = count(digest);
    return asUuid(nth === 1 ? digest : hexDigest(digest, String(nth)));
  });
}

/** A restored cluster runs a timer later than the original did, which may have been at its deadline. */
function withoutTimes(value: unknown, times: readonly number[]): unknown {
  const isTime = (time: number): boolean =>
    value === time ||
    value === Math.floor(time / 1000) ||
    (value instanceof Date && value.getTime() === time) ||
    (typeof value === 'string' && value.endsWith('Z') && Date.parse(value) === time);
  if (times.some(isTime)) return 'the time of the run';
  if (Array.isArray(value)) return value.map((one) => withoutTimes(one, times));
  if (!value || Object.getPrototypeOf(value) !== Object.prototype) return value;
  return new Map(Object.entries(value).map(([key, one]) => [key, withoutTimes(one, times)]));
}

const hexDigest = (first: string, second: string | Uint8Array): string =>
  createHash('sha256').update(first).update(second).digest('hex');

/** The form is that of a random UUID, which some providers insist on. */
const asUuid = (hex: string): string =>
  `${hex.slice(0, 8)}-${hex.slice(8, 12)}-4${hex.slice(13, 16)}-a${hex.slice(17, 20)}-${hex.slice(20, 32)}`;
