/**
 * Refusal of a command: code anywhere in this package throws a Refusal before it changes anything,
 * and `KvMachine` turns it into an answer.
 *
 * Sessions remember answers, so each message is part of the replicated state. If one version
 * rewords a message, members of different versions get different digests. So a new wording needs a
 * feature level (replica's levels.ts); test/released/state.system.test.ts fails without one.
 */
import type { KvType } from '../contract/command.ts';
import type { KvRefusalCode, KvRefused } from '../contract/result.ts';
import type { Content } from '../storage/table.ts';

export class Refusal extends Error {
  readonly code: KvRefusalCode;

  constructor(code: KvRefusalCode, reason: string) {
    super(reason);
    this.name = 'Refusal';
    this.code = code;
  }

  get answer(): KvRefused {
    return { status: 'refused', code: this.code, reason: this.message };
  }
}

const TYPE_NAMES: Readonly<Record<KvType, string>> = {
  value: 'a plain value',
  ring: 'a ring',
  hyperloglog: 'a HyperLogLog',
  bloom: 'a Bloom filter',
};

/** Refuses a command for another type of content. */
export function assertType({ type }: Content, wanted: KvType): void {
  if (type === wanted) return;
  throw new Refusal(
    'WRONG_TYPE',
    `the key holds ${TYPE_NAMES[type]}, and this is for ${TYPE_NAMES[wanted]}: use another key, or delete this one first`,
  );
}
