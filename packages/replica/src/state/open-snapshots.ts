/**
 * The snapshots of a class that are being read. They may hold a transaction or a file, so they are
 * ended before a streamed restore begins, and before the class is closed.
 */
export class OpenSnapshots {
  readonly #open = new Set<Iterator<unknown>>();

  track(chunks: Iterator<unknown>): Iterator<unknown> {
    this.#open.add(chunks);
    return {
      next: () => {
        if (!this.#open.has(chunks)) throw new Error('the state was replaced while it was read');
        const next = chunks.next();
        if (next.done) this.#open.delete(chunks);
        return next;
      },
      return: () => {
        this.#end(chunks);
        return { done: true, value: undefined };
      },
    };
  }

  endAll(): void {
    for (const chunks of this.#open) this.#end(chunks);
  }

  #end(chunks: Iterator<unknown>): void {
    if (this.#open.delete(chunks)) chunks.return?.();
  }
}
