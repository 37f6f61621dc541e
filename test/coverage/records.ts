/**
 * What each test file reached when it last ran under `npm run coverage`. A record stays valid for
 * every function that has not been edited since, so after a change only its tests need to run.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';

export interface TestRecord {
  /** The path of the test file, from the repository's root. */
  readonly test: string;
  readonly isPassed: boolean;
  /** The keys of the probes. */
  readonly reached: readonly number[];
}

const folderIn = (root: string): string => path.join(root, 'coverage/records');

export function writeRecord(root: string, record: TestRecord): void {
  mkdirSync(folderIn(root), { recursive: true });
  const name = `${encodeURIComponent(record.test)}.json`;
  writeFileSync(path.join(folderIn(root), name), JSON.stringify(record));
}

/** The records of test files that no longer exist are left out. */
export function readRecords(root: string): TestRecord[] {
  const folder = folderIn(root);
  return (existsSync(folder) ? readdirSync(folder) : [])
    .map((name) => JSON.parse(readFileSync(path.join(folder, name), 'utf8')) as TestRecord)
    .filter(({ test }) => existsSync(path.join(root, test)));
}
