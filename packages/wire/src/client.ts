/**
 * The native client protocol: hello and welcome, then requests and replies, matched by request ids,
 * in any order, and limited by credits. docs/reference/wire-protocol.md has everything that a
 * client library in another language needs; this file implements the encoding.
 *
 * A decoded message is well-typed whatever the bytes were. Values of commands, queries and results
 * are not checked here, but by the state machine.
 */
import { encodeAfter } from '../../codec/src/index.ts';
import type { Index, MemberId } from '../../core/src/index.ts';
import type {
  ClientRefusalCode,
  ClientReply,
  ClientRequest,
  RaiseLevelRequest,
  ReadMode,
  SwitchRequest,
} from '../../replica/src/index.ts';
import * as field from './field.ts';
import { FRAME_KIND, type Frame, HEADER_BYTES, sealFrame } from './frame.ts';
import { whyTooManyItems } from './request-size.ts';
import * as shape from './shapes.ts';
import { type FrameError, frameError } from './validation.ts';

/**
 * Client to member, the first frame. An empty `clusterId` accepts any cluster; an empty `token`
 * means none.
 */
export interface Hello {
  readonly type: 'hello';
  readonly version: number;
  readonly clusterId: string;
  /** Name of the client for the member's logs. */
  readonly client: string;
  /** The token that authenticates the client, if members require one. */
  readonly token: string;
}
/**
 * Member to client, the first frame. `leader` is 0 if unknown. `credits` is the number of requests
 * that the client may have open.
 */
export interface Welcome {
  readonly type: 'welcome';
  readonly version: number;
  readonly clusterId: string;
  readonly id: MemberId;
  readonly leader: MemberId;
  readonly leaderAddress: string;
  readonly credits: number;
}
/** Requests about the member that receives them. They are never replicated or redirected. */
export type NodeRequest =
  /**
   * Sends events for the changes that `query` selects (its form depends on the state machine),
   * until the reply that ends it.
   */
  | { readonly type: 'Watch'; readonly query: unknown }
  /** The answer is a MemberStatus. */
  | { readonly type: 'Status' }
  /**
   * The whole replicated state, as events: a BackupHeader, then its bytes. `mode`: how recent the
   * state must be, as for a read.
   */
  | { readonly type: 'Backup'; readonly mode: ReadMode }
  /**
   * Entries of the log, committed or not, with indexes from `from` to `to` (both included), as many
   * as exist and fit into one answer. For inspection, not for replication.
   */
  | { readonly type: 'Entries'; readonly from: Index; readonly to: Index }
  | RaiseLevelRequest
  | SwitchRequest;

/** `requestId` > 0, chosen by the client, and unique among its open requests on this connection. */
export interface RequestFrame {
  readonly type: 'request';
  readonly requestId: number;
  readonly request: ClientRequest | NodeRequest;
}
/**
 * Ends the request and returns its credit. `reason` and `leaderAddress` belong to a Refused, and
 * are empty otherwise.
 */
export interface ReplyFrame {
  readonly type: 'reply';
  readonly requestId: number;
  readonly reply: ClientReply;
  readonly reason: string;
  readonly leaderAddress: string;
}
/**
 * Member to client, for the open request `requestId`. For a watch, `value` is a change by the entry
 * at `index`. The first event has the value null: all changes by entries after its `index` will
 * follow. Indexes never decrease. For a backup, `value` is its next part, and `index` that of the
 * state.
 */
export interface EventFrame {
  readonly type: 'event';
  readonly requestId: number;
  readonly index: Index;
  readonly value: unknown;
}
/**
 * Client to member: ends a watch, which is then still answered with a reply. Has no effect on other
 * requests.
 */
export interface Cancel {
  readonly type: 'cancel';
  readonly requestId: number;
}
/**
 * Member to client: changes the number of requests that the client may have open by `change`, which
 * may be negative.
 */
export interface Credit {
  readonly type: 'credit';
  readonly change: number;
}
/**
 * The last frame before the sender closes the connection, with the reason. The outcome of open
 * requests is then unknown.
 */
export interface Goodbye {
  readonly type: 'goodbye';
  readonly code: string;
  readonly reason: string;
}

/**
 * Member to client, unasked, after the welcome: names the leader and the addresses for clients,
 * whenever this member learns of a change.
 *
 * `leader` is 0 if unknown.
 */
export interface ClusterNews {
  readonly type: 'cluster';
  readonly leader: MemberId;
  readonly leaderAddress: string;
  /**
   * Client addresses of the members in the latest configuration; members without one are left out.
   */
  readonly addresses: readonly string[];
}

/**
 * Sent by a client right after its hello, to offer flow control. It is encoded as a cancel of an
 * request id that is never used.
 */
