/**
 * Decides when the messages and replies of a member leave, for the simulator and for a deployment.
 * An outbox lasts from a boot to the next crash, which loses all that waits in it.
 */

import { asReceived } from './carried.ts';
import { BrokenContract, checkedEffects, type EffectLimits, effectsWith } from './effects.ts';
import type {
  Envelope,
  Protocol,
  ProtocolEffects,
  ProtocolInput,
  ProtocolMessage,
  ProtocolReply,
} from './protocol.ts';

/** The callbacks through which the simulator or a real server sends a member's output. */
export interface OutboxHost {
  send(to: string, message: ProtocolMessage): void;
  reply(reply: ProtocolReply): void;
  onOversizeMessage(to: string, type: string, bytes: number): void;
  onOversizeOutput(request: number, bytes: number): void;
  /** Called when a member's message to itself is dropped because `sendsToSelf` is not set. */
  onLostToSelf(type: string): void;
}

interface Held {
  readonly send: Envelope[];
  readonly replies: ProtocolReply[];
}

/**
 * A member that sends itself more messages than this in a row is treated as being in an endless
 * loop, since those messages keep all other input from it.
 */
const MAX_TO_SELF = 100_000;

export class Outbox implements EffectLimits {
  readonly members: readonly string[];
  readonly types: readonly string[];
  readonly #name: string;
  readonly #sendsToSelf: boolean;
  readonly #host: OutboxHost;
  /** For each pending write, the messages and replies that are held until it is durable. */
  readonly #writes: (Held | null)[] = [];
  readonly #toSelf: ProtocolMessage[] = [];
  #received = 0;
  /** The bytes of each message and reply that is over the limit. */
  #oversize: WeakMap<object, number> | null = null;

  constructor(protocol: Protocol, members: readonly string[], name: string, host: OutboxHost) {
    this.members = [...members];
    this.types = protocol.messages;
    this.#name = name;
    this.#sendsToSelf = protocol.sendsToSelf === true;
    this.#host = host;
  }

  onOversize(sent: object, bytes: number): void {
    this.#oversize ??= new WeakMap();
    this.#oversize.set(sent, bytes);
  }

  /**
   * Validates a step's effects. In the result, `send` and `replies` are everything to send now,
   * including what was held for a write, and `persist` is the write to start.
   */
  effectsOf(input: ProtocolInput, returned: unknown): ProtocolEffects {
    const effects = checkedEffects(returned, this);
    const { persist } = effects;
    const due = input.type === 'Persisted' ? (this.#writes.shift() ?? null) : null;
    if (persist === undefined) return due === null ? effects : joined(due, effects, undefined);
    if (persist.send === undefined && persist.replies === undefined) {
      this.#writes.push(null);
      return due === null ? effects : joined(due, effects, persist);
    }

    const isWrite = persist.tag !== undefined || Object.keys(persist.records).length > 0;
    if (isWrite) this.#writes.push(null);
    const last = this.#writes.length - 1;
    const held = (last < 0 ? due : this.#writes[last]) ?? { send: [], replies: [] };
    append(held.send, persist.send);
    append(held.replies, persist.replies);
    if (last < 0) return joined(held, effects, undefined);
    this.#writes[last] = held;
    return isWrite && due === null ? effects : joined(due, effects, isWrite ? persist : undefined);
  }

  /** Sends the messages and replies of a result of `effectsOf`. */
  post({ send, replies }: ProtocolEffects): void {
    const host = this.#host;
    for (let n = 0; send && n < send.length; n += 1) {
      const { to, message } = send[n]!;
      const bytes = this.#oversize?.get(message);
      if (to === this.#name && this.#sendsToSelf) this.#keep(message);
      else if (bytes !== undefined) host.onOversizeMessage(to, message.type, bytes);
      else if (to === this.#name) host.onLostToSelf(message.type);
      else host.send(to, message);
    }
    for (let n = 0; replies && n < replies.length; n += 1) {
      const reply = replies[n]!;
      const bytes = this.#oversize?.get(reply);
      if (bytes === undefined) host.reply(reply);
      else host.onOversizeOutput(reply.request, bytes);
    }
  }

  /** Returns the member's next message to itself, which it must get before any other input. */
  nextToSelf(at: number): ProtocolInput | null {
    if (this.#received < this.#toSelf.length) {
      const message = asReceived(this.#toSelf[this.#received++]!);
      return { type: 'Receive', at, from: this.#name, message };
    }
    while (this.#toSelf.length > 0) this.#toSelf.pop();
    this.#received = 0;
    return null;
  }

  #keep(message: ProtocolMessage): void {
    if (this.#toSelf.push(message) <= MAX_TO_SELF) return;
    throw new BrokenContract(
      `it sent itself ${MAX_TO_SELF} messages in a row, most recently ${message.type}. End the exchange, or continue it at a deadline`,
    );
  }
}

/** Puts the messages and replies that were held for a write before the step's own. */
function joined(
  due: Held | null,
  { send, replies, deadline }: ProtocolEffects,
  persist: ProtocolEffects['persist'],
): ProtocolEffects {
  return effectsWith(after(due?.send, send), persist, after(due?.replies, replies), deadline);
}

function after<T>(held: T[] | undefined, own: readonly T[] | undefined): readonly T[] | undefined {
  if (held === undefined || held.length === 0) return own;
  append(held, own);
  return Object.freeze(held);
}

/** Appends with an indexed loop, since `concat` and iterators are slow on frozen arrays. */
function append<T>(list: T[], more: readonly T[] | undefined): void {
  for (let n = 0; more && n < more.length; n += 1) list.push(more[n]!);
}
