/**
 * Checks that a member keeps its contract, in simulation and in deployment. Everything that it
 * returns is validated at once and then frozen. This never changes the behaviour of a correct
 * protocol.
 */

import { CodecError, encodedLength, isMap } from '../../../packages/codec/src/index.ts';
import { describeThrown } from '../engine/stop-reason.ts';
import { frozen, isFrozenWrite } from '../values/copy.ts';
import { asReceived, asSent, MAX_VALUE_BYTES, seal } from './carried.ts';
import type { Envelope, ProtocolEffects, ProtocolMessage, ProtocolReply } from './protocol.ts';

/** A member violated its contract, which is a finding about the protocol. */
export class BrokenContract extends Error {
  constructor(message: string) {
    super(message);
    this.name = 'BrokenContract';
  }
}

export interface EffectLimits {
  readonly members: readonly string[];
  readonly types: readonly string[];
  /** Called for each message or reply of a step whose encoded size exceeds the limit. */
  onOversize(sent: object, bytes: number): void;
}

type Persist = NonNullable<ProtocolEffects['persist']>;

const NOTHING: ProtocolEffects = Object.freeze({});
const PERSIST_KEYS = ['records', 'tag', 'send', 'replies'];

/**
 * Validates and freezes what a member's `step` has returned. If the result has `persist`, then
 * `persist.records` is always set, although the member may omit it.
 */
export function checkedEffects(returned: unknown, limits: EffectLimits): ProtocolEffects {
  if (returned === undefined) return NOTHING;
  assertEffects(returned);
  const { send, persist, replies, deadline } = returned;
  if (Number.isNaN(Number(deadline ?? 0))) {
    throw new BrokenContract(
      `step returned the deadline ${String(deadline)}: it must be a time on the member's clock, or null for none`,
    );
  }
  Object.freeze(returned);
  const sent = checkedSend(send, limits);
  const written = persist === undefined ? persist : checkedPersist(persist, limits);
  const answers = checkedReplies(replies, limits);
  if (sent === send && written === persist && answers === replies) return returned;
  return effectsWith(sent, written, answers, deadline);
}

/** Returns frozen effects without the keys that have no value. */
export function effectsWith(
  send: ProtocolEffects['send'],
  persist: ProtocolEffects['persist'],
  replies: ProtocolEffects['replies'],
  deadline: ProtocolEffects['deadline'],
): ProtocolEffects {
  const effects: { -readonly [Key in keyof ProtocolEffects]: ProtocolEffects[Key] } = {};
  if (send) effects.send = send;
  if (persist) effects.persist = persist;
  if (replies) effects.replies = replies;
  if (deadline !== undefined) effects.deadline = deadline;
  return Object.freeze(effects);
}

function assertEffects(returned: unknown): asserts returned is ProtocolEffects {
  if (typeof returned !== 'object' || returned === null) {
    throw new BrokenContract(
      `step returned ${String(returned)}: it must return effects or nothing`,
    );
  }
  if (typeof (returned as { then?: unknown }).then === 'function') {
    throw new BrokenContract(
      'step returned a promise: a member must be synchronous, or runs would not be deterministic',
    );
  }
  for (const key of Object.keys(returned)) {
    if (key === 'send' || key === 'persist' || key === 'replies' || key === 'deadline') continue;
    throw new BrokenContract(
      `step returned ${key}, which is not an effect; effects are send, persist, replies, deadline`,
    );
  }
}

function checkedPersist(persist: Persist, limits: EffectLimits): Persist {
  const given: unknown = persist?.records;
  const records = given === undefined && onlyWaits(persist) ? NOTHING : checkedRecords(given);
  const send = checkedSend(persist.send, limits);
  const replies = checkedReplies(persist.replies, limits);
  frozen(persist.tag);
  Object.freeze(persist);
  if (records === given && send === persist.send && replies === persist.replies) return persist;
  // With object spread, V8 would create a new hidden class for each result, which is slow.
  return Object.freeze(
    Object.assign({}, persist, { records }, send && { send }, replies && { replies }),
  );
}

function checkedRecords(records: unknown): object {
  if (typeof records !== 'object' || records === null || isMap(records)) {
    throw new BrokenContract(
      'persist must have a plain object of records: { records: { key: value }, tag, send, replies }',
    );
  }
  if (seal(records) < Infinity) return records;
  const entries = Object.entries(records);
  for (const [key, value] of entries) bytesOf('the record', key, value);
  frozen(records);
  const copies = entries.map(([key, value]) => [
    key,
    seal(value, false) < Infinity ? value : asReceived(value),
  ]);
  return Object.freeze(Object.fromEntries(copies));
}

/**
 * Whether a `persist` without `records` is a valid request to wait for earlier writes. It must have
 * only known keys: any other is probably a record that was meant to go into `records`.
 */
