/**
 * The applied entries that a member has not seen in the archive, in ascending order. Those that a
 * received snapshot has replaced are missing between them.
 */
import { firstFrom } from '../../../basics/src/index.ts';
import { type Entry, entrySize, type Index } from '../../../core/src/index.ts';

export class PendingEntries {
  bytes = 0;
  readonly #entries: Entry[] = [];
  /** When each was applied, on the local clock. */
  readonly #appliedAt: number[] = [];
  readonly #times: number[] = [];
  /** Each mark holds for the entries up to its index. Indexes and offsets both ascend. */
  readonly #marks: { readonly index: Index; readonly offset: number }[] = [];

  get count(): number {
    return this.#entries.length;
  }

  /** Both are Infinity if there is no entry. */
  get firstIndex(): Index {
    return this.#entries[0]?.index ?? Infinity;
  }
  get firstAppliedAt(): number {
    return this.#appliedAt[0] ?? Infinity;
  }

  add(entry: Entry, at: number, time: number): void {
    this.#entries.push(entry);
    this.#appliedAt.push(at);
    this.#times.push(time);
    this.bytes += entrySize(entry);
  }

  get(index: Index): Entry | undefined {
    const entry = this.#entries[this.#positionOf(index)];
    return entry?.index === index ? entry : undefined;
  }

  /**
   * The cluster time at a pending entry. Its own timestamp is earlier if a restarted leader
   * appended it before it had applied its log.
   */
  timeAt(index: Index): number {
    return this.#times[this.#positionOf(index)]!;
  }

  #positionOf(index: Index): number {
    return firstFrom(this.count, (at) => this.#entries[at]!.index < index);
  }

  /** The first consecutive entries below `before`. There is at least one, whatever its size. */
  head(maxBytes: number, before: Index = Infinity): readonly Entry[] {
    const head: Entry[] = [];
    let bytes = 0;
    for (const entry of this.#entries) {
      bytes += entrySize(entry);
      const fits =
        entry.index === this.firstIndex + head.length && entry.index < before && bytes <= maxBytes;
      if (!fits && head.length > 0) break;
      head.push(entry);
    }
    return head;
  }

  dropThrough(index: Index): void {
    const count = this.#positionOf(index + 1);
    for (const entry of this.#entries.splice(0, count)) this.bytes -= entrySize(entry);
    this.#appliedAt.splice(0, count);
    this.#times.splice(0, count);
    this.#marks.splice(0, this.#markFor(index + 1));
  }

  /**
   * Notes by how much the wall clock is ahead of the cluster time at `index`. Cluster time never
   * runs faster than a clock, so every mark dates all earlier entries no earlier than they were
   * appended, and the smallest offset is the most exact one.
   */
  mark(index: Index, offset: number): void {
    while ((this.#marks.at(-1)?.offset ?? -Infinity) >= offset) this.#marks.pop();
    if (this.#marks.at(-1)?.index !== index) this.#marks.push({ index, offset });
  }

  /** The entry must be followed by a mark. */
  offsetAt(index: Index): number {
    return this.#marks[this.#markFor(index)]!.offset;
  }

  #markFor(index: Index): number {
    return firstFrom(this.#marks.length, (at) => this.#marks[at]!.index < index);
  }
}