export const FLOW_OFFER: Cancel = { type: 'cancel', requestId: Number.MAX_SAFE_INTEGER };

/**
 * In both directions: how many bytes have arrived on the connection so far. A member sends the
 * first one, in answer to FLOW_OFFER.
 */
export interface Receipt {
  readonly type: 'receipt';
  readonly bytes: number;
}

/** Frames keep their order within a lane. Lane 1 has the events of watches, and lane 0 the rest. */
export type Lane = 0 | 1;

/** In both directions, after the first receipt: the next bytes of a frame that is sent in parts. */
export interface Part {
  readonly type: 'part';
  readonly lane: Lane;
  readonly bytes: Uint8Array;
}

export type ClientFrame =
  | Hello
  | Welcome
  | RequestFrame
  | ReplyFrame
  | Credit
  | Goodbye
  | EventFrame
  | Cancel
  | ClusterNews
  | Receipt
  | Part;

const REQUESTS = [
  'OpenSession',
  'CloseSession',
  'Command',
  'Batch',
  'Query',
  'ChangeMembership',
  'TransferLeadership',
  'Snapshot',
  'Watch',
  'Status',
  'Backup',
  'Entries',
  'RaiseLevel',
  'Pause',
  'Resume',
] as const satisfies readonly RequestFrame['request']['type'][];
const REPLIES = ['Ok', 'Refused', 'Unknown'] as const satisfies readonly ClientReply['type'][];
const READ_MODES = ['linearizable', 'lease', 'stale'] as const;
const CHANGE_MODES = ['single', 'joint', 'explicit'] as const;
/** The second half means `force`. */
const FORCIBLE_MODES = [...CHANGE_MODES, ...CHANGE_MODES] as const;
const SWITCHES = ['commands', 'timers', 'effects'] as const;

/** COMMANDS_PAUSED travels as STATE_LIMIT, with a reason that begins like this. */
const PAUSED_PREFIX = 'COMMANDS_PAUSED: ';

type ClientOnly = Exclude<ClientRefusalCode, import('../../core/src/index.ts').RefusalCode>;
const CLIENT_REFUSALS: Readonly<Record<ClientOnly, true>> = {
  SESSION_EXPIRED: true,
  STALE_SEQUENCE: true,
  BAD_REQUEST: true,
  STATE_LIMIT: true,
  COMMANDS_PAUSED: true,
  MACHINE_ERROR: true,
  MEMBER_DAMAGED: true,
  OVERLOADED: true,
  WATCH_LOST: true,
  UNAUTHORIZED: true,
  LEVEL_HELD_BACK: true,
  TOKEN_UNCHECKED: true,
};

/**
 * Encodes a client message as a whole frame. Throws CodecError if a command, query or result is
 * outside the data model.
 */
export function encodeClient(message: ClientFrame): Uint8Array {
  return sealFrame(FRAME_KIND[message.type], encodeAfter(HEADER_BYTES, clientTuple(message)));
}

/** Decodes a frame from a FrameDecoder. Never throws. */
export function readClientFrame(
  frame: Frame,
): { readonly ok: true; readonly message: ClientFrame } | FrameError {
  const read = READERS[frame.kind];
  if (read === undefined)
    return frameError('WRONG_KIND', `kind ${frame.kind} is not a client message`);
  const tooMany = frame.kind === FRAME_KIND.request ? whyTooManyItems(frame.payload) : null;
  if (tooMany !== null) return frameError('BAD_PAYLOAD', tooMany);
  // A member encodes the parts of a request that it keeps again, so views are safe. A client may
  // keep its answer, which must not keep the whole payload alive.
  if (frame.kind === FRAME_KIND.request || frame.kind === FRAME_KIND.part)
    return field.readShared(frame.payload, read);
  return field.readMessage(frame.payload, read);
}

// --- writing

function clientTuple(m: ClientFrame): unknown[] {
  switch (m.type) {
    case 'hello':
      return [m.version, m.clusterId, m.client, m.token];
    case 'welcome':
      return [m.version, m.clusterId, m.id, m.leader, m.leaderAddress, m.credits];
    case 'request':
      return requestTuple(m.requestId, m.request);
    case 'reply':
      return replyTuple(m);
    case 'credit':
      return [m.change];
    case 'goodbye':
      return [m.code, m.reason];
    case 'event':
      return [m.requestId, m.index, m.value];
    case 'cancel':
      return [m.requestId];
    case 'cluster':
      return [m.leader, m.leaderAddress, m.addresses];
    case 'receipt':
      return [m.bytes];
    case 'part':
      return [m.lane, m.bytes];
  }
}

