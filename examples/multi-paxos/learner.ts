/** The learner applies chosen commands to the keys and values, in the order of their slots. */
import type { MemberPorts } from 'seedraft';
import { type Command, RESEND_MS } from './messages.ts';
import type { Outbox } from './outbox.ts';

/** The maximum number of commands in one `Chosen` message. */
export const BATCH = 200;

export class Learner {
  readonly #out: Outbox;
  readonly chosen: Command[] = [];
  /** A client has one open operation, and its numbers rise, so the last one reveals a retry. */
  readonly #lastOperation = new Map<string, number>();
  /** The request that waits for each operation. */
  readonly waiting = new Map<number, number>();
  readonly values = new Map<string, string>();
  /** The first slot that is not applied. */
  applied = 0;
  #asked = { slot: -1, at: 0 };

  constructor({ records }: MemberPorts, out: Outbox) {
    this.#out = out;
    for (let slot = 0; records.has(`chosen ${slot}`); slot += 1) {
      this.chosen.push((records.get(`chosen ${slot}`) as { command: Command }).command);
    }
    this.#apply();
  }

  /** Nobody waits for the write, since the acceptors can tell again what was chosen. */
  learn(slot: number, command: Command): void {
    if (slot in this.chosen) return;
    this.chosen[slot] = command;
    this.#out.write(`chosen ${slot}`, { command });
    this.#apply();
  }

  /**
   * Asks for missing commands, one request at a time, so that a slow link carries each only once.
   */
  ask(to: string, at: number): void {
    if (this.#asked.slot === this.applied && at < this.#asked.at + RESEND_MS) return;
    this.#asked = { slot: this.applied, at };
    this.#out.send(to, { type: 'Ask', slot: this.applied });
  }

  tell(to: string, slot: number): void {
    const commands = this.chosen.slice(slot, Math.min(this.applied, slot + BATCH));
    if (commands.length > 0) this.#out.send(to, { type: 'Chosen', slot, commands });
  }

  #apply(): void {
    for (; this.applied in this.chosen; this.applied += 1) {
      const command = this.chosen[this.applied];
      if (!command) continue;
      const { client, operation, f, key, value } = command;
      if (operation > (this.#lastOperation.get(client) ?? 0)) {
        this.#lastOperation.set(client, operation);
        this.values.set(key, f === 'append' ? (this.values.get(key) ?? '') + value : value);
      }
      const request = this.waiting.get(operation);
      this.waiting.delete(operation);
      if (request !== undefined) this.#out.replies.push({ request, output: null });
    }
  }
}
