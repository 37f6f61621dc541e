/** `seedraft changes`: lists what has changed between two moments, by a replay of the archive. */
import { once } from 'node:events';
import path from 'node:path';
import { didYouMean } from '../../../../basics/src/index.ts';
import { isBuiltInName } from '../../../../machine/src/index.ts';
import { ArchiveError, MomentSearch, type Segment } from '../../../../replica/src/index.ts';
import {
  type Change,
  observeChanges,
  replayBackup,
  type StoredHistory,
  unchangedUntil,
} from '../../../../server/src/index.ts';
import { EXIT, sanitizeLine, UsageError } from '../../../../support/src/index.ts';
import type { CliCommand } from '../command.ts';
import { note, out, outputClosed } from '../output.ts';
import { noteFlaws, withRemedy } from '../shared/archive-messages.ts';
import { prepareReplay, temporaryFolder } from '../shared/local-backup.ts';
import type { MachineFlag } from '../shared/machine-flag.ts';
import { givenMoment, type Moment, numberIsEntry, showDate } from '../shared/moment.ts';
import {
  type ArchiveFlags,
  addHistoryOption,
  archivesFor,
  indexOf,
  whileObjectsVanish,
} from '../shared/open-archive.ts';
import { addEndpointOption, openLocation } from '../shared/s3-flags.ts';
import { asJson, asText } from './changes-format.ts';

interface ChangesFlags extends ArchiveFlags, MachineFlag {
  readonly from?: string;
  readonly table?: string;
  readonly key?: string;
  readonly json?: boolean;
}

const NO_REPLAY =
  'they lie between a gap or a deployment and the next backup, so no backup exists from which to replay them';

export function addChanges(program: CliCommand): void {
  program
    .command('changes')
    .description(
      'Lists each changed row or key with its time, its entry, and its values before and after. For a machine without tables, it lists the commands instead. ' +
        'It reads the archive of `serve --archive`, and needs no cluster. It exits with 1 if it has to leave out a gap, or entries that other code ran. To restore the state before a change, subtract 1 from the number of its entry, and give the result to `restore --to`.',
    )
    .argument('<prefix>', 's3://BUCKET/PREFIX/, as for serve --backup')
    .option(
      '--from <moment>',
      'list the changes after this time (2030-01-31T14:00:00Z, or 14:00 for today) or log entry (default: the newest backup)',
    )
    .option('--to <moment>', 'stop at this time or entry (default: the end of the archive)')
    .option(
      '--table <name>',
      "only this table (`'$fields'` for the rest of the state), or this namespace of the key-value store",
    )
    .option('--key <key>', 'only this key, as text or JSON, and the tuple keys that begin with it')
    .option(
      '--machine <file>',
      'for a machine without tables: the code that the members ran at that time',
    )
    .option('--json', 'print one JSON object per line, with whole values')
    .use(addHistoryOption)
    .use(addEndpointOption)
    .examples(
      [
        'changes s3://backups/seedraft/ --from 14:00 --to 14:20 --table accounts',
        'when did it happen?',
      ],
      ['changes s3://backups/seedraft/ --from 14:00 --key alice --json', 'one row, for a script'],
    )
    .runs(changes);
}

async function changes(source: string, flags: ChangesFlags): Promise<number> {
  const [from, to] = (['from', 'to'] as const).map((name) =>
    flags[name] === undefined ? undefined : givenMoment(`--${name}`, flags[name]),
  );
  if (from && 'date' in from && from.date > Date.now())
    throw new UsageError(
      `--from ${flags.from} lies in the future: give an earlier time, with its day.`,
    );
  const location = await openLocation(source, flags);
  const { folder, release } = temporaryFolder();
  let listing = new Listing(flags, folder);
  try {
    await whileObjectsVanish(
      async () => {
        listing = new Listing(flags, folder);
        await listing.print(
          await archivesFor(location, { ...flags, mayAssumeSuccessor: true }, from, to),
          from,
          to,
        );
      },
      () => listing.count === 0,
    );
    return listing.isComplete || outputClosed.aborted ? EXIT.pass : EXIT.missing;
  } finally {
    release();
    location.backups.bucket.close();
  }
}

