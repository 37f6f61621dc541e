/** The names of LevelDB's files. */
import type { Version } from './version.ts';

export const CURRENT_FILE = 'CURRENT';

const numbered = (number: number): string => number.toString().padStart(6, '0');
export const logName = (number: number): string => `${numbered(number)}.log`;
export const tableName = (number: number): string => `${numbered(number)}.ldb`;
export const manifestName = (number: number): string => `MANIFEST-${numbered(number)}`;

export const LOG_NAME = /^(\d+)\.log$/;
export const TABLE_NAME = /^(\d+)\.ldb$/;

/** Returns NaN for the name of another file. */
export const manifestNumber = (name: string): number => Number(/^MANIFEST-(\d+)$/.exec(name)?.[1]);

/** The logs among `names` that LevelDB replays, the oldest first. */
export function liveLogs(version: Version, names: readonly string[]): string[] {
  const numbers = names.flatMap((name) => LOG_NAME.exec(name)?.[1] ?? []).map(Number);
  return numbers
    .filter((number) => isLive(version, number))
    .sort((one, other) => one - other)
    .map(logName);
}

export const isLive = ({ logNumber, previousLogNumber }: Version, log: number): boolean =>
  log >= logNumber || log === previousLogNumber;
