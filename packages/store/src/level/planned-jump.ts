/**
 * The jump that the log of a new cluster makes before it takes commands (replica/index-jump.ts). It
 * is the name of an empty file in the generation, `JUMP-from-to`, which older versions ignore.
 */
import { readdirSync } from 'node:fs';
import path from 'node:path';
import type { Index } from '../../../core/src/index.ts';
import { MIN_JUMP, type PlannedJump } from '../../../replica/src/index.ts';
import type { DurableFiles } from './files.ts';
import { type Refused, refused } from './refusal.ts';

const NAME = /^JUMP-(\d+)-(\d+)$/;
/** Leaves 10^15 entries until indexes are no longer safe integers. */
const MAX_TARGET = 8e15;

/**
 * Chooses the target of the jump. No cluster writes an entry per microsecond, so the clock in
 * microseconds is ahead of every index ever used, also by an earlier restore of the same backup. If
 * `from` is ahead of the clock, the time since `writtenAt` (ms since 1970) serves the same purpose.
 */
export function planJump(
  from: Index,
  jump = MIN_JUMP,
  writtenAt = Infinity,
): PlannedJump | Refused {
  const now = Date.now();
  const start = Math.max(1000 * now, from + 1000 * Math.max(0, now - writtenAt));
  const maxJump = MAX_TARGET - start;
  if (Number.isInteger(jump) && jump >= MIN_JUMP && jump <= maxJump)
    return { from, to: start + jump };
  return refused(
    'INVALID_JUMP',
    maxJump < MIN_JUMP
      ? `revisions cannot jump beyond ${start}, since they must stay below 2^53. The jump begins at the current time in microseconds, so check the clock of this host`
      : `revisions cannot jump by ${jump}: give --jump a whole number from ${MIN_JUMP} to ${maxJump}`,
  );
}

export function writeJump(files: DurableFiles, generation: string, jump: PlannedJump): void {
  files.write(path.join(generation, `JUMP-${jump.from}-${jump.to}`), new Uint8Array(0));
}

export function readJump(generation: string): PlannedJump | undefined {
  for (const name of readdirSync(generation)) {
    const [, from, to] = NAME.exec(name)?.map(Number) ?? [];
    if (from === undefined || to === undefined) continue;
    if (to >= from + MIN_JUMP && to <= MAX_TARGET) return { from, to };
  }
  return undefined;
}
