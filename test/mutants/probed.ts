/** The functions that the probes of `generated/probes.ts` call inside the hunt process. */
export const probes = {
  /** Ids of the mutants that would have changed something. */
  met: new Set<string>(),

  reach(id: string): void {
    this.met.add(id);
  },

  compare<T>(id: string, original: T, mutated: () => unknown): T {
    if (this.met.has(id)) return original;
    try {
      if (!Object.is(original, mutated())) this.met.add(id);
    } catch {
      this.met.add(id);
    }
    return original;
  },
};
