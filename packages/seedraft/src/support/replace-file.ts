import { renameSync, statSync, writeFileSync } from 'node:fs';
import { removeRest } from './write-problem.ts';

/** Readers see the old text or the new one, also if this process is killed. */
export function replaceFile(file: string, text: string): void {
  const draft = `${file}.${process.pid}`;
  try {
    writeFileSync(draft, text, { mode: statSync(file, { throwIfNoEntry: false })?.mode });
    renameSync(draft, file);
  } catch (error) {
    removeRest(draft);
    throw error;
  }
}
