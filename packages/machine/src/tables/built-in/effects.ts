/**
 * The table of waiting effects. An effect waits from the commit of the transaction that emits it
 * until its outcome is committed. effect-keys.ts chooses its key.
 */
import { hash64 } from '../../../../codec/src/index.ts';
import type { BuiltInStatus, EffectsStatus } from '../../../../replica/src/index.ts';
import type { AbandonReason } from '../../effect-spec.ts';
import { formatCount } from '../../format-limit.ts';
import { reject } from '../../rejection.ts';
import { AFTER, decodeKey, encodeKey, encodePrefix, endOfKey, type KeyPart } from '../rows/keys.ts';
import { layoutOf, type RowView } from '../rows/layout.ts';
import { table } from '../table.ts';
import type { Transaction } from '../transactions/transaction.ts';
import { countFailureOfOwner, failingOwners, forgetFailuresOfOwner } from './failing-owners.ts';
import { arePaused, PAUSE_ROW } from './pause.ts';
import { addToCount, builtIn, countersIn, countOf } from './tables.ts';

/**
 * A single owner may have this many effects. Beside others, an owner may have as many as are left
 * of twice this number. So whoever fills the table is refused while there is room for the others.
 */
const MAX_WAITING_EFFECTS = 100_000;
/** A name with fewer waiting effects is exempt from that limit, so one backlog blocks no others. */
const RESERVED_FOR_NAME = 10_000;
export const MAX_EFFECT_BYTES = 256 << 10;
/** An effect counts as failing after this many failures. */
const FAILING = 3;
/**
 * All effects of a name count as failing only after their runs have failed for this many ms, since
 * even a short outage fails all concurrent runs.
 */
const FAILING_TIME = 3000;
/** Failed runs whose effects were abandoned are reported for this many ms. */
const ABANDONED_TIME = 600_000;
const FIRST_RETRY = 1000;
const LAST_RETRY = 300_000;
const FAILING_COUNT = 'failing effects';
/** This counts the effects of all owners but the shared one, and with an owner, those of that one. */
const OWNED_COUNT = 'owned effects';

export const TOO_MANY_EFFECTS = reject(
  'TOO_MANY_EFFECTS',
  `${formatCount(MAX_WAITING_EFFECTS)} or more effects are waiting, and too many of them have the same owner as this one. Try again later; \`npx seedraft effects list\` shows an operator why`,
);

/** On whose behalf an effect runs: the id of a caller, or what the effect's `owner` has returned. */
export type Owner = KeyPart;
/** The owner of the effects that have no other. */
export const SHARED_OWNER: Owner = '';

export interface Bounds {
  readonly maxAttempts?: number;
  readonly expiresAt?: number;
}

export interface Emitted extends Bounds {
  readonly name: string;
  readonly input: Uint8Array;
  /** The values that the effect's schema has computed; see evaluation/effect-input.ts. */
  readonly computed?: Uint8Array;
  /** An effect that was emitted below feature level 6 lacks this, and has the shared owner. */
  readonly owner?: Owner;
  /** The attempts that were granted. Only an effect that can be abandoned counts them. */
  attempts?: number;
  /** A digest of the key under which the effect can be cancelled. */
  readonly handle?: string;
  /** After a restore: the earlier date from which the original cluster could have emitted this effect. */
  readonly possibleSince?: number;
  /** Once this is set, no further attempt starts; see abandonment.ts. */
  abandoned?: { readonly reason: AbandonReason; readonly mayHaveRun: boolean };
  /** The reason is `final`. It is stored as `maxAttempts`, which the code of every release accepts. */
  isFinal?: true;
}

export interface EffectRow extends Emitted {
  readonly emittedAt: number;
  dueAt: number;
  failures: number;
  /** The failures before an operator's last retry, which has reset `failures`. */
  earlierFailures?: number;
  /** The message of the last failure. */
  error: string | null;
}

/** Consecutive runs of one name that have failed. */
interface Streak {
  readonly runs: number;
  /** The date of the first failure. */
  readonly since: number;
  /** The effect of the last failure. Once that has ended as abandoned, `abandonedAt` replaces it. */
  readonly key?: string;
  readonly abandonedAt?: number;
}

/**
 * The counters for all effects with the same name. A leader of 0.4.0 does not maintain them, so
 * `currentBacklog` corrects them from the rows where that is possible without a scan.
 */
interface Backlog {
  waiting: number;
  failed: Streak | null;
}