/**
 * Builds a single array for speed: a busy member creates two hundred thousand of these per second.
 */
function requestTuple(id: number, request: RequestFrame['request']): unknown[] {
  const n = REQUESTS.indexOf(request.type);
  switch (request.type) {
    case 'OpenSession':
      return [id, n, request.timeout];
    case 'CloseSession':
      return [id, n, request.sessionId];
    case 'Command': {
      const { sessionId, sequence, firstIncomplete, command } = request;
      return [id, n, sessionId, sequence, firstIncomplete, command];
    }
    case 'Batch': {
      const { sessionId, sequence, firstIncomplete, commands } = request;
      return [id, n, sessionId, sequence, firstIncomplete, commands];
    }
    case 'Query':
      return [id, n, READ_MODES.indexOf(request.mode), request.query];
    case 'ChangeMembership': {
      const mode = FORCIBLE_MODES.indexOf(request.mode, request.force ? CHANGE_MODES.length : 0);
      return [id, n, mode, request.changes.map(shape.changeTuple)];
    }
    case 'TransferLeadership':
      return [id, n, request.target];
    case 'Watch':
      return [id, n, request.query];
    case 'Backup':
      return [id, n, READ_MODES.indexOf(request.mode)];
    case 'Entries':
      return [id, n, request.from, request.to];
    case 'Pause':
    case 'Resume':
      return [id, n, request.switches.map((name) => SWITCHES.indexOf(name))];
    case 'Snapshot':
    case 'Status':
    case 'RaiseLevel':
      return [id, n];
  }
}

function replyTuple({ requestId: id, reply, reason, leaderAddress }: ReplyFrame): unknown[] {
  const n = REPLIES.indexOf(reply.type);
  switch (reply.type) {
    case 'Ok':
      return [id, n, reply.index, reply.value];
    case 'Refused':
      if (reply.code === 'COMMANDS_PAUSED')
        return [id, n, 'STATE_LIMIT', PAUSED_PREFIX + reason, reply.leader, leaderAddress];
      return [id, n, reply.code, reason, reply.leader, leaderAddress];
    case 'Unknown':
      return [id, n, reply.index, reply.term];
  }
}

// --- reading

const READERS: Readonly<Record<number, (value: unknown) => ClientFrame>> = {
  [FRAME_KIND.hello]: (value) => {
    const t = field.tuple(value, 4, 'hello');
    return {
      type: 'hello',
      version: field.identity(t[0], 'version'),
      clusterId: field.text(t[1], 'clusterId'),
      client: field.text(t[2], 'client'),
      token: field.text(t[3], 'token'),
    };
  },
  [FRAME_KIND.welcome]: (value) => {
    const t = field.tuple(value, 6, 'welcome');
    return {
      type: 'welcome',
      version: field.identity(t[0], 'version'),
      clusterId: field.text(t[1], 'clusterId'),
      id: field.identity(t[2], 'id'),
      leader: field.natural(t[3], 'leader'),
      leaderAddress: field.text(t[4], 'leaderAddress'),
      credits: field.natural(t[5], 'credits'),
    };
  },
  [FRAME_KIND.request]: (value) => {
    const t = field.list(value, 'request');
    return {
      type: 'request',
      requestId: field.identity(t[0], 'requestId'),
      request: readRequest(t),
    };
  },
  [FRAME_KIND.reply]: (value) => readReply(field.list(value, 'reply')),
  [FRAME_KIND.credit]: (value) => {
    const [change] = field.tuple(value, 1, 'credit');
    return { type: 'credit', change: field.integer(change, Number.MIN_SAFE_INTEGER, 'change') };
  },
  [FRAME_KIND.goodbye]: (value) => {
    const t = field.tuple(value, 2, 'goodbye');
    return { type: 'goodbye', code: field.text(t[0], 'code'), reason: field.text(t[1], 'reason') };
  },
  [FRAME_KIND.event]: (value) => {
    const t = field.tuple(value, 3, 'event');
    return {
      type: 'event',
      requestId: field.identity(t[0], 'requestId'),
      index: field.natural(t[1], 'index'),
      value: t[2],
    };
  },
  [FRAME_KIND.cancel]: (value) => {
    const [requestId] = field.tuple(value, 1, 'cancel');
    return { type: 'cancel', requestId: field.identity(requestId, 'requestId') };
  },
  [FRAME_KIND.cluster]: (value) => {
    const t = field.tuple(value, 3, 'cluster');
    return {
      type: 'cluster',
      leader: field.natural(t[0], 'leader'),
      leaderAddress: field.text(t[1], 'leaderAddress'),
      addresses: field.list(t[2], 'addresses').map((one) => field.text(one, 'address')),
    };
  },
  [FRAME_KIND.receipt]: (value) => {
    const [bytes] = field.tuple(value, 1, 'receipt');
    return { type: 'receipt', bytes: field.natural(bytes, 'bytes') };
  },
  [FRAME_KIND.part]: (value) => {
    const [lane, bytes] = field.tuple(value, 2, 'part');
    if (lane !== 0 && lane !== 1) field.refuse('lane is not 0 or 1');
    return { type: 'part', lane, bytes: field.bytes(bytes, 'bytes') };
  },
};

