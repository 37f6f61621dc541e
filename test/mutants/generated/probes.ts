/**
 * Probes find the seeds in which a mutation would change anything. Runs are deterministic, so all
 * other seeds equal the correct code's runs and are skipped. A wrong probe can hide a detection,
 * but never invent one.
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { HuntProcess, seedRange, targetOf } from '../hunt-process.ts';
import type { Patch, Planted } from '../mutant.ts';
import { ROOT } from '../root.ts';
import type { Mutation } from './mutations.ts';

export interface Occasions {
  /**
   * By id: the seeds that reach the mutation and, as far as a probe can tell, get another value
   * from it.
   */
  readonly seeds: ReadonlyMap<string, readonly string[]>;
  /** By seed: the CPU time of its run; only those that ran. */
  readonly seconds: Readonly<Record<string, number>>;
}

interface Probe {
  readonly mutation: Mutation;
  readonly before: string;
  readonly after: string;
}

const QUESTION = /\b(?:is|has|can)(?:[A-Z]\w*)?\(|\.(?:includes|at|min|max|termAt|entryAt)\(/g;
const EFFECT = /[\w\]>.]\(|[^=!<>]=[^=]|\+\+|--|<<=|>>=|\b(?:await|yield|new|delete)\b/;

/** Whether the expression can be computed twice, or not at all, without an effect. */
const isPure = (code: string): boolean => !EFFECT.test(code.replace(QUESTION, ' ('));

/** Returns the probe for a mutation, or null if none fits there; then all seeds are run. */
function probeFor(mutation: Mutation): Probe | null {
  const { id, kind, find, replace } = mutation;
  if (kind === 'block') return { mutation, before: `{ probes.reach('${id}');`, after: '}' };
  if (kind === 'other') return null;
  if (!isPure(find) || !isPure(replace)) {
    return { mutation, before: `(probes.reach('${id}'), `, after: ')' };
  }
  return { mutation, before: `probes.compare('${id}', `, after: `, () => ${replace})` };
}

const hasProbe = (mutation: Mutation): boolean => probeFor(mutation) !== null;

/** A patch for each file with probes. `prelude` is code that defines `probes`. */
function probePatches(mutations: readonly Mutation[], prelude: string): Patch[] {
  const probes = mutations.flatMap((mutation) => probeFor(mutation) ?? []);
  return [...new Set(probes.map(({ mutation }) => mutation.file))].map((file) =>
    patchOf(
      file,
      probes.filter(({ mutation }) => mutation.file === file),
      prelude,
    ),
  );
}

/** The whole file with its probes, of which one may lie inside another. */
function patchOf(file: string, probes: readonly Probe[], prelude: string): Patch {
  const text = readFileSync(path.join(ROOT, file), 'utf8');
  const before = new Map<number, string>();
  const after = new Map<number, string>();
  const outerFirst = probes.toSorted((one, other) => sizeOf(other) - sizeOf(one));
  for (const probe of outerFirst) {
    const start = probe.mutation.at;
    const end = start + sizeOf(probe);
    before.set(start, (before.get(start) ?? '') + probe.before);
    after.set(end, probe.after + (after.get(end) ?? ''));
  }
  const parts = text
    .split('')
    .map((sign, at) => (after.get(at) ?? '') + (before.get(at) ?? '') + sign);
  return { file, find: text, replace: prelude + parts.join(''), at: 0 };
}

const sizeOf = ({ mutation }: Probe): number => mutation.find.length;

export interface Search {
  /** Lists of seeds of the swarm. */
  readonly lists: readonly (readonly string[])[];
  /** CPU time of each list, in a process that is warm; absent: no limit. */
  readonly secondsEach?: number;
  readonly folder: string;
}

const WARM_UP = targetOf('swarm', seedRange(1_000_001, 40));

/** Runs the seeds once, with a probe for each generated mutation. */
export async function occasionsOf(
  mutations: readonly (Mutation | Planted)[],
  { lists, secondsEach, folder }: Search,
): Promise<Occasions> {
  if (mutations.length === 0) return { seeds: new Map(), seconds: {} };
  const probed = mutations.filter((one): one is Mutation => 'kind' in one && hasProbe(one));
  const source = JSON.stringify(path.join(ROOT, 'test/mutants/probed.ts'));
  const [first, ...also] = probePatches(probed, `import { probes } from ${source};`);
  const planted = first === undefined ? [] : [{ id: 'probes', title: 'probes', ...first, also }];
  const ground = await HuntProcess.plant(planted, folder);
  try {
    if (secondsEach !== undefined) await ground.probe({ targets: [WARM_UP] });
    const targets = lists.map((seeds) => targetOf('swarm', seeds));
    const { met, seconds } = await ground.probe({ targets, ...(secondsEach && { secondsEach }) });
    const all = lists.flat().filter((seed) => seed in seconds);
    const seeds = new Map(mutations.map(({ id }): [string, readonly string[]] => [id, all]));
    for (const { id } of probed) seeds.set(id, met[id] ?? []);
    return { seeds, seconds };
  } finally {
    await ground.stop();
  }
}
