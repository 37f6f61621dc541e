/** What the watches of clients have heard (S23): after its first event a watch gets the changes in the order of the log, and misses none. */
import type { Ask } from 'seedraft/client/engine';
import type { Index } from 'seedraft/core';
import type { KvChange } from 'seedraft/kv';
import { type ClientOperation, Violation } from '../plan/observer.ts';

interface Watch {
  readonly client: number;
  /** The indexes of its first and its last event; -1: there was none. */
  first: Index;
  last: Index;
  readonly heard: Set<string>;
}

export class Watches {
  readonly #query: unknown;
  readonly #all: Watch[] = [];

  /** `query`: watches all keys that clients put. */
  constructor(query: unknown) {
    this.#query = query;
  }

  begin(client: number): Ask {
    const watch: Watch = { client, first: -1, last: -1, heard: new Set() };
    this.#all.push(watch);
    const onEvent = (index: Index, value: unknown): void =>
      hear(watch, index, value as KvChange | null);
    return { type: 'watch', query: this.#query, onEvent };
  }

  /** The events of an entry are several frames, so those of the last one may be incomplete. */
  judge(operations: readonly ClientOperation[]): void {
    const puts = operations.filter(({ f, outcome }) => f === 'put' && outcome === 'ok');
    for (const { client, first, last, heard } of this.#all) {
      for (const { id, index, input } of puts) {
        if (index <= first || index >= last || heard.has(nameOf(index, input as KvChange)))
          continue;
        throw broken(client, `misses operation ${id} at index ${index}, and goes on to ${last}`);
      }
    }
  }
}

function hear(watch: Watch, index: Index, change: KvChange | null): void {
  const isInOrder =
    change === null
      ? watch.first < 0
      : watch.first >= 0 && index > watch.first && index >= watch.last;
  if (!isInOrder) throw broken(watch.client, `hears of index ${index} after index ${watch.last}`);
  watch.last = index;
  if (change === null) watch.first = index;
  else watch.heard.add(nameOf(index, change));
}

const nameOf = (index: Index, { key }: Pick<KvChange, 'key'>): string => `${index} ${key}`;

function broken(client: number, what: string): Violation {
  return new Violation('S23', `a watch of client ${client} ${what}`);
}
