/**
 * The contents of a command entry: the client's command, its session, and the cluster time at which
 * it was appended. It is a tuple [version, kind, time, sessionId, sequence, firstIncomplete, body],
 * with `validations` after it in version 3, `evaluated` in version 4, and `fork` if it begins a
 * history. It is encoded once by the proposer; a leader replaces only the time of a forwarded one.
 * The CRC32C is computed before the core receives the bytes, and verified before they are changed
 * or applied.
 */
import {
  allocate,
  CodecError,
  copyBytes,
  copyInto,
  crc32c,
  decode,
  decodeOrThrow,
  decodeShared,
  encode,
  hexOf,
} from '../../../codec/src/index.ts';
import { type Entry, type Index, InvariantError, type Proposal } from '../../../core/src/index.ts';
import type { Fork } from './cluster-state.ts';
import { EVALUATION_LEVEL, HIGHEST_LEVEL, HISTORY_LEVEL, VALIDATION_LEVEL } from './levels.ts';
import type { ClientRequest, Switch } from './request.ts';
import { MemberStopped } from './stopped.ts';

/**
 * The version that every member can read. An entry that needs a higher feature level carries that
 * level as its version. A member that does not support it stops there, because skipping the entry
 * would make its state differ.
 */
const VERSION = 1;

/**
 * The kinds of entries. Their `body` is the timeout, null, the command and the list of commands.
 */
export const OPEN_SESSION = 1;
export const CLOSE_SESSION = 2;
export const COMMAND = 3;
export const BATCH = 4;
/** Only a timestamp: advances cluster time when there are no commands. */
export const TICK = 5;
/** `body` is the new feature level of the cluster. */
export const RAISE_LEVEL = 6;
/** `body` is the index at which the log continues (index-jump.ts). */
export const JUMP = 7;
/** `body` is a `SwitchChange`. In an old log, it raises the feature level to 5. */
export const SWITCH = 8;
export type EnvelopeKind =
  | typeof OPEN_SESSION
  | typeof CLOSE_SESSION
  | typeof COMMAND
  | typeof BATCH
  | typeof TICK
  | typeof RAISE_LEVEL
  | typeof JUMP
  | typeof SWITCH;

/** True pauses, and false resumes. */
export type SwitchChange = Readonly<Partial<Record<Switch, boolean>>>;

export interface Envelope {
  readonly kind: EnvelopeKind;
  /** The leader's estimate of the cluster time, ms. */
  readonly time: number;
  /** The session, or 0 for none. */
  readonly sessionId: number;
  readonly sequence: number;
  readonly firstIncomplete: number;
  readonly body: unknown;
  /** What `Definition.validate` returned for each command. The entry raises the feature level. */
  readonly validations?: readonly unknown[] | undefined;
  /**
   * Present for a definition with tables; `body` then has only the commands that have run. Null if
   * the leader expected the session to answer the request.
   */
  readonly evaluated?: Evaluated | null | undefined;
  /** Present in an entry that raises the level or jumps, from feature level 5 on. */
  readonly fork?: Fork | undefined;
}

/** `index` is where the leader expected the entry, and `base` the last change that it had seen. */
export type Evaluated = readonly [index: Index, base: Index, change: unknown, result: unknown];

/** Requests that become entries of the log. */
export type CommandRequest = Extract<
  ClientRequest,
  { type: 'OpenSession' | 'CloseSession' | 'Command' | 'Batch' }
>;

/**
 * Encodes a request as an entry. Returns null (BAD_REQUEST) if a number is out of range or a value
 * cannot be encoded.
 */
