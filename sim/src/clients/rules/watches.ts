/**
 * Checks the watches of clients (S23.watch). After its first event a watch receives every change
 * that it selects, once and in log order, so a mirror built from them equals the store. Only a
 * malformed watch is refused as malformed. Both ends are checked: only a member knows up to which
 * index a watch should have received changes, and only a client what has arrived.
 */

import type { Ask, Outcome } from '../../../../packages/client/src/engine/index.ts';
import type { Index } from '../../../../packages/core/src/index.ts';
import { type KvChange, type KvWatch, MAX_KEY_LENGTH } from '../../../../packages/kv/src/index.ts';
import type { ClientReply } from '../../../../packages/replica/src/index.ts';
import { anyWatch, type ChangesByIndex, describeMismatch } from '../../properties/watch-oracle.ts';
import type { Stream } from '../../time/random.ts';
import type { Text } from '../../violations/text.ts';
import { msg, ref } from '../../violations/text.ts';
import type { Violation } from '../../violations/violation.ts';
import { violated } from '../../violations/violation.ts';

/** The request that began a watch. */
interface Submission {
  readonly client: number;
  readonly request: { readonly type: string; readonly query?: unknown };
}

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

/** A watch beyond the limit of its connection is refused with the code of a malformed one. */
const AT_LIMIT = /watches and live queries open, which is the limit/;

export class Watches {
  readonly #all: Watch[] = [];

  begin(client: number, stream: Stream): Begun {
    if (stream.chance(MALFORMED_SHARE)) return malformed(client, stream);

    const query = anyWatch(stream);
    const watch: Watch = { client, query, first: -1, last: -1, events: new Map() };
    this.#all.push(watch);

    const onEvent = (index: Index, value: unknown): void =>
      receive(watch, index, value as KvChange | null);
    const onSettled = (outcome: Outcome): void => {
      if (outcome.ok || outcome.code !== 'BAD_REQUEST' || AT_LIMIT.test(outcome.reason)) return;
      throw violation(
        client,
        msg`is refused as malformed, although it is valid: ${JSON.stringify(query)}`,
      );
    };
    return { ask: { type: 'watch', query, onEvent }, onSettled };
  }

  /**
   * Checks every watch. The events of an entry are several frames, so the last entry may be
   * incomplete.
   */
  check(changes: ChangesByIndex): void {
    for (const watch of this.#all) checkWatch(watch, watch.last - 1, changes);
  }
}

/** The watches that one member serves. Each is known by the request that began it. */
export class ServedWatches {
  /** Each watch, with the last entry that the member applied while it was open. */
  readonly #all = new Map<Watch, Index>();
  readonly #open = new Map<Submission, Watch>();
  readonly #cancelled = new Set<Submission>();

  sent(submission: Submission, index: Index, value: unknown): void {
    const { client, request } = submission;
    if (value === null) {
      const query = request.query as KvWatch;
      this.#open.set(submission, { client, query, first: -1, last: -1, events: new Map() });
    }
    const watch = this.#open.get(submission);
    if (watch === undefined)
      throw violation(client, msg`receives a change after the watch has ended`);
    receive(watch, index, value as KvChange | null);
  }

  cancelled(submission: Submission): void {
    this.#cancelled.add(submission);
  }

  /** Records the end of a watch: by this reply, or without one with its connection. */
  ended(submission: Submission, reply?: ClientReply): void {
    this.#open.delete(submission);
    if (this.#cancelled.delete(submission) || reply?.type !== 'Ok') return;
    throw violation(submission.client, msg`ends, although it was not cancelled`);
  }

  applied(index: Index): void {
    if (this.#open.size === 0) return;
    for (const watch of this.#open.values()) this.#all.set(watch, index);
  }

  check(changes: ChangesByIndex): void {
    for (const [watch, applied] of this.#all) checkWatch(watch, applied, changes);
  }
}

function checkWatch(watch: Watch, through: Index, changes: ChangesByIndex): void {
  const { client, query, first, events } = watch;
  for (let index = first + 1; index <= through; index += 1) {
    const mismatch = describeMismatch(query, events.get(index) ?? [], changes[index]);
    if (mismatch === null) continue;
    throw violation(
      client,
      msg`begins after index ${ref.index(first)}, and at index ${ref.index(index)} ${mismatch}`,
    );
  }
}

function malformed(client: number, stream: Stream): Begun {
  const query = MALFORMED[stream.below(MALFORMED.length)];
  const onEvent = (): never => {
    throw violation(
      client,
      msg`is malformed, but was started instead of being refused: ${JSON.stringify(query)}`,
    );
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
      msg`receives changes out of order: index ${ref.index(index)} after index ${ref.index(watch.last)}`,
    );

  watch.last = index;
  if (change === null) watch.first = index;
  else watch.events.set(index, [...(watch.events.get(index) ?? []), change]);
}

function violation(client: number, what: Text): Violation {
  return violated('S23.watch', msg`a watch of client ${client} ${what}`);
}