function onlyWaits(persist: Persist): boolean {
  const keys = Object.keys(persist ?? NOTHING);
  return keys.length > 0 && keys.every((key) => PERSIST_KEYS.includes(key));
}

function checkedSend(send: ProtocolEffects['send'], limits: EffectLimits): typeof send {
  if (send === undefined || send === null) return send;
  if (!Array.isArray(send)) throw new BrokenContract('send must be a list: [{ to, message }]');
  let copies: Envelope[] | null = null;
  let previous: ProtocolMessage | undefined;
  let sent: ProtocolMessage | undefined;
  for (let n = 0; n < send.length; n += 1) {
    const { to, message } = Object.freeze(send[n] as Envelope);
    if (!limits.members.includes(to)) {
      throw new BrokenContract(
        `a message was sent to ${to}, which is not a member; use one of ${limits.members.join(', ')}`,
      );
    }
    // A broadcast lists the same message for several receivers, so check it only the first time.
    if (sent === undefined || message !== previous) sent = checkedMessage(message, limits);
    previous = message;
    if (sent === message) continue;
    copies ??= [...send];
    copies[n] = Object.freeze({ to, message: sent });
  }
  Object.freeze(send);
  return copies === null ? send : Object.freeze(copies);
}

function checkedMessage(message: ProtocolMessage, limits: EffectLimits): ProtocolMessage {
  if (!limits.types.includes(message?.type)) {
    throw new BrokenContract(
      `a message has the type ${String(message?.type)}, which the protocol's option "messages" does not list; add the type there`,
    );
  }
  if (seal(message) <= MAX_VALUE_BYTES) return message;
  const bytes = bytesOf('the message', message.type, message);
  const sent = asSent(message);
  if (bytes > MAX_VALUE_BYTES) limits.onOversize(sent, bytes);
  return sent;
}

function checkedReplies(replies: ProtocolEffects['replies'], limits: EffectLimits): typeof replies {
  if (replies === undefined || replies === null) return replies;
  if (!Array.isArray(replies))
    throw new BrokenContract('replies must be a list: [{ request, output }]');
  if (replies.length === 0) return Object.freeze(replies);
  const checked = replies.map((reply) => Object.freeze(checkedReply(reply, limits)));
  for (let n = 0; n < replies.length; n += 1) frozen(replies[n]);
  Object.freeze(replies);
  return Object.freeze(checked);
}

/** Returns the reply as its client gets it, with exactly one of `output`, `refused` and `unknown`. */
function checkedReply(reply: ProtocolReply, limits: EffectLimits): ProtocolReply {
  const { request, output, refused, ask, unknown } = reply as { request: number } & Partial<{
    output: unknown;
    refused: string;
    ask: string;
    unknown: string;
  }>;
  if ((unknown || unknown === '') && output === undefined && !refused)
    return { request, unknown: String(unknown) };
  if (refused && output !== undefined) {
    throw new BrokenContract(
      `the reply to request ${request} has both output and refused; remove one`,
    );
  }
  if ('output' in reply && !refused) {
    const value = output ?? null;
    const isSmall = seal(value) <= MAX_VALUE_BYTES;
    const bytes = isSmall ? 0 : bytesOf('the output for request', request, value);
    const checked = { request, output: asReceived(value) };
    if (bytes > MAX_VALUE_BYTES) limits.onOversize(checked, bytes);
    return checked;
  }
  if (refused !== undefined || 'ask' in reply) {
    const reason = refused ?? '';
    return ask === undefined ? { request, refused: reason } : { request, refused: reason, ask };
  }
  const other = Object.keys(reply).find((key) => key !== 'request' && key !== 'refused');
  if (other === undefined) return { request, output: null };
  throw new BrokenContract(
    `the reply to request ${request} has ${other}; write { request, output }, { request, refused } or { request, unknown }`,
  );
}

/**
 * Returns the length of the encoding. It refuses values that the codec does not support: they would
 * arrive changed, or be shared between members.
 */
export function bytesOf(what: string, name: string | number, value: unknown): number {
  try {
    return encodedLength(value);
  } catch (thrown) {
    if (!(thrown instanceof CodecError)) throw thrown;
    throw new BrokenContract(
      `${what} ${name} cannot be encoded: ${thrown.code}: ${thrown.message}`,
    );
  }
}

const FROZEN_HINT =
  '. Messages, records and replies are frozen once step returns them. Return a copy';

/** Converts an error thrown by a member to a finding that names the location in the user's file. */
export function memberFailure(thrown: unknown): BrokenContract {
  if (thrown instanceof BrokenContract) return thrown;
  const hint = isFrozenWrite(thrown) ? FROZEN_HINT : '';
  const found = new BrokenContract(`it threw ${describeThrown(thrown)}${hint}`);
  found.cause = thrown;
  return found;
}