const REQUEST_LENGTHS: readonly number[] = [3, 3, 6, 6, 4, 4, 3, 2, 3, 2, 3, 4, 2, 3, 3];

function readRequest(value: readonly unknown[]): RequestFrame['request'] {
  const type = field.choice(value[1], REQUESTS, 'request type');
  const t = field.tuple(value, REQUEST_LENGTHS[REQUESTS.indexOf(type)]!, type);
  switch (type) {
    case 'OpenSession':
      return { type, timeout: field.identity(t[2], 'timeout') };
    case 'CloseSession':
      return { type, sessionId: field.identity(t[2], 'sessionId') };
    case 'Command': {
      const { sessionId, sequence, firstIncomplete } = readSession(t);
      return { type, sessionId, sequence, firstIncomplete, command: t[5] };
    }
    case 'Batch': {
      const { sessionId, sequence, firstIncomplete } = readSession(t);
      return { type, sessionId, sequence, firstIncomplete, commands: field.list(t[5], 'commands') };
    }
    case 'Query':
      return { type, mode: field.choice(t[2], READ_MODES, 'read mode'), query: t[3] };
    case 'ChangeMembership': {
      const mode = field.choice(t[2], FORCIBLE_MODES, 'change mode');
      const changes = field.list(t[3], 'changes').map(shape.readChange);
      return {
        type,
        changes,
        mode,
        ...((t[2] as number) >= CHANGE_MODES.length && { force: true }),
      };
    }
    case 'TransferLeadership':
      return { type, target: field.natural(t[2], 'target') };
    case 'Watch':
      return { type, query: t[2] };
    case 'Backup':
      return { type, mode: field.choice(t[2], READ_MODES, 'read mode') };
    case 'Entries':
      return { type, from: field.natural(t[2], 'from'), to: field.natural(t[3], 'to') };
    case 'Pause':
    case 'Resume': {
      const switches = field.list(t[2], 'switches');
      return { type, switches: switches.map((one) => field.choice(one, SWITCHES, 'switch')) };
    }
    case 'Snapshot':
    case 'Status':
    case 'RaiseLevel':
      return { type };
  }
}

/** Without a session all three are 0; in a session, sequences count from 1. */
function readSession(t: readonly unknown[]) {
  const sessionId = field.natural(t[2], 'sessionId');
  const sequence = field.integer(t[3], sessionId === 0 ? 0 : 1, 'sequence');
  return { sessionId, sequence, firstIncomplete: field.natural(t[4], 'firstIncomplete') };
}

function readReply(value: readonly unknown[]): ReplyFrame {
  const requestId = field.identity(value[0], 'requestId');
  const type = field.choice(value[1], REPLIES, 'reply type');
  const t = field.tuple(value, type === 'Refused' ? 6 : 4, type);
  if (type === 'Ok') {
    const index = field.natural(t[2], 'index');
    const reply = { type, index, value: t[3] } as const;
    return { type: 'reply', requestId, reply, reason: '', leaderAddress: '' };
  }
  if (type === 'Unknown') {
    const index = field.natural(t[2], 'index');
    const reply = { type, index, term: field.natural(t[3], 'term') } as const;
    return { type: 'reply', requestId, reply, reason: '', leaderAddress: '' };
  }
  const sentReason = field.text(t[3], 'reason');
  const isPaused = t[2] === 'STATE_LIMIT' && sentReason.startsWith(PAUSED_PREFIX);
  const code = isPaused ? 'COMMANDS_PAUSED' : field.text(t[2], 'refusal');
  if (!isClientRefusal(code)) field.refuse('refusal is not a known code');
  const reason = isPaused ? sentReason.slice(PAUSED_PREFIX.length) : sentReason;
  const reply = { type, code, leader: field.natural(t[4], 'leader') } as const;
  const leaderAddress = field.text(t[5], 'leaderAddress');
  return { type: 'reply', requestId, reply, reason, leaderAddress };
}

function isClientRefusal(code: string): code is ClientRefusalCode {
  return shape.isRefusal(code) || Object.hasOwn(CLIENT_REFUSALS, code);
}
