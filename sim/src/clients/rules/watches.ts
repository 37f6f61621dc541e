/**
 * Checks the watches of clients (S23.watch). After its first event a watch receives every change
 * that it selects, once and in log order, so a mirror built from them equals the store. Only a
 * malformed watch is refused as malformed.
 */

import type { Ask, Outcome } from 'seedraft/client/engine';
import type { Index } from 'seedraft/core';
import { type KvChange, type KvWatch, MAX_KEY_LENGTH } from 'seedraft/kv';
import { anyWatch, type ChangesByIndex, describeMismatch } from '../../properties/watch-oracle.ts';
import type { Stream } from '../../time/random.ts';
import type { Text } from '../../violations/text.ts';
import { msg, ref } from '../../violations/text.ts';
import type { Violation } from '../../violations/violation.ts';
import { violated } from '../../violations/violation.ts';

interface Watch {
  readonly client: number;
  readonly query: KvWatch;
  /** The indexes of its first and last event, or -1 before the first. */
  first: Index;
  last: Index;
  readonly events: Map<Index, KvChange[]>;
}

/** Share (ppm) of the watches that are malformed. */
const MALFORMED_SHARE = 50_000;
const MALFORMED: readonly unknown[] = [
  null,
  ['watch', 'default'],
  ['watch', 1, ''],
  ['watch', 'default', null],
  ['watch', 'default', 'k'.repeat(MAX_KEY_LENGTH + 1)],
  ['watch', 'default', '', null],
  ['watch', 'default', '', { previous: 1 }],
  ['watch', 'default', '', { conflicts: 'yes' }],
  ['watch', 'default', '', { from: 1 }],
  ['watch', 'default', '', {}, {}],
  ['get', 'default', ''],
];

interface Begun {
  readonly ask: Ask;
  onSettled(outcome: Outcome): void;
}

export class Watches {
  readonly #all: Watch[] = [];

  begin(client: number, stream: Stream): Begun {
    if (stream.chance(MALFORMED_SHARE)) return malformed(client, stream);

    const query = anyWatch(stream.uint32());
    const watch: Watch = { client, query, first: -1, last: -1, events: new Map() };
    this.#all.push(watch);

    const onEvent = (index: Index, value: unknown): void =>
      receive(watch, index, value as KvChange | null);
    const onSettled = (outcome: Outcome): void => {
      if (outcome.ok || outcome.code !== 'BAD_REQUEST') return;
      throw violation(client, msg`is refused as malformed: ${JSON.stringify(query)}`);
    };
    return { ask: { type: 'watch', query, onEvent }, onSettled };
  }

  /**
   * Checks every watch. The events of an entry are several frames, so the last entry may be
   * incomplete.
   */
  check(changes: ChangesByIndex): void {
    for (const { client, query, first, last, events } of this.#all) {
      for (let index = first + 1; index < last; index += 1) {
        const mismatch = describeMismatch(query, events.get(index) ?? [], changes[index]);
        if (mismatch === null) continue;
        throw violation(
          client,
          msg`begins after index ${ref.index(first)}, and at index ${ref.index(index)} ${mismatch}`,
        );
      }
    }
  }
}

function malformed(client: number, stream: Stream): Begun {
  const query = MALFORMED[stream.below(MALFORMED.length)];
  const onEvent = (): never => {
    throw violation(client, msg`is malformed, and begins: ${JSON.stringify(query)}`);
  };
  return { ask: { type: 'watch', query, onEvent }, onSettled: () => {} };
}

function receive(watch: Watch, index: Index, change: KvChange | null): void {
  const isInOrder =
    change === null
      ? watch.first < 0
      : watch.first >= 0 && index > watch.first && index >= watch.last;
  if (!isInOrder)
    throw violation(
      watch.client,
      msg`receives index ${ref.index(index)} after index ${ref.index(watch.last)}`,
    );

  watch.last = index;
  if (change === null) watch.first = index;
  else watch.events.set(index, [...(watch.events.get(index) ?? []), change]);
}

function violation(client: number, what: Text): Violation {
  return violated('S23.watch', msg`a watch of client ${client} ${what}`);
}
