/**
 * Batches the writes that arrive in one turn of the event loop into one log entry, because every
 * entry has a fixed cost on every member. Each client gets the results of its own commands. If the
 * batch is refused, each write is sent alone, so that an invalid one affects no others. Only
 * commands with small results are batched, since the results of an entry share a size limit. Batches
 * are sent in the order of their writes.
 */
import { type KvResult, revisedKeys, smallWriteBytes } from '../../kv/src/index.ts';
import type { ClientReply } from '../../replica/src/index.ts';
import type { GatewayRequest } from './gateway.ts';

export type Write = Extract<GatewayRequest, { type: 'Command' | 'Batch' }>;

const MAX_COMMANDS = 1024;
const MAX_BYTES = 256 * 1024;
/** Larger commands get an entry of their own. */
const MAX_COMMAND_BYTES = 4096;

/** Refusals that concern the request and not the cluster, and may be caused by a single write. */
const REQUEST_ERRORS: ReadonlySet<string> = new Set([
  'BAD_REQUEST',
  'ENTRY_TOO_LARGE',
  'MACHINE_ERROR',
  'STATE_LIMIT',
]);

interface Waiting {
  readonly write: Write;
  resolve(reply: Promise<ClientReply>): void;
}

export class WriteBatcher {
  readonly #execute: (write: Write) => Promise<ClientReply>;
  #waiting: Waiting[] = [];
  #commands = 0;
  #bytes = 0;
  /** The keys that the waiting writes change, or null if several writes may change one key. */
  readonly #keys: Set<string> | null;

  /**
   * `execute` resolves with the reply to a write, and rejects only for a broken invariant.
   * `showsRevisions` is the gateway's option.
   */
  constructor(execute: (write: Write) => Promise<ClientReply>, showsRevisions = false) {
    this.#execute = execute;
    this.#keys = showsRevisions ? new Set() : null;
  }

  ask(write: Write): Promise<ClientReply> {
    const commands = commandsOf(write);
    const bytes = write.type === 'Batch' && commands.some(hasGuards) ? Infinity : bytesOf(commands);
    if (bytes > MAX_BYTES) return this.#execute(write);

    const isFull =
      this.#bytes + bytes > MAX_BYTES || this.#commands + commands.length > MAX_COMMANDS;
    const keys = this.#keys === null ? [] : commands.flatMap(revisedKeys);
    if (isFull || keys.some((key) => this.#keys!.has(key))) this.#send();
    for (const key of keys) this.#keys!.add(key);
    return new Promise((resolve) => {
      // Runs after the poll phase, so that requests of other connections belong to the same turn.
      if (this.#waiting.length === 0) setImmediate(() => this.#send());
      this.#waiting.push({ write, resolve });
      this.#commands += commands.length;
      this.#bytes += bytes;
    });
  }

  #send(): void {
    const all = this.#waiting;
    this.#waiting = [];
    this.#commands = 0;
    this.#bytes = 0;
    this.#keys?.clear();

    const [first, ...others] = all;
    if (first === undefined) return;
    if (others.length === 0) first.resolve(this.#execute(first.write));
    else this.#sendBatch(all);
  }

  #sendBatch(all: readonly Waiting[]): void {
    const commands = all.flatMap(({ write }) => commandsOf(write));
    const shared = this.#execute({ type: 'Batch', commands });
    let at = 0;
    for (const { write, resolve } of all) {
      const from = at;
      at += commandsOf(write).length;
      resolve(shared.then((reply) => this.#shareOf(write, reply, from)));
    }
  }

  #shareOf(write: Write, reply: ClientReply, from: number): ClientReply | Promise<ClientReply> {
    if (reply.type === 'Ok') {
      const results = reply.value as readonly unknown[];
      const value =
        write.type === 'Command'
          ? results[from]
          : results.slice(from, from + write.commands.length);
      if (commandsOf(write).some(hasGuards) && isCrowdedOut(value)) return this.#execute(write);
      return { type: 'Ok', index: reply.index, value };
    }
    // The batch had no effect, so each write can be retried alone.
    if (reply.type === 'Refused' && REQUEST_ERRORS.has(reply.code)) return this.#execute(write);
    return reply;
  }
}

function commandsOf(write: Write): readonly unknown[] {
  return write.type === 'Command' ? [write.command] : write.commands;
}

function hasGuards(command: unknown): boolean {
  return Array.isArray(command) && command[0] === 'transact' && command[1]?.length !== 0;
}

/** Whether a guard has failed, and other results have left no room for its item. */
function isCrowdedOut(result: unknown): boolean {
  const { status, code } = (result ?? {}) as Partial<Extract<KvResult, { status: 'refused' }>>;
  return status === 'refused' && code === 'TOO_LARGE';
}

/** Approximate size; Infinity if one of the commands must not share an entry. */
function bytesOf(commands: readonly unknown[]): number {
  let sum = 0;
  for (const command of commands) {
    const bytes = smallWriteBytes(command);
    sum += bytes > MAX_COMMAND_BYTES ? Infinity : bytes;
  }
  return sum;
}
