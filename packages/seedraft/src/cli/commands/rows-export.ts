/** `seedraft rows export`: prints a table from the stream of a backup. */
import { once } from 'node:events';
import { openBackup, SeedraftError } from '../../../../client/src/index.ts';
import { isFirstChunk } from '../../../../kv/src/index.ts';
import { SnapshotError, TableReader, toJson } from '../../../../machine/src/index.ts';
import { MACHINE, PieceReader } from '../../../../replica/src/index.ts';
import { partsOf } from '../../../../server/src/index.ts';
import {
  EXIT,
  ROW_TIMEOUT,
  sanitizeJson,
  sanitizeLine,
  timeLimit,
  UsageError,
} from '../../../../support/src/index.ts';
import type { CliCommand } from '../command.ts';
import { note, out, outputClosed } from '../output.ts';
import {
  addConnectOptions,
  type ConnectFlags,
  credentials,
  findEndpoints,
  reportClientError,
} from '../shared/connect.ts';
import { holdBackup, refuseS3Flags } from '../shared/local-backup.ts';
import { givenTables, type MachineFlag } from '../shared/machine-flag.ts';
import { type ArchiveFlags, addMomentOptions } from '../shared/open-archive.ts';
import { addEndpointOption, addLatestOption } from '../shared/s3-flags.ts';
import { parseTime } from '../shared/time.ts';
import { KeyReader } from './rows-keys.ts';

interface ExportFlags extends ConnectFlags, ArchiveFlags, MachineFlag {
  readonly backup?: string;
}

export function addRowsExport(rows: CliCommand): void {
  rows
    .command('export')
    .summary("print a table's rows as JSON lines")
    .description(
      'Prints each row of a table as a line {"key":...,"row":...}, in the order of the keys and as ' +
        'of one moment. From a cluster it reads a whole backup, which requires the admin role. ' +
        'For the key-value store, it prints a namespace, as {"key":...,"value":...} in any order. ' +
        'The output is complete only if the exit code is 0.',
    )
    .argument('<table>')
    .option('--backup <file>', 'read this backup file or s3://BUCKET/KEY instead of a cluster')
    .option(
      '--machine <file>',
      'your definition; needed while the table is being migrated. A later version previews its migration',
    )
    .use(addConnectOptions)
    .use(addEndpointOption)
    .use(addLatestOption)
    .use(addMomentOptions)
    .examples(
      ['rows export accounts > accounts.jsonl', 'from the cluster'],
      ['rows export accounts --backup monday.backup', 'needs no cluster'],
      [
        'rows export accounts --backup s3://backups/seedraft/ --to 14:02',
        'from the archive of the log',
      ],
    )
    .runs(async (table: string, flags: ExportFlags) => {
      const reader = new TableReader(table, await givenTables(flags), timeLimit(ROW_TIMEOUT));
      reader.onPreview = (stored, shown) =>
        note(
          `a preview: the rows have version ${stored}, and are shown as version ${shown} sees them`,
        );
      return flags.backup === undefined
        ? fromCluster(table, reader, flags)
        : fromBackup(table, reader, flags.backup, flags);
    });
}

async function fromBackup(
  table: string,
  reader: TableReader,
  file: string,
  flags: ExportFlags,
): Promise<number> {
  const { backup, release } = await holdBackup(file, flags);
  try {
    return await print(table, reader, partsOf(backup));
  } finally {
    release();
  }
}

async function fromCluster(
  table: string,
  reader: TableReader,
  flags: ExportFlags,
): Promise<number> {
  refuseS3Flags(flags, '--backup with an s3:// prefix');
  const timeout = parseTime('--timeout', flags.timeout);
  const endpoints = await findEndpoints(flags);
  try {
    const opened = await openBackup({
      endpoints,
      ...credentials(flags),
      timeout,
      silence: timeout,
    });
    return await print(table, reader, opened.chunks).finally(() => opened.close());
  } catch (error) {
    if (!(error instanceof SeedraftError)) throw error;
    // Stdout holds only rows.
    return reportClientError(error, endpoints, { ...flags, json: false });
  }
}

/** Reads beyond the table, since only the end of the stream vouches for its rows. */
async function print(
  table: string,
  reader: TableReader,
  parts: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
): Promise<number> {
  const pieces = new PieceReader();
  let clusterTime: number | undefined;
  let keys: KeyReader | null | undefined;
  const linesOf = (chunk: unknown): object[] => {
    if (keys) return keys.take(chunk);
    if (keys === undefined) keys = isFirstChunk(chunk) ? new KeyReader(table, clusterTime!) : null;
    return keys
      ? []
      : reader.take(chunk).map(([key, row]) => ({ key: toJson(key), row: toJson(row) }));
  };
  try {
    for await (const part of parts) {
      const taken = [...pieces.take(part)];
      // The first piece is the header, with the feature level and the cluster time.
      clusterTime ??= (taken[0]?.value as readonly number[] | undefined)?.[1];
      const lines = taken
        .flatMap(({ kind, value }) => (kind === MACHINE ? linesOf(value) : []))
        .map((line) => sanitizeJson(line));
      if (lines.length > 0) out(lines.join('\n'));
      if (process.stdout.writableNeedDrain)
        await once(process.stdout, 'drain', { signal: outputClosed }).catch(() => {});
      if (outputClosed.aborted) return EXIT.pass;
    }
    pieces.end();
    (keys ?? reader).end();
    const [first, ...more] = keys?.leftOut ?? [];
    if (first === undefined) return EXIT.pass;
    note(
      `rings, HyperLogLogs and Bloom filters are left out: ${sanitizeLine(first)}${more.length > 0 ? ` and ${more.length} more` : ''}`,
    );
    return EXIT.missing;
  } catch (error) {
    throw error instanceof SnapshotError
      ? new UsageError(`${sanitizeLine(error.message)}.`)
      : error;
  }
}
