/**
 * Appends the results of a campaign to a file, block by block; existing results are kept. If a
 * block cannot be written it is lost, but the campaign continues: its verdict does not depend on
 * the file, and the next write may succeed.
 */

import { appendFileSync, existsSync, readFileSync, statSync } from 'node:fs';
import { maskedValue, UsageError, writeProblem } from '../../../support/src/index.ts';
import { CampaignTally } from '../campaign/tally.ts';
import type { UnitResult } from '../campaign/unit.ts';
import { BLOCK, type CampaignLine, CORPUS_FORMAT, type SeedsLine } from './line.ts';

/** The seeds of blocks that could not be written. */
interface Lost {
  readonly first: number;
  readonly seeds: number;
  readonly why: string;
}

export class CorpusRecorder {
  readonly #file: string;
  readonly #campaign: CampaignLine;
  readonly #warnings: readonly string[];
  #began = performance.now();
  #first = -1;
  #last = -1;
  #tally = new CampaignTally();
  #lost: Lost | null = null;

  /**
   * Writes the line that describes the campaign. Throws UsageError if the file cannot be written.
   * The `warnings` about the config go into every block, since a merge may get any of them alone.
   */
  constructor(file: string, campaign: CampaignLine, warnings: readonly string[] = []) {
    this.#warnings = warnings;
    this.#file = file;
    this.#campaign = campaign;
    try {
      appendFileSync(file, `${endOfTornLine(file)}${JSON.stringify(campaign)}\n`);
    } catch (error) {
      throw new UsageError(`--results ${file} ${writeProblem(error)}.`);
    }
  }

  take(seed: number, results: readonly UnitResult[]): void {
    if (this.#first === -1) this.#first = seed;
    this.#last = seed;
    for (const result of results) this.#tally.take({ ...result, divergence: null });
    if ((seed + 1) % BLOCK === 0) this.flush();
  }

  /** A message about the results that are missing from the file, or null if none are. */
  get problem(): string | null {
    if (this.#lost === null) return null;
    const { first, seeds, why } = this.#lost;
    const count = `${seeds} seed${seeds === 1 ? '' : 's'}, from seed ${first} on`;
    return `--results ${this.#file} ${why}. The file lacks ${count}: run them again.`;
  }

  /** Writes the current block if it is not empty. */
  flush(): void {
    if (this.#first === -1) return;

    const now = performance.now();
    this.#tally.warn(this.#warnings);
    const line: SeedsLine = {
      corpus: CORPUS_FORMAT,
      type: 'seeds',
      id: this.#campaign.id,
      first: this.#first,
      last: this.#last,
      wallSeconds: Math.round(now - this.#began) / 1000,
      tally: maskedValue(this.#tally.record()),
    };
    this.#append(line);

    this.#began = now;
    this.#first = -1;
    this.#tally = new CampaignTally();
  }

  #append(line: SeedsLine): void {
    try {
      const torn = this.#lost === null ? '' : endOfTornLine(this.#file);
      appendFileSync(this.#file, `${torn}${JSON.stringify(line)}\n`);
    } catch (error) {
      const { first = line.first, seeds = 0 } = this.#lost ?? {};
      const more = line.last - line.first + 1;
      this.#lost = { first, seeds: seeds + more, why: writeProblem(error) };
    }
  }
}

/**
 * Returns a newline if the file ends in an incomplete line, as after a crash or on a full disk.
 */
function endOfTornLine(file: string): string {
  // A device cannot be read back.
  if (!existsSync(file) || !statSync(file).isFile()) return '';
  const text = readFileSync(file);
  return text.length === 0 || text.at(-1) === 0x0a ? '' : '\n';
}
