/**
 * `seedraft migrate`: tries a migration on a backup with tables, or converts the backup of a
 * definition without them. Needs no running member.
 */

import { defaultConfig } from '../../../../core/src/index.ts';
import {
  type Conversion,
  previewMigration,
  SnapshotError,
  type TableMachine,
  tryMigration,
} from '../../../../machine/src/index.ts';
import {
  describeMachine,
  identityOf,
  machineChunksIn,
  mayContinue,
} from '../../../../replica/src/index.ts';
import {
  convertBackup,
  isS3,
  machineOfBackup,
  ownerOfBackup,
  partsOf,
  whyUnrestorable,
} from '../../../../server/src/index.ts';
import { type BackupFile, writeBackup } from '../../../../store/src/level/index.ts';
import {
  commandLine,
  EXIT,
  ROW_TIMEOUT,
  sanitize,
  sanitizeBlock,
  shownPath,
  timeLimit,
  UsageError,
} from '../../../../support/src/index.ts';
import { plural, untestedText, verdictExit } from '../../../../testbed/src/index.ts';
import type { CliCommand } from '../command.ts';
import { note, out, outObject, warn } from '../output.ts';
import { holdBackup } from '../shared/local-backup.ts';
import { givenTables, type MachineFlag } from '../shared/machine-flag.ts';
import { addEndpointOption, addLatestOption, type S3Flags } from '../shared/s3-flags.ts';
import {
  checkedInvariants,
  describeBroken,
  previewJson,
  previewLines,
  warnOfLostValues,
} from './migrate-preview.ts';

interface MigrateFlags extends S3Flags, MachineFlag {
  readonly out?: string;
  readonly json?: boolean;
}

/** A backup is read at least this fast. */
const BYTES_PER_MS = 5000;

export function addMigrate(program: CliCommand): void {
  program
    .command('migrate')
    .description(
      'On a backup with tables, makes the dry run that members make before they switch to a later ' +
        'version, shows what it changes, and checks the invariants on the migrated rows. ' +
        'On a backup of a definition without tables, converts each Map to the table of ' +
        'its name. The backup itself is never changed. ' +
        'Exits with 1 if a row cannot be migrated, or an invariant does not hold, and with 14 if one could not be checked.',
    )
    .argument('<backup>', 'a backup file or s3://BUCKET/KEY')
    .use(addEndpointOption)
    .use(addLatestOption)
    .option('--machine <file>', 'your definition with tables (or SEEDRAFT_MACHINE)')
    .option('--out <file>', 'write the converted backup, for restore (default: only try it)')
    .option('--json', 'print one JSON object on stdout')
    .examples(
      ['migrate monday.backup --machine bank.ts', 'before a deployment with a later version'],
      ['migrate old.backup --machine bank.ts --out new.backup', 'from Maps to tables'],
    )
    .runs((file: string, flags: MigrateFlags) => migrate(file, flags));
}

async function migrate(file: string, flags: MigrateFlags): Promise<number> {
  if (flags.out !== undefined && isS3(flags.out))
    throw new UsageError('--out: give a local file, which restore reads too.');
  const machine = await givenTables(flags);
  if (machine === null) throw new UsageError('give --machine FILE, your definition with tables.');
  const { backup, release } = await holdBackup(file, flags, false);
  try {
    const { version, hasTables } = ownerOf(backup, machine);
    if (!hasTables) return await convert(backup, machine, flags);
    if (flags.out === undefined) return dryRun(backup, version, machine, flags);
    throw new UsageError(
      'the backup has tables already, and members migrate those by themselves: leave out --out.',
    );
  } catch (error) {
    if (!(error instanceof SnapshotError)) throw error;
    return failed(`the migration has failed at ${error.message}`, flags);
  } finally {
    release();
  }
}

/** Returns the machine that wrote the backup. Throws UsageError unless ours may follow it. */
function ownerOf(
  backup: BackupFile,
  machine: TableMachine,
): NonNullable<ReturnType<typeof machineOfBackup>> {
  const [owner, own] = [machineOfBackup(backup), machine.machineInfo];
  const [its, ours] = [ownerOfBackup(backup), identityOf(machine)];
  // A migration may move the state to tables.
  if (owner === null || !mayContinue({ ...its, kind: ours.kind }, ours)) {
    const remedy =
      owner === null
        ? 'Only the state of a machine that is written with defineMachine can be migrated'
        : 'Give --machine FILE with a definition that has the same name as in the backup, or without a name, one of its commands or fields';
    throw new UsageError(
      `IDENTITY_MISMATCH: the backup is of ${describeMachine(its)}, not of ${describeMachine(ours)}. ${remedy}.`,
    );
  }
  if (owner.version <= own.version) return owner;
  throw new UsageError(
    `the backup has version ${owner.version}, but the definition has version ${own.version}: give the definition version ${owner.version} or a later one.`,
  );
}

