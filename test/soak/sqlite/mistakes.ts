/** Plants mistakes in the example, each of which `fuzz` must find. */
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Project } from './project.ts';

type Edit = readonly [file: string, before: string, after: string];

const RANDOM: Edit = ['accounts.js', 'VALUES (?, ?, 0)', 'VALUES (?, ? || random(), 0)'];
const OLD_ROWS: readonly Edit[] = [
  ['accounts.js', '    this.#empty();\n', ''],
  ['accounts.js', "insert: 'INSERT INTO", "insert: 'INSERT OR IGNORE INTO"],
];
const LIVE_PAGES: Edit = ['accounts.js', "reader.exec('BEGIN');", ''];
const LARGE_PAGES: Edit = ['seedraft.config.js', 'new Accounts(1)', 'new Accounts()'];
const MAX_SEEDS = 20;
const NOTE = /no snapshot had a second\s+chunk/;

/** Returns the rule that has found each mistake, and adds to `wrong`. */
export async function plantMistakes(project: Project, isShort: boolean, wrong: string[]) {
  async function fuzz(edits: readonly Edit[], seeds: string) {
    const originals = edits.map(([name]) => path.join(project.folder, name));
    const texts = originals.map((file) => readFileSync(file, 'utf8'));
    for (const [at, [, before, after]] of edits.entries()) {
      const text = readFileSync(originals[at]!, 'utf8');
      if (!text.includes(before)) throw new Error(`the example no longer has ${before}`);
      writeFileSync(originals[at]!, text.replace(before, after));
    }
    const flags = ['--seeds', seeds, '--workers', '1'];
    const ran = await project.run([
      'node_modules/seedraft/packages/seedraft/bin/seedraft.js',
      'fuzz',
      ...flags,
    ]);
    for (const [at, file] of originals.entries()) writeFileSync(file, texts[at]!);
    return ran;
  }

  const correct = await fuzz([], isShort ? '1' : '20');
  if (correct.code !== 0) wrong.push(`the example fails: ${correct.output}`);
  if (!isShort) {
    const hidden = await fuzz([LIVE_PAGES, LARGE_PAGES], '4');
    if (!NOTE.test(hidden.output)) wrong.push(`pages of 500 rows get no note: ${hidden.output}`);
    if (NOTE.test(correct.output)) wrong.push('pages of one row get the note');
  }

  const mistakes = {
    random: [RANDOM],
    ...(!isShort && { oldRows: OLD_ROWS, livePages: [LIVE_PAGES] }),
  };
  const found: Record<string, string> = {};
  for (const [name, edits] of Object.entries(mistakes)) {
    for (let seed = 1; seed <= MAX_SEEDS && found[name] === undefined; seed += 1) {
      const { output } = await fuzz(edits, `${seed}..${seed}`);
      const rule = /^Rule: +(S\d+|LIN)/m.exec(output)?.[1];
      if (rule !== undefined) found[name] = `${rule} with seed ${seed}`;
    }
    if (found[name] === undefined) wrong.push(`${name} was not found in ${MAX_SEEDS} seeds`);
  }
  return found;
}
