/**
 * Finds a valid input for each branch of a schema: each optional key, each option of a union, and
 * the items of a list, record, set or map. Invalid inputs are drawn again, so a branch with a strict
 * refinement would silently never be sent.
 */

/** Identifies a branch. The generator of a schema creates one object for each. */
export type Branch = object;

/** The attempts for one branch, and for all branches of a schema. */
const BRANCH_ATTEMPTS = 300;
const SCHEMA_ATTEMPTS = 6000;
/** A branch that was refused so often before its first valid input is rare. */
const RARE_AFTER = 8;

export type Attempt =
  { readonly ok: true; readonly input: unknown } | { readonly ok: false; readonly message: string };

export interface UnreachedBranch {
  /** Such as `.payment (option 2).iban`. */
  readonly path: string;
  /** Why the schema has refused the last attempt. */
  readonly refusal: string;
}

interface Found {
  readonly path: string;
  /** The branch, and those that contain it. */
  readonly chain: readonly Branch[];
  refusals: number;
  isReached: boolean;
}

export class BranchSearch {
  /** A valid input for each branch that random inputs seldom reach. */
  readonly rareInputs: unknown[] = [];
  readonly #found = new Map<Branch, Found>();
  /** The branches that the current attempt must take. */
  #wanted: readonly Branch[] = [];
  /** Whether the attempt leaves out all other optional keys and items, which could make it invalid. */
  #isMinimal = false;
  #taken = new Set<Found>();
  #path = '';
  #chain: readonly Branch[] = [];

  /** Decides whether the key `name` is present. `isDrawn` is the random choice. */
  hasKey(branch: Branch, name: string, isDrawn: boolean): boolean {
    this.#note(branch, `.${name}`);
    const isWanted = this.#wanted.includes(branch) && !this.#chain.includes(branch);
    return isWanted || (isDrawn && !this.#isMinimal);
  }

  /** Decides how many items a list has beyond its least length. `drawn` is the random choice. */
  furtherItems(branch: Branch, drawn: number): number {
    this.#note(branch, ITEM_LABEL);
    const isWanted = this.#wanted.includes(branch) && !this.#chain.includes(branch);
    // A refinement of the whole list may need several items.
    if (!this.#isMinimal) return isWanted ? Math.max(1, drawn) : drawn;
    return isWanted ? 1 : 0;
  }

  /** Picks an option of a union. `drawn` is the random choice. */
  option(branches: readonly Branch[], drawn: number): number {
    for (const [at, branch] of branches.entries()) this.#note(branch, optionLabel(at));
    // In a recursive schema, a branch is forced only once on each path.
    const wanted = branches.findIndex(
      (one) => this.#wanted.includes(one) && !this.#chain.includes(one),
    );
    return wanted < 0 ? drawn : wanted;
  }

  /** Generates a part of the input. `branch` is undefined for a required key. */
  within<T>(label: string, branch: Branch | undefined, generate: () => T): T {
    const [path, chain] = [this.#path, this.#chain];
    const found = branch && this.#found.get(branch);
    if (found !== undefined) {
      this.#taken.add(found);
      this.#chain = [...chain, branch!];
    }
    this.#path += label;
    try {
      return generate();
    } finally {
      [this.#path, this.#chain] = [path, chain];
    }
  }

  /** Makes one attempt, and notes the branches that it has taken. */
  observe(attempt: () => Attempt): Attempt {
    this.#taken = new Set();
    const result = attempt();
    const taken = [...this.#taken].filter(({ isReached }) => !isReached);
    if (result.ok && taken.some(({ refusals }) => refusals >= RARE_AFTER))
      this.rareInputs.push(result.input);
    for (const found of taken) {
      if (result.ok) found.isReached = true;
      else found.refusals += 1;
    }
    return result;
  }

  /** Aims at each branch that has no valid input yet, and returns those for which it finds none. */
  tryEach(attempt: () => Attempt): UnreachedBranch[] {
    const unreached: UnreachedBranch[] = [];
    let budget = SCHEMA_ATTEMPTS;
    // This loop also visits the branches that its own attempts find.
    for (const found of this.#found.values()) {
      const isInReach = found.chain
        .slice(0, -1)
        .every((outer) => this.#found.get(outer)!.isReached);
      if (!isInReach || budget < BRANCH_ATTEMPTS) continue;
      this.#wanted = found.chain;
      let refusal: string | null = null;
      for (let done = 0; done < BRANCH_ATTEMPTS && !found.isReached; done += 1) {
        this.#isMinimal = done % 3 !== 2;
        budget -= 1;
        const result = this.observe(attempt);
        if (!result.ok && this.#taken.has(found) && this.#isMinimal) refusal = result.message;
      }
      if (!found.isReached && refusal !== null) unreached.push({ path: found.path, refusal });
    }
    return unreached;
  }

  #note(branch: Branch, label: string): void {
    if (this.#found.has(branch)) return;
    const chain = [...this.#chain, branch];
    this.#found.set(branch, { path: this.#path + label, chain, refusals: 0, isReached: false });
  }
}

export const ITEM_LABEL = '[]';
export const optionLabel = (at: number): string => ` (option ${at + 1})`;
