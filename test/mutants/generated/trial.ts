/** Tests one mutation: runs swarm seeds one after another until a rule is broken. */
import { HuntProcess, targetOf } from '../hunt-process.ts';
import type { Planted } from '../mutant.ts';
import type { Mutation, PackageName } from './mutations.ts';

/** Ten times what the longest seeds take on a quiet machine: then the run never ends. */
const LONGEST_MS = 40_000;

export const NEVER_ENDS = 'never ends';
const ENDS_THE_PROCESS = 'ends the process';

export const ALIVE = { rule: null, seed: 0 };

/** The compiler rejects the mutation, so it could never be committed. */
export const NOT_COMPILED = 'not compiled';

export interface Fate {
  readonly id: string;
  readonly room: PackageName;
  readonly file: string;
  readonly line: number;
  readonly title: string;
  /**
   * What killed the mutation: a rule's name, `never ends`, `ends the process`, `ERROR`
   * or `not compiled`. Null if it survived.
   */
  readonly rule: string | null;
  /** The number of seeds that reach the mutation. */
  readonly occasions: number;
  /** The position of the seed that found it, or 0 if no seed did. */
  readonly seed: number;
  readonly seconds: number;
}

type End = Pick<Fate, 'rule' | 'seed'>;

export function fateOf(mutation: Mutation, end: End, occasions = 0, seconds = 0): Fate {
  const { id, room: packageName, file, line, title } = mutation;
  return { id, room: packageName, file, line, title, ...end, occasions, seconds };
}

/**
 * Tests a mutation. `seeds` are all seeds in order; `met` are those that reach it.
 */
export async function tryMutation(
  mutation: Mutation,
  { seeds, met }: Readonly<Record<'seeds' | 'met', readonly string[]>>,
  folder: string,
): Promise<Fate> {
  const began = performance.now();
  const hunter = new Hunter(mutation, folder);
  const find = await hunter.firstFind(met);
  await hunter.leave();
  const end = find === null ? ALIVE : { rule: find.rule, seed: seeds.indexOf(find.seed) + 1 };
  return fateOf(mutation, end, met.length, Math.round((performance.now() - began) / 100) / 10);
}

/** Runs seeds with one mutation, in a process that is started on demand. */
export class Hunter {
  readonly mutation: Planted;
  readonly #folder: string;
  #ground: HuntProcess | null = null;

  constructor(mutation: Planted, folder: string) {
    this.mutation = mutation;
    this.#folder = folder;
  }

  async firstFind(seeds: readonly string[]): Promise<{ rule: string; seed: string } | null> {
    for (const seed of seeds) {
      this.#ground ??= await HuntProcess.plant([this.mutation], this.#folder);
      const rule = await ruleOf(this.#ground, seed);
      if (rule === NEVER_ENDS || rule === ENDS_THE_PROCESS) await this.leave();
      if (rule !== null) return { rule, seed };
    }
    return null;
  }

  async leave(): Promise<void> {
    await this.#ground?.stop();
    this.#ground = null;
  }
}

async function ruleOf(ground: HuntProcess, seed: string): Promise<string | null> {
  try {
    const targets = [targetOf('swarm', [seed])];
    const result = await within(LONGEST_MS, ground.hunt({ rules: 'any', targets }));
    return result === null ? NEVER_ENDS : (result.found?.rule ?? null);
  } catch {
    return ENDS_THE_PROCESS;
  }
}

/** Runs one seed. Returns null on a timeout. */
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