export function encodeRequest(
  request: CommandRequest,
  time: number,
  validations?: readonly unknown[],
): Uint8Array | null {
  switch (request.type) {
    case 'OpenSession':
      if (!isPositive(request.timeout)) return null;
      return encodeEnvelope(OPEN_SESSION, time, 0, 0, 0, request.timeout);
    case 'CloseSession':
      if (!isPositive(request.sessionId)) return null;
      return encodeEnvelope(CLOSE_SESSION, time, request.sessionId, 0, 0, null);
    case 'Command':
      return encodeCommand(COMMAND, time, request, request.command, validations);
    case 'Batch':
      if (!Array.isArray(request.commands)) return null;
      return encodeCommand(BATCH, time, request, request.commands, validations);
    default:
      return null;
  }
}

function encodeCommand(
  kind: typeof COMMAND | typeof BATCH,
  time: number,
  request: Extract<CommandRequest, { sequence: number }>,
  body: unknown,
  validations: readonly unknown[] | undefined,
): Uint8Array | null {
  const { sessionId, sequence, firstIncomplete } = request;
  if (sessionId === 0) return encodeEnvelope(kind, time, 0, 0, 0, body, validations);
  if (!isPositive(sessionId) || !isPositive(sequence)) return null;
  // A client never repeats a request after it has the result.
  if (!Number.isSafeInteger(firstIncomplete) || firstIncomplete > sequence) return null;
  return encodeEnvelope(kind, time, sessionId, sequence, firstIncomplete, body, validations);
}

function isPositive(value: number): boolean {
  return Number.isSafeInteger(value) && value > 0;
}

/** Encodes an envelope; null if its body cannot be encoded. */
export function encodeEnvelope(
  kind: EnvelopeKind,
  time: number,
  sessionId: number,
  sequence: number,
  firstIncomplete: number,
  body: unknown,
  validations?: readonly unknown[],
): Uint8Array | null {
  const version = validations === undefined ? VERSION : VALIDATION_LEVEL;
  const tuple = [version, kind, time, sessionId, sequence, firstIncomplete, body];
  if (validations !== undefined) tuple.push(validations);
  try {
    return encode(tuple);
  } catch (thrown) {
    if (thrown instanceof CodecError) return null;
    throw thrown;
  }
}

export function encodeEvaluated(
  { kind, sessionId, sequence, firstIncomplete }: Envelope,
  time: number,
  commands: readonly unknown[],
  evaluated: Evaluated | null,
): Uint8Array {
  const body = kind === BATCH ? commands : (commands[0] ?? null);
  return encode([
    EVALUATION_LEVEL,
    kind,
    time,
    sessionId,
    sequence,
    firstIncomplete,
    body,
    evaluated,
  ]);
}

/** Encodes the entry that raises the feature level. */
export function encodeRaise(level: number, time: number, fork?: Fork): Uint8Array {
  return encode([level, RAISE_LEVEL, time, 0, 0, 0, level, ...(fork ? [fork] : [])]);
}

export function encodeSwitch(change: SwitchChange, time: number): Uint8Array {
  return encode([HISTORY_LEVEL, SWITCH, time, 0, 0, 0, change]);
}

/** Whether an entry or a proposal pauses or resumes. Reads only the version and kind bytes. */
export function isSwitch({ data }: Pick<Entry, 'data'>): boolean {
  return data[1] === HISTORY_LEVEL && data[2] === SWITCH;
}

/** The offset of the time. The tuple's head, the version and the kind take one byte each. */
const TIME_AT = 3;

/** The end of the encoded time. CBOR gives a number's length in the low five bits of its head. */
function endOfTime(data: Uint8Array): number {
  const info = (data[TIME_AT] ?? 0) & 31;
  return TIME_AT + 1 + (info < 24 ? 0 : 1 << (info - 24));
}

/** Reads the time alone, from an entry that is not verified yet; 0 if there is none. */
export function timestampOf(data: Uint8Array): number {
  const end = endOfTime(data);
  if (end > data.length) return 0;
  const decoded = decode(copyBytes(data, TIME_AT, end));
  return decoded.ok && typeof decoded.value === 'number' ? decoded.value : 0;
}

