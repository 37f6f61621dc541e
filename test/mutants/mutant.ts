/**
 * A small patch of a source file. Planted bugs are patches, so that shipped code needs no switches.
 *
 * `find` must occur exactly once in the file: a patch that no longer applies is then an error and
 * not a survivor. In a mutant, `replace` must also be unique, so that the patch can be reversed,
 * and the result must compile. To remove a line, put it under a condition that never holds.
 */
export interface Patch {
  /** The patched file, relative to the repository root. */
  readonly file: string;
  readonly find: string;
  readonly replace: string;
  /** Position of `find` in the file, for generated patches. */
  readonly at?: number;
}

export interface Planted extends Patch {
  readonly id: string;
  readonly title: string;
  /**
   * Further patches, for example of a caller, or of an assertion that would stop the bug early.
   */
  readonly also?: readonly Patch[];
}

/** A bug in the code that the simulator tests. */
export interface Mutant extends Planted {
  /** The rule that must kill it. */
  readonly expectedRule: string;
  /** Shipped scenarios that provoke it. It is hunted in these as well as in the swarm. */
  readonly scenarios: readonly string[];
  /** Seeds of the swarm within which it must die; default SEEDS. */
  readonly budget?: number;
  /** Where this bug was once real, or is described. */
  readonly source: string;
}

/** A bug in code that uses real sockets or files. The named test must fail with it. */
export interface ProgramMutant extends Planted {
  readonly test: { readonly file: string; readonly name: string };
  /**
   * The rule of `seedraft fuzz members` that also finds it, if that simulation can.
   */
  readonly rule?: string;
}

/** Seeds of the swarm within which a mutant must die. */
export const SEEDS = 200;

export const patchesOf = (mutant: Planted): readonly Patch[] => [mutant, ...(mutant.also ?? [])];

/** Returns the patches that undo a planted bug, the last one first. */
export function reversed<P extends Planted>(mutant: P): P {
  const [first, ...also] = patchesOf(mutant)
    .map(({ file, find, replace }) => ({ file, find: replace, replace: find }))
    .reverse();
  return { ...mutant, ...first, also };
}

/**
 * Applies the mutant's patches for `file` to its text. Throws when a patch does not apply
 * exactly once.
 */
export function applyMutant(mutant: Planted, file: string, text: string): string {
  return patchesOf(mutant)
    .filter((patch) => patch.file === file)
    .reduce((patched, patch) => applyPatch(mutant.id, patch, patched), text);
}

function applyPatch(id: string, { file, find, replace, at }: Patch, text: string): string {
  if (at !== undefined && text.startsWith(find, at)) {
    return text.slice(0, at) + replace + text.slice(at + find.length);
  }
  const first = text.indexOf(find);
  if (first < 0)
    throw new Error(`${id}: its patch no longer applies: not found in ${file}:\n${find}`);
  if (text.indexOf(find, first + 1) >= 0) {
    throw new Error(`${id}: its patch is ambiguous: found more than once in ${file}:\n${find}`);
  }
  return text.slice(0, first) + replace + text.slice(first + find.length);
}
