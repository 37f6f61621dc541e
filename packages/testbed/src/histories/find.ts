/** Finds the history file that an argument refers to, also in a folder such as Jepsen's `store`. */
import { existsSync, readdirSync, realpathSync, statSync } from 'node:fs';
import path from 'node:path';
import { UsageError } from '../../../support/src/index.ts';

const NAMES = ['history.edn', 'history.jsonl', 'history.ndjson', 'history.json'];

/** How deep to search: Jepsen writes `store/<test>/<time of the run>/history.edn`. */
const DEPTH = 2;

/**
 * Returns the file itself, or for a folder the history of the newest run in it. Throws UsageError.
 */
export function findHistory(given: string): string {
  if (given === '-' || !existsSync(given) || !statSync(given).isDirectory()) return given;
  const [newest] = historiesIn(given, DEPTH).sort((a, b) => b.run.localeCompare(a.run));
  if (newest !== undefined) return newest.file;
  throw new UsageError(`${given} holds no history: looked for ${NAMES.join(', ')}.`);
}

function historiesIn(folder: string, depth: number): { file: string; run: string }[] {
  const name = NAMES.find((one) => existsSync(path.join(folder, one)));
  // Jepsen names a run's folder by its time.
  if (name !== undefined)
    return [{ file: path.join(folder, name), run: path.basename(realpathSync(folder)) }];
  if (depth === 0) return [];
  return readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .flatMap((entry) => historiesIn(path.join(folder, entry.name), depth - 1));
}
