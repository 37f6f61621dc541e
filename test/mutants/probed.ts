/** What the probes of `generated/probes.ts` call, inside the hunting process. */
export const probes = {
  /** Ids of the mistakes that would have changed something. */
  met: new Set<string>(),

  reach(id: string): void {
    this.met.add(id);
  },

  compare<T>(id: string, right: T, wrong: () => unknown): T {
    if (this.met.has(id)) return right;
    try {
      if (!Object.is(right, wrong())) this.met.add(id);
    } catch {
      this.met.add(id);
    }
    return right;
  },
};
