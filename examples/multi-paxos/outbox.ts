/** Collects the effects of one step. */
import type { ProtocolEffects } from 'seedraft';
import type { Message } from './messages.ts';

type Effects = ProtocolEffects<Message>;
export type Envelope = { readonly to: string; readonly message: Message };

export class Outbox {
  readonly sent: Envelope[] = [];
  readonly replies: NonNullable<Effects['replies']>[number][] = [];
  readonly #records = new Map<string, unknown>();
  readonly #held: Envelope[] = [];

  write(key: string, value: unknown): void {
    this.#records.set(key, value);
  }

  send(to: string, message: Message): void {
    this.sent.push({ to, message });
  }

  /** The message waits in the tag of a write, which returns once all earlier writes are durable. */
  sendWhenDurable(to: string, message: Message): void {
    this.#held.push({ to, message });
  }

  take(): Effects {
    const effects = { send: this.sent.splice(0), replies: this.replies.splice(0) };
    if (this.#records.size + this.#held.length === 0) return effects;
    const records = Object.fromEntries(this.#records);
    this.#records.clear();
    return { ...effects, persist: { records, tag: this.#held.splice(0) } };
  }
}
