/**
 * Checks that a protocol keeps its contract. Everything that a member returns is validated at once
 * and then frozen. This never changes the behaviour of a correct protocol.
 */

import { crc32c, decode, encodeAfter, Hash64, isMap, isSet, tryEncode } from 'seedraft/codec';
import { describeThrown, UserMistake } from '../engine/stop-reason.ts';
import type { Wire } from '../engine/wire.ts';
import { runUserCode } from '../machine/system.ts';
import { frozen, isFrozenWrite } from '../values/copy.ts';
import { shown } from '../values/show.ts';
import type {
  Protocol,
  ProtocolEffects,
  ProtocolMember,
  ProtocolMessage,
  ProtocolReply,
} from './protocol.ts';

/** Distinguishes a user's protocol from a user's state machine. */
export function isProtocol(own: object): own is Protocol {
  return 'member' in own;
}

/** A member violated its contract, which is a finding about the protocol. */
export class BrokenContract extends Error {
  constructor(message: string) {
    super(message);
    this.name = 'BrokenContract';
  }
}

export const CLIENT_TYPES = ['ClientRequest', 'ClientReply'] as const;

const KNOWN_EFFECTS: ReadonlySet<string> = new Set(['send', 'persist', 'replies', 'deadline']);
const NOTHING: ProtocolEffects = Object.freeze({});

/** Checks and freezes the effects of a step. */
export function checkedEffects(
  returned: unknown,
  members: readonly string[],
  types: readonly string[],
): ProtocolEffects {
  if (returned === undefined) return NOTHING;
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
    if (KNOWN_EFFECTS.has(key)) continue;
    throw new BrokenContract(
      `step returned ${key}, which is not an effect; effects are ${[...KNOWN_EFFECTS].join(', ')}`,
    );
  }

  const effects = returned as ProtocolEffects;
  checkShapes(effects);
  const { send, persist, replies } = effects;
  for (const { to, message } of send ?? []) checkMessage(to, message, members, types);
  for (const [key, record] of Object.entries(persist?.records ?? {})) {
    assertPlain(`the record ${key}`, record);
  }
  frozen(effects);
  return replies?.length ? frozen({ ...effects, replies: replies.map(checkedReply) }) : effects;
}

function checkShapes({ send, persist, replies, deadline }: ProtocolEffects): void {
  if (!Array.isArray(send ?? []))
    throw new BrokenContract('send must be a list: [{ to, message }]');
  if (!Array.isArray(replies ?? [])) {
    throw new BrokenContract('replies must be a list: [{ request, output }]');
  }
  const records = persist === undefined ? NOTHING : persist?.records;
  if (typeof records !== 'object' || records === null || isMap(records)) {
    throw new BrokenContract(
      'persist must have a plain object of records: { records: { key: value }, tag }',
    );
  }
  if (Number.isNaN(Number(deadline ?? 0))) {
    throw new BrokenContract(
      `step returned the deadline ${String(deadline)}: it must be a time on the member's clock, or null for none`,
    );
  }
}

/** Returns the reply with exactly one of the keys `output` and `refused`. */
function checkedReply(reply: ProtocolReply): ProtocolReply {
  const { request, output, refused, ask, ...others } = reply as ProtocolReply &
    Partial<{ output: unknown; refused: string; ask: string }>;
  if (refused && output !== undefined) {
    throw new BrokenContract(
      `the reply to request ${request} has both output and refused; remove one`,
    );
  }
  if ('output' in reply && !refused) {
    assertPlain(`the output for request ${request}`, output ?? null);
    return { request, output };
  }
  if (refused !== undefined || 'ask' in reply) {
    return { request, refused: refused ?? '', ...(ask !== undefined && { ask }) };
  }
  const [other] = Object.keys(others);
  if (other === undefined) return { request, output: null };
  throw new BrokenContract(
    `the reply to request ${request} has ${other}; write { request, output } or { request, refused }`,
  );
}

function checkMessage(
  to: string,
  message: ProtocolMessage,
  members: readonly string[],
  types: readonly string[],
): void {
  if (!members.includes(to)) {
    throw new BrokenContract(
      `a message was sent to ${to}, which is not a member; use one of ${members.join(', ')}`,
    );
  }
  if (!types.includes(message?.type)) {
    throw new BrokenContract(
      `a message has the type ${String(message?.type)}, which messages does not list`,
    );
  }
  assertPlain(`the message ${message.type}`, message);
}

/**
 * Refuses values that the codec does not support: they would arrive changed, or be shared between
 * members.
 */
export function assertPlain(what: string, value: unknown): void {
  const encoded = tryEncode(value);
  if (encoded.ok) return;
  throw new BrokenContract(`${what} cannot be encoded: ${encoded.code}: ${encoded.reason}`);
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

/** Hashes the state that a member reports. Throws UserMistake if it is not plain data. */
export function digestOf(member: ProtocolMember): { readonly hi: number; readonly lo: number } {
  const encoded = tryEncode(flattened(runUserCode('state()', () => member.state())));
  if (!encoded.ok) {
    throw new UserMistake(
      `what state() returned cannot be hashed: ${encoded.reason}. Return plain data, maps and sets`,
    );
  }
  hash.reset();
  hash.bytes(encoded.bytes);
  return hash.digest();
}

const hash = new Hash64();

/** Converts maps and sets to lists, in their order, and drops undefined properties. */
function flattened(value: unknown): unknown {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return value;
  if (Array.isArray(value)) return value.map(flattened);
  if (isMap(value)) return [...value].map(flattened);
  if (isSet(value)) return [...value].map(flattened);
  const fields = Object.entries(value).filter(([, one]) => one !== undefined);
  return Object.fromEntries(fields.map(([key, one]) => [key, flattened(one)]));
}

const CHECKSUM_BYTES = 4;

/**
 * The frame format of a protocol: encoded values with a checksum, so that damage is always
 * detected.
 */
export function wireOf({ messages }: Pick<Protocol, 'messages'>): Wire {
  const types: readonly string[] = [...CLIENT_TYPES, ...messages];
  const numbers = new Map(types.map((type, number) => [type, number]));
  return {
    types,
    numberOf: (type) => {
      const number = numbers.get(type);
      if (number === undefined) throw new Error(`no link carries ${type}`);
      return number;
    },
    encode: (message) => {
      const bytes = encodeAfter(CHECKSUM_BYTES, message);
      const sum = crc32c(bytes, 0, CHECKSUM_BYTES);
      for (let n = 0; n < CHECKSUM_BYTES; n += 1) bytes[n] = (sum >>> (8 * n)) & 0xff;
      return bytes;
    },
    sizeOf,
    decode: (bytes) => {
      if (bytes.length < CHECKSUM_BYTES) return { ok: false, reason: 'shorter than its checksum' };
      const sum = crc32c(bytes, 0, CHECKSUM_BYTES);
      for (let n = 0; n < CHECKSUM_BYTES; n += 1) {
        if (bytes[n] !== ((sum >>> (8 * n)) & 0xff))
          return { ok: false, reason: 'its checksum differs' };
      }
      const decoded = decode(bytes, CHECKSUM_BYTES);
      return decoded.ok ? { ok: true, message: frozen(decoded.value) } : decoded;
    },
  };
}

/** The bytes of a message. The values of clients are never encoded, and so may have no encoding. */
export function sizeOf(message: unknown): number {
  const encoded = tryEncode(message);
  return CHECKSUM_BYTES + (encoded.ok ? encoded.bytes : shown(message, Infinity)).length;
}
