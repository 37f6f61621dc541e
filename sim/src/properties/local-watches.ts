/**
 * Watches inside one member's process, for S28. They begin and end in random order, and most select
 * keys that have just changed, so that they share prefixes, lengths of prefixes and namespaces.
 */

import type { Index } from '../../../packages/core/src/index.ts';
import type { KvChange, KvWatch } from '../../../packages/kv/src/index.ts';
import type { Replica } from '../../../packages/replica/src/index.ts';
import type { Stream } from '../time/random.ts';
import { msg, ref, type Text } from '../violations/text.ts';
import { anyWatch, type Change, describeMismatch } from './watch-oracle.ts';

interface LocalWatch {
  readonly query: KvWatch;
  readonly index: Index;
  /** The events of the current entry. */
  readonly events: KvChange[];
  cancel(): void;
}

const MAX_WATCHES = 6;
/** Shares in ppm: of turns in which all watches end, and of watches that end in their callback. */
const ALL_END = 20_000;
const ENDS_AT_CHANGE = 150_000;

export class LocalWatches {
  readonly #replica: Replica;
  readonly #stream: Stream;
  readonly #open: LocalWatch[] = [];
  /**
   * True if a watch was notified after its end. Callbacks must not throw, so `check` reports it.
   */
  #wasNotifiedLate = false;

  constructor(replica: Replica, stream: Stream) {
    this.#replica = replica;
    this.#stream = stream;
  }

  /** Ends or begins some watches. `recent` is the latest change of the store. */
  turn(recent: Change | undefined, isAmidEntries: boolean): void {
    const stream = this.#stream;
    const open = this.#open;
    if (stream.chance(ALL_END)) while (open.length > 0) this.#endAny();
    for (let turns = isAmidEntries ? MAX_WATCHES : 1; turns > 0; turns -= 1) {
      if (stream.below(MAX_WATCHES) < open.length) this.#endAny();
      if (open.length === MAX_WATCHES || stream.chance(250_000)) continue;
      const twin = stream.chance(250_000) ? open[stream.below(MAX_WATCHES)] : undefined;
      this.#begin(
        anyWatch(stream, twin ? { namespace: twin.query[1], key: twin.query[2] } : recent),
      );
    }
  }

  /** Compares the events of an entry with its changes. Returns null if they match. */
  check(index: Index, changes: readonly Change[] | undefined): Text | null {
    if (this.#wasNotifiedLate) return msg`receives a change after the watch has ended`;
    for (const { query, index: first, events } of this.#open) {
      const mismatch = describeMismatch(query, events, index > first ? changes : []);
      while (events.length > 0) events.pop();
      if (mismatch === null) continue;
      return msg`begins after index ${ref.index(first)}, and at index ${ref.index(index)} ${mismatch}`;
    }
    return null;
  }

  #begin(query: KvWatch): void {
    const endsAtChange = this.#stream.chance(ENDS_AT_CHANGE);
    const { index, cancel } = this.#replica.watches.begin(query, {
      onChange: (_, change) => {
        if (!this.#open.includes(watch)) this.#wasNotifiedLate = true;
        else if (endsAtChange) this.#end(watch);
        else watch.events.push(change as KvChange);
      },
      onLost: () => this.#end(watch),
    })!;
    const watch: LocalWatch = { query, index, events: [], cancel };
    this.#open.push(watch);
  }

  #endAny(): void {
    this.#end(this.#open[this.#stream.below(this.#open.length)]!);
  }

  /** Cancels twice, which must not affect any other watch. */
  #end(watch: LocalWatch): void {
    const position = this.#open.indexOf(watch);
    if (position >= 0) this.#open.splice(position, 1);
    watch.cancel();
    watch.cancel();
  }
}