/** Converts a moment to a log index. A time outside the archive is clamped to its start or end. */
async function indexWithin(history: StoredHistory, moment: Moment): Promise<number> {
  const { listed } = history;
  const first = listed.backups[0]!;
  if ('date' in moment && moment.date < first.takenAt) return first.index;
  if ('date' in moment && new MomentSearch(listed, moment.date).isAfterEnd) return listed.lastIndex;
  return Math.max(first.index, Math.min(await indexOf(history, moment), listed.lastIndex));
}

/**
 * Reports an index outside the archive, which the user probably meant as a time. It is an error
 * only if the selected range would be empty.
 */
function checkEntry(
  flag: '--from' | '--to',
  moment: Moment | undefined,
  first: number,
  last: number,
): void {
  if (moment === undefined || 'date' in moment) return;
  const { index } = moment;
  if ((first <= index && index <= last) || (flag === '--from' && index === 0)) return;
  const problem = `${flag} ${index}: the archive has the entries ${first} to ${last}. ${numberIsEntry(index)}`;
  if (flag === '--from' ? index > last : index < first)
    throw new UsageError(`OUT_OF_RANGE: ${problem}.`);
  note(`warning: ${problem}`);
}

class Listing {
  count = 0;
  isComplete = true;
  readonly #flags: ChangesFlags;
  readonly #folder: string;
  /** The last entry whose changes have been printed or skipped. */
  #reached = 0;
  #tables: readonly string[] | undefined;
  /** The namespaces in which a key has changed. */
  readonly #namespaces = new Set<string>();
  #hasKeys = false;

  constructor(flags: ChangesFlags, folder: string) {
    this.#flags = flags;
    this.#folder = path.join(folder, 'replay');
  }