/**
 * The effects of one name that have used up a bound with failed attempts, each within
 * `ABANDONED_TIME` of the one before. Unlike a streak, this outlasts the successes of other effects.
 */
interface Losses {
  readonly effects: number;
  readonly attempts: number;
  readonly lastAt: number;
}

/** What an effect waits for, in its entry in the index `due`. */
const STAGE = { firstAttempt: 0, retry: 1, abandoned: 2 };

function dueKeyOf({ name, dueAt, owner, failures, abandoned }: EffectRow): KeyPart[] {
  if (owner === undefined) return [name, dueAt];
  if (abandoned !== undefined) return [name, dueAt, owner, STAGE.abandoned];
  return [name, dueAt, owner, failures === 0 ? STAGE.firstAttempt : STAGE.retry];
}

export const effectsIn = builtIn(
  '$effects',
  table<string, EffectRow>()
    .index('due', dueKeyOf)
    .index('expiry', ({ expiresAt, abandoned }) => (abandoned ? undefined : expiresAt))
    .index('handle', ({ name, handle, abandoned }) =>
      abandoned || handle === undefined ? undefined : [name, handle],
    ),
);

export const failuresOf = ({ failures, earlierFailures = 0 }: EffectRow): number =>
  earlierFailures + failures;

const LAYOUT = layoutOf('$effects');
const COUNTERS = layoutOf('$counters');

/** Whether writing this row can make an effect due. */
export const concernsEffects = (name: string): boolean =>
  name.startsWith(LAYOUT.rows) || name.startsWith(LAYOUT.entries) || name === PAUSE_ROW;

/** Returns the key of the effect that this row holds, or null for any other row. */
export const keyOfEffectRow = (name: string): string | null =>
  name.startsWith(LAYOUT.rows) ? (decodeKey(name, LAYOUT.rows.length) as string) : null;

/** Whether `emit` writes this row. */
export const isWrittenByEmit = (name: string): boolean =>
  [LAYOUT, COUNTERS].some(
    ({ rows, entries, count }) =>
      name.startsWith(rows) || name.startsWith(entries) || name === count,
  );

const DUE = LAYOUT.entries + encodeKey('due');

/** An entry of the index `due`. It has all that scheduling needs, since rows can be large. */
interface DueEntry {
  readonly key: string;
  readonly name: string;
  readonly dueAt: number;
  readonly owner: Owner;
  readonly isRetry: boolean;
  readonly isAbandoned: boolean;
}

export const isDueEntry = (name: string): boolean => name.startsWith(DUE);

export const dueEntryOf = (key: string, row: EffectRow): string =>
  DUE + encodeKey(dueKeyOf(row)) + encodeKey(key);

export function decodeDueEntry(entry: string): DueEntry {
  type Parts = [name: string, dueAt: number, owner?: Owner, stage?: number];
  const [name, dueAt, owner = SHARED_OWNER, stage] = decodeKey(entry, DUE.length) as Parts;
  const key = decodeKey(entry, endOfKey(entry, DUE.length)) as string;
  const [isRetry, isAbandoned] = [stage === STAGE.retry, stage === STAGE.abandoned];
  return { key, name, dueAt, owner, isRetry, isAbandoned };
}

/** The range of the entries of one name, which are in the order of their due dates. */
export function dueEntriesOf(name: string): { from: string; before: string } {
  const from = DUE + encodePrefix([name]);
  return { from, before: from + AFTER };
}

export function* waitingNames(view: RowView): Generator<string> {
  const next = (from: string): string | undefined => view.seek(from, DUE + AFTER, false);
  for (let entry = next(DUE); entry !== undefined;) {
    const [name] = decodeKey(entry, DUE.length) as [string];
    yield name;
    entry = next(DUE + encodePrefix([name]) + AFTER);
  }
}

const storedBacklog = (transaction: Transaction, name: string): Backlog | undefined =>
  countersIn(transaction).get(['backlog', name]) as Backlog | undefined;

function storeBacklog(transaction: Transaction, name: string, backlog: Backlog): void {
  if (backlog.waiting > 0 || backlog.failed !== null)
    countersIn(transaction).set(['backlog', name], backlog);
  else countersIn(transaction).delete(['backlog', name]);
}

