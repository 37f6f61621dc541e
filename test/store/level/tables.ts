/** Looks into the tables of a real LevelDB, or arranges them. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { RealDirectory } from '../../../packages/store/src/level/files.ts';
import { logName, tableName } from '../../../packages/store/src/leveldb-reader/file-names.ts';
import { tablesOf } from '../../../packages/store/src/leveldb-reader/scan.ts';
import { readTable } from '../../../packages/store/src/leveldb-reader/table-reader.ts';
import {
  buildTable,
  encodeVersionEdit,
  frameRecord,
  type TableRow,
} from '../../../sim/src/disk/level-format.ts';

/** Every version of every key in the live tables. */
export function recordsInTables(location: string) {
  const names = tablesOf(new RealDirectory(location))!;
  return names.flatMap((name) => readTable(readFileSync(path.join(location, name))).changes);
}

/** The level from which each compaction since the last opening has merged tables. */
export function compactedLevels(location: string): number[] {
  const said = readFileSync(path.join(location, 'LOG'), 'latin1');
  return [...said.matchAll(/Compacted \d+@(\d)/g)].map(([, level]) => Number(level));
}

/** Creates a database of these tables, numbered from 10 on, and an empty log, which it returns. */
export function arrangeTables(
  location: string,
  tables: readonly (readonly [level: number, rows: readonly TableRow[]])[],
): string {
  mkdirSync(location, { recursive: true });
  const write = (name, bytes) => writeFileSync(path.join(location, name), bytes);
  let lastSequence = 0;
  const added = tables.map(([level, rows], at) => {
    const { bytes, ...table } = buildTable(10 + at, level, rows);
    write(tableName(table.number), bytes);
    for (const { sequence } of rows) lastSequence = Math.max(lastSequence, sequence);
    return { ...table, size: bytes.length };
  });
  const logNumber = 10 + tables.length;
  const edit = { logNumber, nextFileNumber: logNumber + 1, lastSequence, deleted: [], added };
  write(logName(logNumber), '');
  write('MANIFEST-000002', frameRecord(encodeVersionEdit(edit), 0));
  write('CURRENT', 'MANIFEST-000002\n');
  return path.join(location, logName(logNumber));
}
