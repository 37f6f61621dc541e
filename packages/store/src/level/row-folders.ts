/**
 * The folders of a state on disk: `rows-000001` in the data directory. The highest number counts,
 * so deleting all rows means beginning the next folder.
 */
import { readdirSync } from 'node:fs';
import path from 'node:path';
import type { DurableFiles } from './files.ts';

const ROWS = /^rows-(\d{6,})$/;

export const locationOf = (directory: string, number: number): string =>
  path.join(directory, `rows-${number.toString().padStart(6, '0')}`);

export const contentsIn = (location: string): string => path.join(location, 'contents');

/** The numbers of the folders, in ascending order. */
export function numbersIn(directory: string): readonly number[] {
  const found = readdirSync(directory).flatMap((name) => ROWS.exec(name)?.[1] ?? []);
  return found.map(Number).sort((one, other) => one - other);
}

/** The number of the current folder, or 0 if there is none. */
export const newestIn = (directory: string): number => numbersIn(directory).at(-1) ?? 0;

export const hasRows = (directory: string): boolean => newestIn(directory) > 0;

/** The folders before the current one. */
export function earlierIn(directory: string): readonly string[] {
  const numbers = numbersIn(directory).slice(0, -1);
  return numbers.map((number) => locationOf(directory, number));
}

/**
 * Renames the folders before the current one, so that they stay until somebody deletes them.
 * Returns their paths.
 */
export function keepEarlier(files: DurableFiles, directory: string): string[] {
  return earlierIn(directory).map((location) => {
    files.rename(location, `${location}.old`);
    return `${location}.old`;
  });
}

/** Retires the current rows without deleting them. Returns the paths of the retired folders. */
export function setAside(files: DurableFiles, directory: string): string[] {
  files.makeDirectory(locationOf(directory, newestIn(directory) + 1));
  return keepEarlier(files, directory);
}
