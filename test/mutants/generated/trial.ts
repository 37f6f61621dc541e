/** The trial of one small mistake: seeds of the swarm, one after another, until any rule is broken. */
import { Ground, place } from '../ground.ts';
import type { Mistake, Room } from './mistakes.ts';

/** Ten times what the longest seeds take on a quiet machine: then the run never ends. */
const LONGEST_MS = 40_000;

export const ALIVE = { rule: null, seed: 0 };

/** The compiler refuses the mistake, so nobody could make it. */
export const NOT_COMPILED = 'not compiled';

export interface Fate {
  readonly id: string;
  readonly room: Room;
  readonly file: string;
  readonly line: number;
  readonly title: string;
  /** A rule's name; `never ends`, `ends the process` or `ERROR` if a run does so; `not compiled`; null: it lived. */
  readonly rule: string | null;
  /** Number of seeds in which the mistake changes anything, as far as its probe can tell. */
  readonly occasions: number;
  /** The seed that found it; 0: none. */
  readonly seed: number;
  readonly seconds: number;
}

type End = Pick<Fate, 'rule' | 'seed'>;

export function fateOf(mistake: Mistake, end: End, occasions = 0, seconds = 0): Fate {
  const { id, room, file, line, title } = mistake;
  return { id, room, file, line, title, ...end, occasions, seconds };
}

export async function tryMistake(
  mistake: Mistake,
  seeds: readonly string[],
  folder: string,
): Promise<Fate> {
  const began = performance.now();
  const end = seeds.length === 0 ? ALIVE : await hunted(mistake, seeds, folder);
  return fateOf(mistake, end, seeds.length, Math.round((performance.now() - began) / 100) / 10);
}

async function hunted(mistake: Mistake, seeds: readonly string[], folder: string): Promise<End> {
  const ground = await Ground.plant([mistake], folder);
  try {
    for (const seed of seeds) {
      const rule = await ruleOf(ground, seed);
      if (rule !== null) return { rule, seed: Number(seed) };
    }
    return ALIVE;
  } finally {
    await ground.leave();
  }
}

async function ruleOf(ground: Ground, seed: string): Promise<string | null> {
  try {
    const places = [place('swarm', [seed])];
    const result = await within(LONGEST_MS, ground.hunt({ rules: 'any', places }));
    return result === null ? 'never ends' : (result.found?.rule ?? null);
  } catch {
    return 'ends the process';
  }
}

/** Null: it took longer. */
async function within<T>(ms: number, what: Promise<T>): Promise<T | null> {
  let timer: NodeJS.Timeout | undefined;
  const tooLong = new Promise<null>((resolve) => {
    timer = setTimeout(() => resolve(null), ms);
  });
  try {
    return await Promise.race([what, tooLong]);
  } finally {
    clearTimeout(timer);
  }
}
