/**
 * Keeps the records of one shard, and appends them to the file of `--results`, if there is one. A
 * line that cannot be written is lost, but the campaign continues, and the next write may succeed.
 */

import { appendFileSync, existsSync, readFileSync, statSync } from 'node:fs';
import { maskedValue, UsageError, writeProblem } from '../../../support/src/index.ts';
import type { CampaignResult } from '../campaign/campaign.ts';
import { type SeedRange, type Shard, seedsOfShard } from '../campaign/seeds.ts';
import { CampaignTally } from '../campaign/tally.ts';
import type { UnitResult } from '../campaign/unit.ts';
import type { CampaignLine, CorpusLine, EndLine, SeedsLine, ShardLine } from './line.ts';

/**
 * A block ends before each multiple of this. So two processes that run the same seeds write the
 * same blocks, and duplicates are counted once.
 */
export const BLOCK = 64;

interface Block {
  readonly first: number;
  last: number;
  readonly tally: CampaignTally;
}

export class CorpusRecorder {
  readonly #head: readonly [CampaignLine, ShardLine];
  readonly #key: Pick<CampaignLine, 'corpus' | 'id'>;
  readonly #seeds: SeedRange;
  readonly #file: string | undefined;
  readonly #filesRead: ReadonlyMap<string, string>;
  #filesWritten = 0;
  /** The seeds that are not in the file yet. */
  #block: Block | null = null;
  #blockBegan = performance.now();
  /** All seeds, in at most two blocks, so that memory does not grow with their number. */
  readonly #sums: Block[] = [];
  /** A message about the records that are missing from the file, or null if none are. */
  problem: string | null = null;

  /**
   * `filesRead` grows while programs run. Throws UsageError if the file cannot be written.
   */
  constructor(
    campaign: CampaignLine,
    asked: Shard & Pick<ShardLine, 'isOpenEnded' | 'timeLimit' | 'minSeeds' | 'failOnUntested'>,
    file?: string,
    filesRead: ReadonlyMap<string, string> = new Map(),
  ) {
    this.#key = { corpus: campaign.corpus, id: campaign.id };
    this.#head = [campaign, { ...this.#key, type: 'shard', ...asked }];
    this.#seeds = seedsOfShard(asked);
    this.#file = file;
    this.#filesRead = filesRead;
    const problem = file === undefined ? null : append(file, this.#head, true);
    if (problem !== null) throw new UsageError(problem);
  }

  take(seed: number, results: readonly UnitResult[]): void {
    const afterDeciding = this.#seeds.first + (this.#head[1].minSeeds ?? 0);
    if (this.#sums.length === 0 || seed === afterDeciding) this.#sums.push(blockAt(seed));
    if (this.#file !== undefined) this.#block ??= blockAt(seed);
    for (const block of [this.#sums.at(-1)!, ...(this.#block ? [this.#block] : [])]) {
      block.last = seed;
      for (const result of results) block.tally.take(result);
    }
    this.#writeFiles();
    if ((seed + 1) % BLOCK === 0 || seed + 1 === afterDeciding) this.flush();
  }

  /** Writes the seeds and the files that are not in the file yet. */
  flush(): void {
    this.#writeFiles();
    const [block, now] = [this.#block, performance.now()];
    if (block) this.#write(this.#lineOf(block, Math.round(now - this.#blockBegan) / 1000));
    [this.#block, this.#blockBegan] = [null, now];
  }

  #writeFiles(): void {
    if (this.#file === undefined || this.#filesRead.size === this.#filesWritten) return;
    const hashes = Object.fromEntries(this.#filesRead.entries().drop(this.#filesWritten));
    if (this.#write({ ...this.#key, type: 'files', hashes }))
      this.#filesWritten = this.#filesRead.size;
  }

  /** Returns all records of the shard. `saved` are its failures after they have run again. */
  end(result: CampaignResult, saved: readonly UnitResult[]): CorpusLine[] {
    const { tally, beyond, seeds, knownAlone = [], uncountedReasons = [], withoutFaults } = result;
    const seen = new Set([...tally.failures, ...beyond]);
    const { timeLimit } = this.#head[1];
    const end: EndLine = {
      ...this.#key,
      type: 'end',
      ...this.#seeds,
      next: seeds.last + 1,
      ...(timeLimit !== undefined && { timeLimit }),
      reason: this.#reasonOf(result),
      failures: [...beyond, ...saved.filter((one) => !seen.has(one))],
      knownAlone,
      uncountedReasons,
      ...(withoutFaults && { withoutFaults }),
    };
    this.flush();
    this.#write(end);
    return [...this.#head, ...this.#sums.map((sum) => this.#lineOf(sum, 0)), end];
  }

  #reasonOf({ interrupted, seeds, tally, beyond, isFutile }: CampaignResult): EndLine['reason'] {
    if (interrupted) return 'interruption';
    if (seeds.last === this.#seeds.last) return 'seeds';
    if (tally.failures.length + beyond.length > 0) return 'failure';
    return isFutile ? 'futility' : 'time';
  }

  #lineOf({ first, last, tally }: Block, wallSeconds: number): SeedsLine {
    return { ...this.#key, type: 'seeds', first, last, wallSeconds, tally: tally.record() };
  }

  #write(line: CorpusLine): boolean {
    if (this.#file === undefined) return false;
    const problem = append(this.#file, [storable(line)], this.problem !== null);
    if (problem !== null) this.problem = `${problem} It lacks results: run this command again.`;
    return problem === null;
  }
}

const blockAt = (seed: number): Block => ({ first: seed, last: seed, tally: new CampaignTally() });

/** Leaves out secrets, and the events at which two runs diverge. */
function storable(line: CorpusLine): CorpusLine {
  const brief = <T extends Pick<EndLine, 'failures'>>(part: T): T => ({
    ...part,
    failures: part.failures.map((one) => ({ ...one, divergence: null })),
  });
  if (line.type === 'seeds') return { ...line, tally: maskedValue(brief(line.tally)) };
  return line.type === 'end' ? maskedValue(brief(line)) : line;
}

/** Returns an error message, or null. A crash or a full disk may have left a line unfinished. */
function append(file: string, lines: readonly CorpusLine[], mayBeTorn: boolean): string | null {
  try {
    // A device cannot be read back.
    const isReadable = mayBeTorn && existsSync(file) && statSync(file).isFile();
    const isTorn = isReadable && (readFileSync(file).at(-1) ?? 0x0a) !== 0x0a;
    appendFileSync(file, `${isTorn ? '\n' : ''}${linesText(lines)}`);
    return null;
  } catch (error) {
    return `--results ${file} ${writeProblem(error)}.`;
  }
}

export const linesText = (lines: readonly CorpusLine[]): string =>
  lines.map((line) => `${JSON.stringify(line)}\n`).join('');