/** A copy of an encoded envelope with another time. */
export function restamp(data: Uint8Array, time: number): Uint8Array {
  const stamp = encode(time);
  const rest = Math.min(endOfTime(data), data.length);
  const copy = allocate(TIME_AT + stamp.length + data.length - rest);
  copyInto(copy, 0, data, 0, Math.min(TIME_AT, data.length));
  copyInto(copy, TIME_AT, stamp, 0, stamp.length);
  copyInto(copy, TIME_AT + stamp.length, data, rest, data.length);
  return copy;
}

/** The stored format of a jump has this in place of a feature level. */
const JUMP_VERSION = 3;

export function encodeJump(index: number, time: number, fork?: Fork): Uint8Array {
  return encode([JUMP_VERSION, JUMP, time, 0, 0, 0, index, ...(fork ? [fork] : [])]);
}

/** Whether the entry is a jump. Reads only the version and kind bytes. */
export function isJump({ kind, data }: Entry): boolean {
  return kind === 'command' && data[1] === JUMP_VERSION && data[2] === JUMP;
}

export function assertIntact(entry: Entry): void {
  if (crc32c(entry.data) !== entry.checksum) {
    throw new InvariantError(
      'S5',
      `entry ${entry.index}@${entry.term} is not what was proposed: its checksum is ${hexOf(crc32c(entry.data))}, ` +
        `the proposer's was ${hexOf(entry.checksum)}`,
    );
  }
}

/**
 * Decodes a committed entry. Throws if its checksum is wrong, or if it needs a feature level above
 * `highest`.
 */
export function decodeEnvelope(entry: Entry, highest = HIGHEST_LEVEL): Envelope {
  assertIntact(entry);
  const tuple = decodeOrThrow(entry.data) as unknown[];
  if ((tuple[0] as number) > highest && tuple[1] !== JUMP) {
    throw new MemberStopped(
      'NEWER_FORMAT',
      `entry ${entry.index}@${entry.term} has format ${String(tuple[0])}; this version reads ${highest}: upgrade this member`,
    );
  }
  return envelopeOf(tuple);
}

/** Null if the proposal was damaged on its way. */
export function decodeProposal({ data, checksum }: Proposal): Envelope | null {
  return crc32c(data) === checksum ? envelopeOf(decodeOrThrow(data) as unknown[]) : null;
}

function envelopeOf(tuple: readonly unknown[]): Envelope {
  const isEvaluated = tuple[0] === EVALUATION_LEVEL;
  const mayFork = tuple[1] === RAISE_LEVEL || tuple[1] === JUMP || tuple[1] === SWITCH;
  return {
    kind: tuple[1] as EnvelopeKind,
    time: tuple[2] as number,
    sessionId: tuple[3] as number,
    sequence: tuple[4] as number,
    firstIncomplete: tuple[5] as number,
    body: tuple[6],
    validations: isEvaluated || mayFork ? undefined : (tuple[7] as unknown[] | undefined),
    evaluated: isEvaluated ? (tuple[7] as Evaluated | null | undefined) : undefined,
    fork: mayFork ? (tuple[7] as Fork | undefined) : undefined,
  };
}

/**
 * The commands of an entry that is neither committed nor verified yet. Their byte strings are views
 * of the entry.
 */
export function commandsIn({ kind, data }: Pick<Entry, 'kind' | 'data'>): readonly unknown[] {
  const decoded = kind === 'command' ? decodeShared(data) : null;
  if (!decoded?.ok || !Array.isArray(decoded.value)) return [];
  const { 1: envelope, 6: body } = decoded.value as unknown[];
  if (envelope === COMMAND) return [body];
  return envelope === BATCH && Array.isArray(body) ? body : [];
}

/** Names an entry for an operator. The checksum keeps a name from fitting another cluster's log. */
export function entryId({ index, checksum }: Entry): string {
  return `${index}:${hexOf(checksum)}`;
}