/** Call this before the transaction adds or removes an effect. */
function currentBacklog(transaction: Transaction, name: string): Backlog {
  const effects = effectsIn(transaction);
  const stored = storedBacklog(transaction, name);
  const streak = stored?.failed ?? null;
  const failed = streak?.key === undefined || effects.has(streak.key) ? streak : null;
  // Usually one name accounts for all effects, which saves the seeks below.
  const counted = stored?.waiting ?? 0;
  if (counted === effects.size) return { waiting: counted, failed };

  const names = [...waitingNames(transaction.context.view)];
  if (names.every((one) => one === name)) return { waiting: effects.size, failed };
  const waiting = names.includes(name) ? Math.min(stored?.waiting ?? 1, effects.size) : 0;
  return { waiting, failed };
}

function countOfOwner(transaction: Transaction, owner: Owner): number {
  return owner === SHARED_OWNER
    ? effectsIn(transaction).size - countOf(transaction, OWNED_COUNT)
    : countOf(transaction, [OWNED_COUNT, owner]);
}

function addToOwner(transaction: Transaction, { owner }: Emitted, amount: number): void {
  if (owner === undefined || owner === SHARED_OWNER) return;
  addToCount(transaction, OWNED_COUNT, amount);
  addToCount(transaction, [OWNED_COUNT, owner], amount);
}

/** If `isLimited` is set, the transaction fails when an owner would have too many effects. */
export function addEffects(
  transaction: Transaction,
  emitted: readonly Emitted[],
  time: number,
  isLimited: boolean,
  keys: readonly string[],
): void {
  const effects = effectsIn(transaction);
  const backlogs = new Map<string, Backlog>();
  for (const { name } of emitted) {
    const backlog = backlogs.get(name) ?? currentBacklog(transaction, name);
    backlogs.set(name, backlog);
    backlog.waiting += 1;
  }

  for (const [name, backlog] of backlogs) storeBacklog(transaction, name, backlog);
  for (const [at, one] of emitted.entries()) {
    effects.set(keys[at]!, {
      emittedAt: time,
      dueAt: time,
      failures: 0,
      error: null,
      ...one,
    });
    addToOwner(transaction, one, 1);
  }

  const room = isLimited ? 2 * MAX_WAITING_EFFECTS - effects.size : Infinity;
  if (room >= MAX_WAITING_EFFECTS) return;
  const owners = new Set<Owner>();
  for (const { name, owner = SHARED_OWNER } of emitted)
    if (backlogs.get(name)!.waiting > RESERVED_FOR_NAME) owners.add(owner);
  for (const owner of owners)
    if (countOfOwner(transaction, owner) > room) transaction.fail(TOO_MANY_EFFECTS);
}

/** Returns false if there is no such effect. */
export function removeEffect(transaction: Transaction, key: string): boolean {
  return change(transaction, key, (row) => {
    row.failures = 0;
    effectsIn(transaction).delete(key);
    addToOwner(transaction, row, -1);
    if (row.abandoned === undefined) forgetFailuresOfOwner(transaction, row);
    const { waiting = 1, failed = null } = storedBacklog(transaction, row.name) ?? {};
    storeBacklog(transaction, row.name, {
      waiting: waiting - 1,
      failed: streakAfter(key, row, failed),
    });
  });
}

function recentLosses(transaction: Transaction, name: string, date: number): Losses | undefined {
  const losses = countersIn(transaction).get(['losses', name]) as Losses | undefined;
  return losses !== undefined && date < losses.lastAt + ABANDONED_TIME ? losses : undefined;
}

/** Call it when `onAbandoned` has taken the end of the effect, before the row is removed. */
export function countLoss(transaction: Transaction, ended: EffectRow): void {
  const { name, abandoned, dueAt } = ended;
  // An attempt that hangs until `maxAge` has failed too, unlike one that was lost with its leader.
  const mayHaveHung = abandoned?.reason === 'maxAge';
  // The row's failures include those of its `onAbandoned` command, which are no attempts.
  const attempts = Math.min(failuresOf(ended) + Number(mayHaveHung), ended.attempts ?? 0);
  if (abandoned === undefined || abandoned.reason === 'cancelled' || attempts === 0) return;
  const earlier = recentLosses(transaction, name, dueAt) ?? { effects: 0, attempts: 0, lastAt: 0 };
  countersIn(transaction).set(['losses', name], {
    effects: earlier.effects + 1,
    attempts: earlier.attempts + attempts,
    lastAt: Math.max(earlier.lastAt, dueAt),
  } satisfies Losses);
}

