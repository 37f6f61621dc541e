/**
 * Checks that a point-in-time restore stops at the right log entry: it must include no command that
 * was appended after the requested time (the check S34.time).
 */

import type { Index } from '../../../../packages/core/src/index.ts';
import {
  ArchiveCatalog,
  type ArchivedEntry,
  ArchiveError,
  type ListedSegment,
  MomentSearch,
  type Segment,
} from '../../../../packages/replica/src/index.ts';
import { readEnvelope } from '../../plan/envelope.ts';
import { largestDrift } from '../../plan/settings.ts';
import { FIRST_DATE } from '../../plan/wall-clocks.ts';
import type { Ledger } from '../../properties/ledger.ts';
import type { Draw } from '../../time/random.ts';
import { msg, ref } from '../../violations/text.ts';
import { violated } from '../../violations/violation.ts';
import type { World } from '../world.ts';
import type { StoredArchive } from './stored-archive.ts';

const MOMENTS = 100;
/**
 * How far, in ms, the date archived with a log entry may be from the true time of its append.
 * Beyond that, the manual says that a restore to a time is refused, so a refusal is no violation.
 */
const TOLERANCE = 5000;
/** In runs with inexact wall clocks, a member's clock is behind by at most this many ms. */
const MAX_CLOCK_ERROR = 400;
const WRONG_BY = 600_000;

/** Returns the log index at which a restore to `date` stops, or the error that refuses it. */
type Search = (date: number) => Index | ArchiveError;

export class Moments {
  readonly #world: World;
  readonly #ledger: Ledger;
  readonly #draw: Draw;
  readonly #archive: StoredArchive;
  readonly #segments: readonly Segment[];

  constructor(world: World, ledger: Ledger, draw: Draw, archive: StoredArchive) {
    this.#world = world;
    this.#ledger = ledger;
    this.#draw = draw;
    this.#archive = archive;
    this.#segments = archive.catalog.segments.map((name) => archive.read(name));
  }

  /** Checks where a restore would stop, for times just before and after commands were appended. */
  check(): void {
    const { plan, members, now, roster } = this.#world;
    // A member that is added during the run draws a drift that the plan does not have.
    const drift = Math.max(
      largestDrift(plan),
      ...members.map(({ time }) => Math.abs(time.initialDrift)),
    );
    if (drift === Infinity || roster.wallClocks.areStepped || this.#segments.length === 0) return;
    const { areExact } = roster.wallClocks;
    // Clocks are read in whole ms, so cluster time can gain one in each term (S29).
    const error =
      Math.ceil((drift * now) / 1e9) +
      this.#ledger.leaders.size +
      2 +
      (areExact ? 0 : MAX_CLOCK_ERROR);
    const hasTables = roster.createMachine().evaluation !== undefined;
    const commands = this.#ledger.canonical
      .slice(this.#archive.catalog.expiredIndex + 1)
      .filter((one) => one?.entry.kind === 'command');

    const search = this.#searchIn(({ date }) => date);
    const others = [this.#withWrongClock(), ...(hasTables ? [this.#asOfVersion6()] : [])];
    const mustFind = areExact && !this.#hasLateDate();
    for (const command of this.#draw.shuffle('moments', commands).slice(0, MOMENTS)) {
      const { index } = command!.entry;
      const appended = this.#appendedAt(index);
      for (const one of [search, ...others]) {
        const stop = one(appended - error);
        if (typeof stop !== 'number') continue;
        this.#world.note('archive:restore by time');
        if (stop >= index)
          throw violated(
            'S34.time',
            msg`a restore to ${error} ms before index ${ref.index(index)} was appended goes too far, up to index ${ref.index(stop)}`,
          );
      }
      if (!areExact) continue;

      // An entry of tables has its own date, which is never too late.
      if (!hasTables || !isEvaluated(command!.entry)) continue;
      for (const one of [search, ...others]) {
        const stop = one(appended + error);
        const isRight =
          typeof stop === 'number'
            ? stop >= index
            : stop.code !== 'DATES_DIFFER' || one !== search || !mustFind;
        if (!isRight)
          throw violated(
            'S34.time',
            msg`a restore to the moment after index ${ref.index(index)} was appended does not include that entry`,
          );
      }
    }
  }

  #appendedAt(index: Index): number {
    return FIRST_DATE + Math.floor(this.#ledger.canonical[index]!.at / 1000);
  }

  /**
   * Whether some entry was archived with a date that is more than TOLERANCE after its append. That
   * happens if the date had to be estimated, as when all members restarted before the upload.
   */
  #hasLateDate(): boolean {
    return this.#segments.some(({ entries }) =>
      entries.some(({ index, date }) => date > this.#appendedAt(index) + TOLERANCE),
    );
  }

  /**
   * Returns a lookup in a copy of the archive in which a random range of entries has dates that are
   * ten minutes off, as if the leader's clock had been wrong.
   */
  #withWrongClock(): Search {
    const [first, last] = [this.#segments[0]!.name.first, this.#archive.catalog.lastIndex];
    const from = this.#draw.between('wrong from', first, last);
    const to = this.#draw.between('wrong to', from, 2 * last - from);
    const offset = this.#draw.pick('wrong by', [-WRONG_BY, WRONG_BY]);
    // Keep the first segment's dates, since a clock that was always wrong cannot be detected.
    const known = this.#segments.find(({ name }) => name.date > 0)?.name.last ?? last;
    return this.#searchIn(({ index, date }) =>
      date > 0 && index > known && from <= index && index <= to ? date + offset : date,
    );
  }

  /**
   * Returns a lookup in the archive as version 0.6.0 would have written it, with dates only on the
   * entries that ran one of the machine's handlers.
   */
  #asOfVersion6(): Search {
    return this.#searchIn((entry) => (isEvaluated(entry) ? entry.date : 0));
  }

  /**
   * Returns a lookup in a copy of the archive whose entries have the dates that `dateOf` gives. The
   * object store's own timestamp on each segment stays correct.
   */
  #searchIn(dateOf: (entry: ArchivedEntry) => number): Search {
    const { catalog, names } = this.#archive;
    const entriesOf = new Map<ListedSegment, readonly ArchivedEntry[]>();
    for (const { name, entries } of this.#segments) {
      const dated = entries.map((entry) => ({ ...entry, date: dateOf(entry) }));
      const date = dated.findLast((entry) => entry.date > 0)?.date ?? 0;
      entriesOf.set({ ...name, date, modified: this.#appendedAt(name.last) }, dated);
    }
    const copy = new ArchiveCatalog(
      catalog.backups.map(({ index, takenAt }) => ({ index, takenAt, modified: takenAt })),
      [...names.filter(({ kind }) => kind === 'expired'), ...entriesOf.keys()],
    );
    return (date) => {
      const search = new MomentSearch(copy, date);
      let index: Index = 0;
      const refusal = refusalOf(() => {
        ({ index } = search.find(search.names.flatMap((name) => entriesOf.get(name)!)));
      });
      return refusal ?? index;
    };
  }
}

const isEvaluated = (entry: Parameters<typeof readEnvelope>[0]): boolean =>
  entry.kind === 'command' && Boolean(readEnvelope(entry).evaluated);

export function refusalOf(action: () => void): ArchiveError | null {
  try {
    action();
    return null;
  } catch (thrown) {
    if (thrown instanceof ArchiveError) return thrown;
    throw thrown;
  }
}
