/** Looks into the tables of a real LevelDB. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { RealDirectory } from '../../../packages/store/src/level/files.ts';
import { tablesOf } from '../../../packages/store/src/leveldb-reader/scan.ts';
import { readTable } from '../../../packages/store/src/leveldb-reader/table-reader.ts';

/** Every version of every key in the live tables. */
export function recordsInTables(location: string) {
  const names = tablesOf(new RealDirectory(location))!;
  return names.flatMap((name) => readTable(readFileSync(path.join(location, name))).changes);
}