/** An abandonment is no success. If it ended the streak, a low bound would hide every outage. */
function streakAfter(key: string, ended: EffectRow, streak: Streak | null): Streak | null {
  if (streak === null || ended.abandoned === undefined) return null;
  const { runs, since } = streak;
  return streak.key === key ? { runs, since, abandonedAt: ended.dueAt } : streak;
}

export function retryEffect(transaction: Transaction, key: string, time: number): boolean {
  return change(transaction, key, (row) => {
    if (row.owner !== undefined) row.earlierFailures = failuresOf(row);
    Object.assign(row, { failures: 0, dueAt: time });
    const backlog = storedBacklog(transaction, row.name);
    if (backlog !== undefined) backlog.failed = null;
  });
}

/** Records a failed run or delivery, and schedules the retry. */
export function postponeEffect(
  transaction: Transaction,
  key: string,
  { error, time, retryAfter }: { error: string; time: number; retryAfter?: number | undefined },
): void {
  change(transaction, key, (row) => {
    const delay = Math.min(FIRST_RETRY * 2 ** row.failures, LAST_RETRY);
    // Jitter keeps effects that have failed together from being retried together.
    const jitter = (hash64(`${key} ${row.failures}`).lo >>> 0) % (delay / 4);
    const dueAt = time + (retryAfter ?? delay - jitter);
    Object.assign(row, { failures: row.failures + 1, dueAt, error });
    countFailedRun(transaction, key, row, time);
  });
}

export function countFailedRun(
  transaction: Transaction,
  key: string,
  row: EffectRow,
  time: number,
): void {
  const { name } = row;
  countFailureOfOwner(transaction, row, time);
  const { waiting, failed } = currentBacklog(transaction, name);
  const { runs = 0, since = time } = failed ?? {};
  storeBacklog(transaction, name, { waiting, failed: { runs: runs + 1, since, key } });
}

function change(transaction: Transaction, key: string, update: (row: EffectRow) => void): boolean {
  const row = effectsIn(transaction).get(key);
  if (row === undefined) return false;
  const wasFailing = row.failures >= FAILING;
  update(row);
  addToCount(transaction, FAILING_COUNT, Number(row.failures >= FAILING) - Number(wasFailing));
  return true;
}

export function statusOfBacklogs(
  transaction: Transaction,
  date: number,
): BuiltInStatus['backlogs'] {
  const { view } = transaction.context;
  const counted = ['backlog', 'losses'].flatMap((counter) =>
    Array.from(
      countersIn(transaction).keys({ prefix: [counter] }),
      (key) => (key as [string, string])[1],
    ),
  );
  return [...new Set([...waitingNames(view), ...counted])].flatMap((name) => {
    const { waiting, failed } = currentBacklog(transaction, name);
    const { runs = 0, since = date, abandonedAt } = failed ?? {};
    const failsUntil = (abandonedAt ?? Infinity) + ABANDONED_TIME;
    const { from, before } = dueEntriesOf(name);
    const first = view.seek(from, before, false);
    const losses = recentLosses(transaction, name, date);
    const hasRecentStreak = abandonedAt !== undefined && date < failsUntil;
    if (first === undefined && !hasRecentStreak && losses === undefined) return [];

    // A short outage matters too if it has cost an effect for good.
    const isLasting = abandonedAt === undefined ? date - since >= FAILING_TIME : date < failsUntil;
    const owners = failingOwners(transaction, name, date).map(({ owner, failedRuns }) => ({
      owner,
      failedRuns,
      waiting: countOfOwner(transaction, owner),
    }));
    return {
      name,
      waiting: first === undefined ? 0 : waiting,
      ...(first !== undefined && { dueAt: decodeDueEntry(first).dueAt }),
      failedRuns: runs,
      isFailing: runs >= FAILING && isLasting,
      ...(abandonedAt !== undefined && { failsUntil }),
      ...(owners.length > 0 && { failingOwners: owners }),
      ...(losses !== undefined && {
        abandoned: {
          effects: losses.effects,
          isFailing: losses.attempts >= FAILING,
          until: losses.lastAt + ABANDONED_TIME,
        },
      }),
    };
  });
}

export function statusOfEffects(transaction: Transaction): EffectsStatus {
  return {
    waiting: effectsIn(transaction).size,
    failing: countOf(transaction, FAILING_COUNT),
    isPaused: arePaused(transaction),
  };
}
