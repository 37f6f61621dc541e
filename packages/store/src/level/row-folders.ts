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

/** In ascending order. */
export function numbersIn(directory: string): readonly number[] {
  const found = readdirSync(directory).flatMap((name) => ROWS.exec(name)?.[1] ?? []);
  return found.map(Number).sort((one, other) => one - other);
}

/** 0: there are no rows. */
export const newestIn = (directory: string): number => numbersIn(directory).at(-1) ?? 0;

export const hasRows = (directory: string): boolean => newestIn(directory) > 0;

/** The folders that no longer count. */
export function earlierIn(directory: string): readonly string[] {
  const numbers = numbersIn(directory).slice(0, -1);
  return numbers.map((number) => locationOf(directory, number));
}

/**
 * Renames the folders that no longer count, so that they stay until somebody deletes them. Returns
 * their paths.
 */
export function keepEarlier(files: DurableFiles, directory: string): string[] {
  return earlierIn(directory).map((location) => {
    files.rename(location, `${location}.old`);
    return `${location}.old`;
  });
}

/** No start uses these rows any more. Returns the paths of their files. */
export function setAside(files: DurableFiles, directory: string): string[] {
  files.makeDirectory(locationOf(directory, newestIn(directory) + 1));
  return keepEarlier(files, directory);
}
