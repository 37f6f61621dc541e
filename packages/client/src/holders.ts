/** Follows one key, and by it the holder of a lock or the winner of an election. */

import type { OptionNames } from '../../basics/src/index.ts';
import type { KvChange, KvItem, KvValue } from '../../kv/src/index.ts';
import { holderOf } from '../../kv/src/lock.ts';
import type { Driver } from './driver.ts';
import { unlessMissing } from './kv-answers.ts';
import { keepWatching } from './watch.ts';

export interface Holder {
  /** The value passed to `lock` or `elect`. */
  readonly value: KvValue;
}

export interface HolderOptions {
  readonly namespace?: string;
  readonly signal?: AbortSignal;
}

export const HOLDER_OPTIONS: OptionNames<HolderOptions> = { namespace: true, signal: true };

export const LOCKS = 'locks';
const FOUND = unlessMissing('found');

/**
 * Yields the current holder of a lock, then each change; null for none. Ends as `followKey` does.
 */
export async function* holders(
  driver: Driver,
  name: string,
  { namespace = LOCKS, signal }: HolderOptions,
): AsyncGenerator<Holder | null, undefined> {
  let known: string | null | undefined;
  for await (const item of followKey(driver, namespace, name, signal)) {
    const holder = item === null ? null : holderOf(item);
    if (known === (holder?.holder ?? null)) continue;
    known = holder?.holder ?? null;
    yield holder === null ? null : { value: holder.value };
  }
}

/**
 * Yields a key's item now, after each change, and after changes were missed; null if it does not
 * exist. Ends when the client is closed or the signal aborted.
 */
export function followKey(
  driver: Driver,
  namespace: string,
  key: string,
  signal: AbortSignal | undefined,
): AsyncGenerator<KvItem | null, undefined> {
  const read = { type: 'query', mode: 'linearizable', query: ['get', namespace, key] } as const;
  const options = { timeout: Infinity, ...(signal && { signal }) };
  return keepWatching(driver, ['watch', namespace, key], signal, async function* (changes) {
    const found = await driver.ask(read, options, (answer) => ({
      item: FOUND(answer)?.item ?? null,
      index: answer.index,
    }));
    yield found.item;
    for await (const { index, value } of changes) {
      // The watch covers all keys that begin with this one.
      const change = value as KvChange;
      if (index > found.index && (change.key === key || change.kind === 'flush')) yield change.item;
    }
  });
}