  /**
   * Prints the changes between two moments. Each of `histories` must continue the one before it.
   */
  async print(histories: readonly StoredHistory[], from?: Moment, to?: Moment): Promise<void> {
    const [first, last] = [histories[0]!, histories.at(-1)!];
    const { backups } = first.listed;
    const { lastIndex } = last.listed;
    checkEntry('--from', from, backups[0]!.index, lastIndex);
    checkEntry('--to', to, backups[0]!.index, lastIndex);
    const within = (history: StoredHistory, moment: Moment): Promise<number> =>
      indexWithin(history, moment).catch((error: unknown) => {
        throw withRemedy(error, history);
      });
    const end = to ? await within(last, to) : lastIndex;
    const after = from
      ? await within(first, from)
      : backups.findLast(({ index }) => index <= end)!.index;
    if (after > end) throw new UsageError('--from is later than --to: swap them.');

    this.#reached = after;
    for (const history of histories) {
      const begin = history.listed.backups[0]!.index;
      if (history !== first)
        this.#leaveOut(
          begin,
          'they lie between a fork of the history and the next backup, so no backup exists from which to replay them',
        );
      await this.#printHistory(history, Math.min(end, history.listed.lastIndex)).catch(
        (error: unknown) => {
          throw withRemedy(error, history);
        },
      );
      if (outputClosed.aborted) return;
      noteFlaws(history);
      this.#reached = Math.max(this.#reached, unchangedUntil(history));
    }
    if (this.count === 0) this.#checkTable();

    const beginning =
      after === backups[0]!.index
        ? ` (the archive begins there, at ${showDate(backups[0]!.takenAt)})`
        : '';
    const endDate = Math.max(
      last.backups.at(-1)!.takenAt,
      last.listed.segments.findLast(({ date }) => date > 0)?.date ?? 0,
    );
    const ending =
      end === lastIndex
        ? ` (the end of the archive, at ${showDate(endDate)}; a running cluster may have later changes)`
        : '';
    note(
      `${this.count} ${this.count === 1 ? 'change' : 'changes'} after entry ${after}${beginning}, up to entry ${end}${ending}`,
    );
  }

  async #printHistory(history: StoredHistory, last: number): Promise<void> {
    for (const range of history.listed.restorable().ranges) {
      const end = Math.min(range.last, last);
      this.#leaveOut(Math.min(range.backup.index, last), NO_REPLAY);
      if (end <= this.#reached) continue;
      await history
        .aroundFlaws(() => this.#printRange(history, end))
        .catch((error: unknown) => {
          if (!(error instanceof ArchiveError) || error.code !== 'MACHINE_DIFFERS') throw error;
          this.#leaveOut(end, 'give --machine FILE with the code that ran them');
        });
      if (outputClosed.aborted) return;
    }
    this.#leaveOut(last, NO_REPLAY);
  }

  async #printRange(history: StoredHistory, end: number): Promise<void> {
    const { table, key, json } = this.#flags;
    const filter = { after: this.#reached, table, key, namespaces: this.#namespaces };
    const lines: string[] = [];
    let isOnDisk = false;
    const report = (change: Change): void => {
      lines.push(json ? asJson(change) : sanitizeLine(asText(change)));
      if (change.change === 'flush' && isOnDisk)
        note(
          `the state is too large to list the keys that the flush in entry ${change.index} deleted. \`rows export\` prints them with --to ${change.index - 1}`,
        );
    };
    const job = await prepareReplay(history, this.#reached, end, this.#flags, this.#folder);
    await replayBackup(
      {
        ...job,
        segments: this.#printing(job.segments, lines, end),
        observe: (restored) => {
          isOnDisk = restored.state.disk !== null;
          return observeChanges(restored, filter, report);
        },
      },
      async ({ machine }) => {
        this.#tables = machine.evaluation?.tables().map(({ name }) => name);
        this.#hasKeys = machine.isKeyValueStore === true;
      },
    );
  }

  /** Prints after each segment, so that the lines of only one are in memory. */
  async *#printing(
    source: AsyncIterable<Segment>,
    lines: string[],
    end: number,
  ): AsyncGenerator<Segment, void> {
    for await (const segment of source) {
      yield segment;
      this.#reached = Math.max(this.#reached, Math.min(end, segment.name.last));
      this.count += lines.length;
      if (lines.length > 0) out(lines.splice(0).join('\n'));
      if (process.stdout.writableNeedDrain)
        await once(process.stdout, 'drain', { signal: outputClosed }).catch(() => {});
      if (outputClosed.aborted) return;
    }
  }

  #leaveOut(end: number, reason: string): void {
    if (end <= this.#reached) return;
    note(`entries ${this.#reached + 1} to ${end} are left out: ${reason}`);
    [this.#reached, this.isComplete] = [end, false];
  }

  /**
   * Rejects an unknown `--table`. An unknown namespace only gets a warning, since a namespace
   * exists only while it has keys.
   */
  #checkTable(): void {
    const { table } = this.#flags;
    if (table === undefined || isBuiltInName(table) || table === '$fields') return;
    if (this.#tables?.includes(table) === false)
      throw new UsageError(`there is no table ${table}; the state has ${this.#tables.join(', ')}.`);
    if (this.#tables !== undefined || this.#namespaces.has(table)) return;
    if (!this.#hasKeys) {
      note(`warning: no entry was replayed, so it is unknown whether ${table} exists`);
      return;
    }
    const changed = [...this.#namespaces].sort();
    const others =
      changed.length === 0
        ? 'no other namespace has changed either'
        : `these namespaces have changed: ${changed.slice(0, 20).join(', ')}`;
    note(
      sanitizeLine(
        `warning: no namespace ${table} has changed; ${others}.${didYouMean(table, changed)}`,
      ),
    );
  }
}
