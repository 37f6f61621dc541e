/** Prints seeds under which the named regression scenarios fail with their bugs. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { seedRange } from '../hunt-process.ts';
import { bugOf, failureWithBug, plantBugsOf } from './regressions.ts';

const MAX_SEEDS = 1000;
/** With several seeds, a scenario outlasts more changes of timing. */
const WANTED = 3;

const names = process.argv.slice(2);
if (names.length === 0 || !names.every(bugOf)) {
  console.error('Name regression scenarios that have a bug, such as one-term-behind.');
  process.exit(2);
}

const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-regressions-'));
const hunter = await plantBugsOf(names, folder);
try {
  for (const name of names) {
    const seeds: string[] = [];
    for (const seed of seedRange(1, MAX_SEEDS)) {
      const found = await failureWithBug(hunter, name, [seed]);
      if (found === null) continue;
      console.log(`${name}, seed ${seed}: ${found.rule} ${found.sentence}`);
      if (seeds.push(seed) === WANTED) break;
    }
    if (seeds.length === 0) process.exitCode = 1;
    console.log(
      seeds.length > 0 ? `seeds: [${seeds.join(', ')}]` : `${name} no longer reaches its case`,
    );
  }
} finally {
  await hunter.stop();
  rmSync(folder, { recursive: true, force: true });
}
