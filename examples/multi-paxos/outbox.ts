/** Collects the effects of one step. */
import type { ProtocolEffects } from 'seedraft';
import type { Message } from './messages.ts';

export type Effects = ProtocolEffects<Message>;

export class Outbox {
  readonly replies: NonNullable<Effects['replies']>[number][] = [];
  readonly #sent: { to: string; message: Message }[] = [];
  readonly #held: { to: string; message: Message }[] = [];
  #records: Record<string, unknown> = {};

  write(key: string, value: unknown): void {
    this.#records[key] = value;
  }

  send(to: string, message: Message): void {
    this.#sent.push({ to, message });
  }

  sendWhenDurable(to: string, message: Message): void {
    this.#held.push({ to, message });
  }

  take(deadline: number): Effects {
    const persist = { records: this.#records, send: this.#held.splice(0) };
    this.#records = {};
    return { send: this.#sent.splice(0), replies: this.replies.splice(0), persist, deadline };
  }
}