function dryRun(
  backup: BackupFile,
  from: number,
  machine: TableMachine,
  flags: MigrateFlags,
): number {
  const to = machine.machineInfo.version;
  const open = (): Iterator<unknown> => machineChunksIn(partsOf(backup));
  const { rows, failure, changedIndexes, dropped } = tryMigration(
    machine,
    open,
    defaultConfig.maxEntryBytes,
    timeLimit(ROW_TIMEOUT + Math.floor(backup.chunks.size / BYTES_PER_MS)),
  );
  if (failure !== null) return failed(`the dry run has failed at ${failure}`, flags);
  if (from === to && changedIndexes.length > 0) {
    const remedy = `Give the machine version ${to + 1}, so that members rebuild the index`;
    return failed(
      `the index ${changedIndexes.join(', ')} has other keys than in the backup, so its function has changed, or depends on more than the row. ${remedy}.`,
      flags,
    );
  }

  if (dropped.length > 0)
    warn(`the machine no longer has ${dropped.join(', ')}. Members keep that data, unused.`);
  const previews = previewMigration(machine, open).filter(
    ({ changedRows }) => from !== to || changedRows > 0,
  );
  if (!flags.json) for (const one of previews) out(previewLines(one).join('\n'));
  previews.forEach(warnOfLostValues);

  const chunks = { [Symbol.iterator]: open };
  const { checked, untested } = checkedInvariants(
    machine,
    chunks,
    backup.chunks.size,
    changedIndexes,
  );
  const broken = checked.flatMap((one) => describeBroken(one, from !== to) ?? []);
  if (broken.length > 0 && from === to)
    broken.push(
      "To find the command that caused this, see 'Find the command that broke an invariant' in docs/operating/troubleshooting.md.",
    );
  if (broken.length > 0) return failed(broken.join('\n'), flags);

  const exit = verdictExit({ verdict: 'pass', untested });
  if (flags.json) {
    const [changes, invariants] = [previews.map(previewJson), checked.map(({ name }) => name)];
    const passed = exit === EXIT.pass;
    outObject({
      passed,
      from,
      to,
      rows,
      changedIndexes,
      dropped,
      changes,
      invariants,
      ...(!passed && { untested }),
    });
  } else {
    const versions = from === to ? `of version ${to}` : `from version ${from} to ${to}`;
    const subject = from === to ? 'The rows' : 'The migrated rows';
    if (checked.length > 0) out(`${subject} keep ${plural(checked.length, 'invariant')}.`);
    const rest = untested.length > 0 ? ', but:' : '.';
    out(`The dry run ${versions} has passed on ${plural(rows, 'row')}${rest}`);
    for (const part of untested) out(`FAIL ${untestedText(part)}`);
  }
  return exit;
}

async function convert(
  backup: BackupFile,
  machine: TableMachine,
  flags: MigrateFlags,
): Promise<number> {
  const unrestorable = whyUnrestorable(backup);
  if (unrestorable !== null) return failed(`${unrestorable}.`, flags);
  try {
    const converted = convertBackup(backup, machine);
    if (flags.out !== undefined) {
      const written = await writeBackup(flags.out, converted.encode(), { overwrite: false });
      if (written.outcome !== 'ok') throw new UsageError(`${written.code}: ${written.sentence}.`);
    }
    printConversion(converted, machine, flags);
    return EXIT.pass;
  } catch (error) {
    if (!(error instanceof SnapshotError)) throw error;
    return failed(`${error.message}. Nothing was written.`, flags);
  }
}

function printConversion(
  { fields, sharedObjects, hasDates }: Conversion,
  { spec }: TableMachine,
  flags: MigrateFlags,
): void {
  if (sharedObjects > 0) {
    warn(
      `the old state held ${plural(sharedObjects, 'object')} in several places. Each row has its own copy now, so changing one copy no longer changes the others.`,
    );
  }
  if (spec.timers.size > 0 && !hasDates) {
    warn(
      'the machine has timers, and no migration has called dateOf. With tables, time counts milliseconds since 1970, so a stored cluster time would lie in 1970, and its timer would be due at once. Convert each stored time with dateOf in migrate.',
    );
  }
  if (flags.json) {
    outObject({ passed: true, file: flags.out ?? null, fields, sharedObjects });
    return;
  }

  const lines = fields.map(({ name, from, rows, isMigrated }) => {
    const kept = from === null ? 'new' : 'kept';
    const what =
      rows === null
        ? kept
        : `a table of ${plural(rows, 'row')}, ${from === null ? kept : `from ${from}`}`;
    return `${name}: ${what}${isMigrated ? `, through migrate.${name}` : ''}`;
  });
  const next =
    flags.out === undefined
      ? 'The conversion has passed. Give --out FILE to write it.'
      : `${shownPath(flags.out)} is written. To restore it: ${commandLine('restore', '--help')}`;
  out(sanitize([...lines, next].join('\n')));
}

function failed(message: string, { json }: MigrateFlags): number {
  if (json) outObject({ passed: false, error: { code: 'MIGRATION_FAILS', message } });
  note(`error: ${sanitizeBlock(message)}`);
  return EXIT.missing;
}
