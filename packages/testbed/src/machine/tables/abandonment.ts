/** Checks the bounds and the abandonments of a simulated run's effects: S30.bound and S30.abandon. */

import { BrokenRule, isRecord, type MachineHost, msg, ref } from '../../../../../sim/src/index.ts';
import {
  abandonmentOf,
  type EffectRow,
  type EffectSpec,
  handleOf,
  inputOf,
  layoutOf,
  type Outcome,
  type Request,
  type Run,
} from '../../../../machine/src/index.ts';
import { decodeRow } from './changes.ts';

const ROWS = layoutOf('$effects').rows;
/** The backoffs up to these bounds take about a minute, in ms of simulated time. */
const NEAR = { attempts: 6, age: 60_000 };

export type Abandoned = NonNullable<EffectRow['abandoned']>;

/** Returns what the `onAbandoned` command gets, or null if the request delivers a result. */
export function abandonmentIn(request: Request): Abandoned | null {
  const input = inputOf(request);
  return isRecord(input) && 'reason' in input ? (input as Abandoned) : null;
}

/** Names an effect that a transaction has cancelled, by the key that it has passed to `cancel`. */
export const cancellationOf = (name: string, key: unknown): string =>
  `${handleOf(key, `cancel.${name}`)} ${name}`;

/** What a command or timer has cancelled, for a model. It is undefined if that is nothing. */
export function cancelledBy({ writes }: Outcome): { cancelled: string[] } | undefined {
  const cancelled: string[] = [];
  for (const [name, bytes] of writes) {
    if (bytes === null || !name.startsWith(ROWS)) continue;
    const row = decodeRow(bytes) as EffectRow;
    if (row.abandoned !== undefined) cancelled.push(`${row.handle} ${row.name}`);
  }
  return cancelled.length > 0 ? { cancelled } : undefined;
}

/** The terms under which an effect can be abandoned, and what has become of them. */
export class Terms {
  /** The log index at which the effect was abandoned. */
  abandonedAt = Infinity;
  readonly #shown: string;
  readonly #maxAttempts: number;
  readonly #expiresAt: number;
  /** The numbers of the attempts that have started. */
  readonly #started = new Set<number>();

  /** The bounds come from the definition, so that a wrong row cannot excuse an attempt. */
  constructor(shown: string, { maxAttempts, maxAge }: EffectSpec, emittedAt: number) {
    this.#shown = shown;
    this.#maxAttempts = maxAttempts ?? Infinity;
    this.#expiresAt = emittedAt + (maxAge ?? Infinity);
  }

  /** Whether a few failures in a row would reach a bound. */
  isNear(date: number): boolean {
    return this.#maxAttempts <= NEAR.attempts || this.#expiresAt - date <= NEAR.age;
  }

  get isBounded(): boolean {
    return Math.min(this.#maxAttempts, this.#expiresAt) < Infinity;
  }

  /** The date at which the effect reaches its `maxAge`. */
  get endsAt(): number {
    return this.#expiresAt;
  }

  /** The date from which the leader must abandon the effect, unless it has done so. */
  get expiresAt(): number {
    return this.abandonedAt === Infinity ? this.#expiresAt : Infinity;
  }

  /** Call this for each write of the row. Only a handler may cancel an effect. */
  follow(
    row: EffectRow,
    index: number,
    date: number,
    isByHandler: boolean,
    hasFinalRun: boolean,
  ): void {
    if (row.abandoned === undefined || this.abandonedAt <= index) return;
    this.abandonedAt = index;
    const { reason } = abandonmentOf(row)!;
    const isTrue = {
      cancelled: isByHandler,
      maxAttempts: row.attempts! >= this.#maxAttempts,
      maxAge: date >= this.#expiresAt,
      final: hasFinalRun,
    }[reason];
    if (isTrue) return;
    throw new BrokenRule(
      'S30.abandon',
      msg`${this.#shown}, is abandoned at index ${ref.index(index)}, although the reason ${reason} does not hold`,
    );
  }

  /** `date` is that of the member's last entry, which its clock has reached. */
  checkStart({ attempt }: Run, host: MachineHost, index: number, date: number): void {
    const fail = (problem: string): never => {
      throw new BrokenRule(
        'S30.bound',
        msg`${host} runs ${this.#shown}, at index ${ref.index(index)}, ${problem}`,
      );
    };
    if (index >= this.abandonedAt) fail('after it was abandoned');
    if (date >= this.#expiresAt) fail('after its maxAge');
    if (this.#started.has(attempt)) fail(`and repeats the number of attempt ${attempt}`);
    if (this.#started.add(attempt).size > this.#maxAttempts) fail('beyond its maxAttempts');
  }

  /** Call this when the `onAbandoned` command takes effect. */
  checkDelivery({ mayHaveRun }: Abandoned, runs: number, index: number): void {
    if (index >= this.abandonedAt && (mayHaveRun || runs === 0)) return;
    const problem = index < this.abandonedAt ? 'it is not abandoned' : 'an attempt has started';
    throw new BrokenRule(
      'S30.abandon',
      msg`${this.#shown}, is reported as abandoned at index ${ref.index(index)} with mayHaveRun ${String(mayHaveRun)}, although ${problem}`,
    );
  }
}
