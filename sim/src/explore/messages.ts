/**
 * Messages in transit. Each different content is stored once, and states refer to it by number. The
 * content is read field by field from the message itself, so new fields are included automatically.
 */
import type { Entry, MemberId, PeerMessage } from '../../../packages/core/src/index.ts';
import { type Hashes, hashesOf } from './hash.ts';
import type { LogNode, Logs } from './logs.ts';
import { type Renaming, rename } from './renaming.ts';

export interface InFlight {
  readonly number: number;
  readonly message: PeerMessage;
  readonly to: MemberId;
  readonly hashes: Hashes;
}

const TYPES: readonly PeerMessage['type'][] = [
  'RequestVote',
  'RequestVoteReply',
  'PreVote',
  'PreVoteReply',
  'AppendEntries',
  'AppendEntriesReply',
  'TimeoutNow',
  'TimeoutNowReply',
];

export class MessageTable {
  readonly all: InFlight[] = [];
  readonly #renamings: readonly Renaming[];
  readonly #logs: Logs;
  readonly #known = new Map<string, InFlight>();

  constructor(renamings: readonly Renaming[], logs: Logs) {
    this.#renamings = renamings;
    this.#logs = logs;
  }

  of(message: PeerMessage): InFlight {
    const words = this.#encode(message);
    const key = words.join();
    const known = this.#known.get(key);
    if (known !== undefined) return known;

    const inFlight: InFlight = {
      number: this.all.length,
      message,
      to: message.to,
      hashes: this.#hashes(message, words),
    };
    this.all.push(inFlight);
    this.#known.set(key, inFlight);
    return inFlight;
  }

  /**
   * Type, sender and receiver come first. Only these change under a renaming, together with the
   * entries, which are hashed separately.
   */
  #encode(message: PeerMessage): number[] {
    const type = TYPES.indexOf(message.type);
    if (type < 0) throw new Error(`${message.type} is no message that exploration knows.`);
    const words = [type, message.from, message.to];
    for (const field of fieldsOf(message)) {
      words.push(this.#encodeField(message, field, (message as unknown as Fields)[field]));
    }
    return words;
  }

  #encodeField(message: PeerMessage, field: string, value: unknown): number {
    if (typeof value === 'number') return value;
    if (typeof value === 'boolean') return value ? 1 : 0;
    if (field === 'entries') return this.#suffix(value as readonly Entry[]).number;
    if (field === 'reason') return hashText(value as string);
    throw new Error(`${message.type}.${field} is no field that exploration knows.`);
  }

  /** The entries of a message as a separate log. */
  #suffix(entries: readonly Entry[]): LogNode {
    return this.#logs.appendAll(this.#logs.empty, entries);
  }

  #hashes(message: PeerMessage, words: readonly number[]): Hashes {
    const entries =
      message.type === 'AppendEntries' ? this.#suffix(message.entries) : this.#logs.empty;
    // The number of the entries is valid only for the current names, so their hash is used instead.
    const fields = fieldsOf(message);
    const plain = words.filter((_, i) => i === 0 || (i > 2 && fields[i - 3] !== 'entries'));
    return hashesOf(this.#renamings.length, 3, (position) => {
      const renaming = this.#renamings[position]!;
      return [
        rename(renaming, message.from),
        rename(renaming, message.to),
        entries.hashes[2 * position]!,
        entries.hashes[2 * position + 1]!,
        ...plain,
      ];
    });
  }
}

type Fields = Record<string, unknown>;

const HEADER: ReadonlySet<string> = new Set(['type', 'from', 'to']);

function fieldsOf(message: PeerMessage): string[] {
  return Object.keys(message)
    .filter((field) => !HEADER.has(field))
    .sort();
}

export function hashText(text: string): number {
  let hash = 17;
  for (let i = 0; i < text.length; i += 1) hash = (Math.imul(hash, 31) + text.charCodeAt(i)) | 0;
  return hash;
}
