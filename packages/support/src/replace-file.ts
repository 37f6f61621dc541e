import { statSync, writeFileSync } from 'node:fs';
import { partialName, removeAbandoned } from '../../store/src/level/partial-file.ts';
import { renameWithRetries } from '../../store/src/level/rename.ts';
import { removePartialFile } from './write-problem.ts';

/** Replaces a file atomically: readers see the old or the new text, even after a kill. */
export function replaceFile(file: string, text: string): void {
  const draft = partialName(file);
  removeAbandoned(file);
  try {
    writeFileSync(draft, text, { mode: statSync(file, { throwIfNoEntry: false })?.mode });
    renameWithRetries(draft, file);
  } catch (error) {
    removePartialFile(draft);
    throw error;
  }
}
