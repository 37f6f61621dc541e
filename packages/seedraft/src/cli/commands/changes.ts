/** `seedraft changes`: lists what has changed between two moments, by a replay of the archive. */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import path from 'node:path';
import { ArchiveError, type Segment } from 'seedraft/replica';
import { isBuiltInName } from '#machine';
import { type Change, observeChanges, replayBackup } from '#server/exports/backups';
import { sanitizeLine } from '#support/escape';
import { EXIT, UsageError } from '#support/exit-codes';
import type { CliCommand } from '../command.ts';
import { note, out, outputClosed } from '../output.ts';
import { prepareReplay, temporaryFolder } from '../shared/local-backup.ts';
import type { MachineFlag } from '../shared/machine-flag.ts';
import { givenMoment, type Moment, showDate } from '../shared/moment.ts';
import {
  type ArchiveFlags,
  addHistoryOption,
  archiveFor,
  indexOf,
  type OpenedArchive,
  withRemedy,
} from '../shared/open-archive.ts';
import { addEndpointOption, openLocation } from '../shared/s3-flags.ts';
import { asJson, asText } from './changes-format.ts';

interface ChangesFlags extends ArchiveFlags, MachineFlag {
  readonly from?: string;
  readonly table?: string;
  readonly key?: string;
  readonly json?: boolean;
}

const NO_REPLAY = 'they lie between a gap or a deployment and the next backup';

export function addChanges(program: CliCommand): void {
  program
    .command('changes')
    .description(
      'Lists each changed row or key with its time, its entry, and its values before and after. Of a machine without tables it lists the commands. ' +
        'It reads the archive of `serve --archive`, and needs no cluster. It exits with 1 if it has to leave out a gap, or entries that other code ran. To go back before a change, give its entry minus 1 to `restore --to`.',
    )
    .argument('<prefix>', 's3://BUCKET/PREFIX/, as for serve --backup')
    .option(
      '--from <moment>',
      'list what follows this time (2030-01-31T14:00:00Z, or 14:00 for today) or entry (default: the newest backup)',
    )
    .option('--to <moment>', 'stop at this time or entry (default: the end of the archive)')
    .option(
      '--table <name>',
      "only this table (`'$fields'` for the rest of the state), or this namespace of the key-value store",
    )
    .option('--key <key>', 'only this key, as text or JSON, or the keys whose first part it is')
    .option('--machine <file>', 'the code that ran, for a machine without tables')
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
  try {
    const opened = await archiveFor(location, flags, to ?? from, to === undefined);
    return await list(opened, from, to, flags, folder).catch((error: unknown) => {
      throw withRemedy(error, opened);
    });
  } finally {
    release();
    location.backups.bucket.close();
  }
}

/** A moment outside the archive stands for its beginning or its end, which the summary names. */
async function indexWithin(opened: OpenedArchive, moment: Moment): Promise<number> {
  const { catalog } = opened;
  const first = catalog.backups[0]!;
  if ('date' in moment && moment.date < first.takenAt) return first.index;
  if ('date' in moment && catalog.segmentAfter(moment.date) === undefined) return catalog.lastIndex;
  return Math.max(first.index, Math.min(await indexOf(opened, moment), catalog.lastIndex));
}

async function list(
  opened: OpenedArchive,
  from: Moment | undefined,
  to: Moment | undefined,
  flags: ChangesFlags,
  folder: string,
): Promise<number> {
  const { backups, segments, lastIndex } = opened.catalog;
  const last = to ? await indexWithin(opened, to) : lastIndex;
  const after = from
    ? await indexWithin(opened, from)
    : backups.findLast(({ index }) => index <= last)!.index;
  if (after > last) throw new UsageError('--from is later than --to: swap them.');
  const { table, key } = flags;
  const lines: string[] = [];
  let count = 0;
  let tables: readonly string[] | undefined;
  const report = (change: Change): void =>
    void lines.push(flags.json ? asJson(change) : sanitizeLine(asText(change)));

  /** Prints after each segment, so that the lines of only one are in memory. */
  async function* printing(source: AsyncIterable<Segment>): AsyncGenerator<Segment, void> {
    for await (const segment of source) {
      yield segment;
      count += lines.length;
      if (lines.length > 0) out(lines.splice(0).join('\n'));
      if (process.stdout.writableNeedDrain)
        await once(process.stdout, 'drain', { signal: outputClosed }).catch(() => {});
      if (outputClosed.aborted) return;
    }
  }

  async function listRange(first: number, end: number): Promise<void> {
    const job = await prepareReplay(opened, first, end, flags, mkdtempSync(folder + path.sep));
    tables = await replayBackup(
      {
        ...job,
        segments: printing(job.segments),
        observe: (restored) => observeChanges(restored, { after: first, table, key }, report),
      },
      async ({ machine }) => machine.evaluation?.tables().map(({ name }) => name),
    );
    rmSync(job.folder, { recursive: true });
  }

  let reached = after;
  let isComplete = true;
  const leaveOut = (end: number, reason: string): void => {
    if (end <= reached) return;
    note(`entries ${reached + 1} to ${end} are left out: ${reason}`);
    [reached, isComplete] = [end, false];
  };
  for (const range of opened.catalog.ranges()) {
    const end = Math.min(range.last, last);
    leaveOut(Math.min(range.backup.index, last), NO_REPLAY);
    if (end <= reached || outputClosed.aborted) continue;
    await listRange(reached, end).catch((error: unknown) => {
      if (!(error instanceof ArchiveError) || error.code !== 'MACHINE_DIFFERS') throw error;
      leaveOut(end, 'give --machine FILE with the code that ran them');
    });
    reached = end;
  }
  if (outputClosed.aborted) return EXIT.pass;
  leaveOut(last, NO_REPLAY);

  if (
    count === 0 &&
    table !== undefined &&
    !isBuiltInName(table) &&
    table !== '$fields' &&
    tables?.includes(table) === false
  )
    throw new UsageError(`there is no table ${table}; the state has ${tables.join(', ')}.`);
  const begin =
    after === backups[0]?.index
      ? ` (the archive begins there, at ${showDate(backups[0].takenAt)})`
      : '';
  const endDate = Math.max(
    backups.at(-1)!.takenAt,
    segments.findLast(({ date }) => date > 0)?.date ?? 0,
  );
  const end =
    last === lastIndex
      ? ` (the end of the archive, at ${showDate(endDate)}; a running cluster may have later changes)`
      : '';
  note(
    `${count} ${count === 1 ? 'change' : 'changes'} after entry ${after}${begin}, up to entry ${last}${end}`,
  );
  return isComplete ? EXIT.pass : EXIT.missing;
}
