/**
 * What the programs of a run did, as they would see it: connections with their messages and closes,
 * file operations, printed lines. Segments, acknowledgements and probes do not occur.
 */
import type { RecordedMessage } from '../../../../../sim/src/index.ts';
import { type Moment, seconds } from '../../../../../sim/src/index.ts';
import type { FileActivity, TcpActivity } from '../../kernel/activity.ts';
import type { Connection } from '../../kernel/tcp.ts';
import type { Session, Statement } from '../../servers/sessions/session.ts';
import { LOSS_CAUSES } from '../disk-advice.ts';
import { type Decoder, decoderFor, plainData, sessionFor } from './payloads.ts';

export interface Instant {
  readonly event: number;
  readonly time: number;
  /** Orders the instants, also within one event. */
  readonly order: number;
}

export interface Entry extends Instant {
  /** `cleanup` is a close by the kernel, after the program has ended. */
  readonly kind:
    | 'dial'
    | 'close'
    | 'cleanup'
    | 'file'
    | 'loss'
    | 'print'
    | 'expose'
    | 'start'
    | 'down'
    | 'split'
    | 'raft'
    | 'operation';
  readonly host: string;
  readonly line: string;
  /**
   * If this entry reports that a file lost data, it points to the entry for the file's last change,
   * or for its failed fsync. For a restart, it points to the end of the previous process.
   */
  readonly cause?: Entry;
}

export interface DatagramFacts {
  /** The destination port, with the address too unless that is simply the receiving host's. */
  readonly destination: string;
  readonly isCopy: boolean;
  lost: RecordedMessage['lost'];
}

export interface Message {
  /** For a datagram, this is a placeholder with the number 0, which the journal does not list. */
  readonly connection: LoggedConnection;
  readonly from: string;
  readonly to: string;
  readonly type: string;
  detail: string;
  /**
   * The message's position among those of its type between these two hosts. A duplicate has the
   * same number as its original.
   */
  ordinal: number;
  /** Whether `detail` lacks the end of a long message. */
  isCut?: boolean;
  readonly sent: Instant;
  /** When the program at the other end got it. */
  read: Instant | null;
  /** Only on a bandwidth-limited link: the message's size, and how many µs it was queued. */
  size?: number;
  waited?: number;
  /** Set for a datagram, which is never a request or an answer (datagrams.ts). */
  readonly datagram?: DatagramFacts;

  /** Set for a request to a database, with its answer once there is one. */
  statement?: Statement;
  answer?: Message;
  /** The statement of another connection that ended its wait, as a COMMIT that frees a lock. */
  waitedFor?: Message;
  /** Set for the answer of a database. */
  request?: Message;
  isError?: boolean;
}

/** One direction of a connection. */
interface Direction {
  written: number;
  read: number;
  /** The messages not yet read, with their start and end offsets in the byte stream. */
  readonly unread: { readonly message: Message; readonly start: number; end: number }[];
  /** The offsets of the writes that have not been read to their end. */
  readonly writes: { readonly start: number; readonly end: number }[];
  /** The close or reset that was sent this way. */
  closing: Message | null;
}

export interface LoggedConnection {
  /** From 1, in the order of connecting. */
  readonly number: number;
  readonly client: string;
  readonly server: string;
  /** Its start, and then everything about its end. */
  readonly entries: Entry[];
  readonly messages: Message[];
  /** Whether it ended with an error, or a fault struck it. */
  isBroken: boolean;
  /** The reads that ended within a write. */
  readonly splits: Entry[];
  /** The hosts whose programs have it open, and have seen no sign of its end. */
  readonly holders: Set<string>;
}

interface TrackedConnection extends LoggedConnection {
  readonly directions: readonly [fromClient: Direction, fromServer: Direction];
  decoder: Decoder | null;
  /** Takes the place of the decoder on a connection to a database. */
  session: Session | null;
  readonly unanswered: Message[];
  connecting: Message | null;
}

interface HostState {
  readonly name: string;
  readonly isAlive: boolean;
}

/** A shorter silence before a close is not worth mentioning, in µs. */
const IDLE = 500_000;
const MAX_DETAIL = 4096;
const ENDS: ReadonlySet<TcpActivity['type']> = new Set(['closed', 'reset', 'ended', 'failed']);

export class Journal {
  readonly entries: Entry[] = [];
  /** In the order of sending, with a `connect`, `close` or `reset` for each such call. */
  readonly messages: Message[] = [];
  /** The messages in the order in which programs read them. */
  readonly arrivals: Message[] = [];
  readonly #counts = new Map<string, number>();
  readonly #moment: Moment;
  readonly #hostName: (id: number) => string;
  readonly #connections = new Map<number, TrackedConnection>();
  /** Maps a host and path to that file's last change and its last failed fsync. */
  readonly #files = new Map<string, { readonly change?: Entry; readonly failedSync?: Entry }>();
  #order = 0;

  constructor(moment: Moment, hostName: (id: number) => string) {
    this.#moment = moment;
    this.#hostName = hostName;
  }

  get connections(): readonly LoggedConnection[] {
    return [...this.#connections.values()];
  }

  /**
   * Whether writes were split, and all of them were in a protocol that Node or a library parses:
   * HTTP, WebSocket, or that of a database.
   */
  get splitsOnlyKnownProtocols(): boolean {
    const split = [...this.#connections.values()].filter(({ splits }) => splits.length > 0);
    return split.length > 0 && split.every(({ decoder, session }) => (decoder ?? session) !== null);
  }

  add(kind: Entry['kind'], host: string, line: string, cause?: Entry): Entry {
    const entry = { ...this.now(), kind, host, line, ...(cause && { cause }) };
    this.entries.push(entry);
    return entry;
  }

  onDown(host: string): void {
    this.add('down', host, `${host} goes down`);
    for (const { holders } of this.#connections.values()) holders.delete(host);
  }

  onRestart(host: string, line: string): void {
    const down = this.entries.findLast((one) => one.kind === 'down' && one.host === host);
    this.add('start', host, line, down);
  }

  now(): Instant {
    this.#order += 1;
    return { event: this.#moment.event, time: this.#moment.now, order: this.#order };
  }

  // --- connections

  onTcp(host: HostState, { id, peer, port }: Connection, activity: TcpActivity): void {
    const side = id % 2;
    if (activity.type === 'dialed') this.#dialed(id, host.name, this.#hostName(peer), port);
    const connection = this.#connections.get(id - side)!;
    const [outgoing, incoming] = [connection.directions[side]!, connection.directions[1 - side]!];
    const { name } = host;
    const which = `connection ${connection.number}`;
    const note = (line: string): void =>
      void connection.entries.push(this.add(host.isAlive ? 'close' : 'cleanup', name, line));

    if (ENDS.has(activity.type)) connection.holders.delete(name);
    switch (activity.type) {
      case 'dialed':
        return;
      case 'accepted':
        this.arrived(connection.connecting);
        connection.holders.add(name);
        return;
      case 'wrote':
        this.#wrote(connection, side, Buffer.from(activity.bytes));
        return;
      case 'paced':
        this.#paced(outgoing, activity);
        return;
      case 'read':
        incoming.read += activity.bytes.length;
        this.#noteSplit(connection, incoming, name);
        while ((incoming.unread[0]?.end ?? Infinity) <= incoming.read) {
          this.arrived(incoming.unread.shift()!.message);
        }
        return;
      case 'closed':
      case 'reset': {
        const type = activity.type === 'closed' ? 'close' : 'reset';
        const who = host.isAlive ? name : `the kernel of ${name}`;
        // An end that only follows the other's close is no news.
        if (incoming.closing?.read == null)
          note(`${who} ${type}s ${which}${this.#idle(connection, name)}`);
        outgoing.closing = this.#send(connection, side, type, '');
        return;
      }
      case 'ended':
        this.arrived(incoming.closing);
        if (outgoing.closing === null) note(`${name} sees that ${which} was closed`);
        return;
      case 'failed':
        connection.isBroken = true;
        if (incoming.closing?.type === 'reset') this.arrived(incoming.closing);
        note(`${which} fails at ${name} with ${activity.code}`);
        return;
      case 'woken':
        this.#woken(connection, this.#connections.get(activity.by - 1)!);
        return;
      case 'cut':
        connection.isBroken = true;
        if (side === 0) note(`a fault breaks ${which}`);
    }
  }

  #noteSplit(connection: LoggedConnection, { read, writes }: Direction, host: string): void {
    while ((writes[0]?.end ?? Infinity) <= read) writes.shift();
    const [write] = writes;
    if (write === undefined || write.start >= read) return;
    const part = `${read - write.start} of the ${write.end - write.start} bytes`;
    const line = `a write is split: ${host} has read only ${part} on connection ${connection.number}`;
    connection.splits.push(this.add('split', host, line));
  }

  #dialed(id: number, client: string, server: string, port: number): void {
    const number = this.#connections.size + 1;
    const direction = (): Direction => ({
      written: 0,
      read: 0,
      unread: [],
      writes: [],
      closing: null,
    });
    const line = `${client} opens connection ${number} to ${server}:${port}`;
    const connection: TrackedConnection = {
      number,
      client,
      server,
      entries: [this.add('dial', client, line)],
      messages: [],
      isBroken: false,
      splits: [],
      holders: new Set([client]),
      directions: [direction(), direction()],
      decoder: null,
      session: null,
      unanswered: [],
      connecting: null,
    };
    connection.connecting = this.#send(connection, 0, 'connect', `to port ${port}`);
    this.#connections.set(id, connection);
  }

  #wrote(connection: TrackedConnection, side: number, bytes: Buffer): void {
    const direction = connection.directions[side]!;
    const start = direction.written;
    direction.written += bytes.length;
    if (bytes.length === 0) return;
    direction.writes.push({ start, end: direction.written });
    if (side === 0 && direction.written === bytes.length) connection.session = sessionFor(bytes);
    if (connection.session !== null) {
      const messages =
        side === 0 ? this.#statements(connection, bytes) : this.#answers(connection, bytes);
      connection.messages.push(...messages);
      for (const message of messages)
        direction.unread.push({ message, start, end: direction.written });
      return;
    }

    if (side === 0) connection.decoder ??= decoderFor(bytes);
    const payload = (connection.decoder ?? plainData)(bytes, side === 0);
    if (payload === null) return;

    // A head and its body are often two writes.
    const last = direction.unread.at(-1);
    if (payload.type === 'data' && last?.message.sent.time === this.#moment.now) {
      last.message.detail = `${last.message.detail} ${payload.detail}`.slice(0, MAX_DETAIL);
      last.end = direction.written;
      last.message.isCut = last.end - last.start > MAX_DETAIL;
      if (last.message.size !== undefined) last.message.size = last.end - last.start;
      return;
    }
    const message = this.#send(connection, side, payload.type, payload.detail);
    message.isCut = bytes.length > MAX_DETAIL;
    connection.messages.push(message);
    direction.unread.push({ message, start, end: direction.written });
  }

  /** Records the size and queueing time of each message that begins in this segment. */
  #paced(
    { written, unread }: Direction,
    { length, unsent, queueTime }: Extract<TcpActivity, { type: 'paced' }>,
  ): void {
    const to = written - unsent;
    for (const { message, start, end } of unread) {
      if (start >= to) return;
      if (start < to - length) continue;
      message.size = end - start;
      message.waited = this.#moment.now + queueTime - message.sent.time;
    }
  }

  #statements(connection: TrackedConnection, bytes: Buffer): Message[] {
    return connection.session!.request(bytes).map((statement) => {
      const [verb = ''] = /^\w*/.exec(statement.text)!;
      const detail = statement.text.slice(verb.length).trimStart();
      const message = this.#send(connection, 0, verb.toUpperCase() || 'query', detail);
      message.statement = statement;
      connection.unanswered.push(message);
      return message;
    });
  }

  #answers(connection: TrackedConnection, bytes: Buffer): Message[] {
    return connection.session!.reply(bytes).map(({ statement, text, isError }) => {
      const message = this.#send(connection, 1, isError ? 'error' : 'result', text);
      message.isError = isError;
      // The server has skipped those before it, after an error.
      const position = connection.unanswered.findIndex((one) => one.statement === statement);
      const request = connection.unanswered.splice(0, position + 1).at(-1);
      if (request === undefined) return message;
      request.answer = message;
      message.request = request;
      return message;
    });
  }

  #woken({ unanswered: [waiting] }: TrackedConnection, { messages }: TrackedConnection): void {
    const waker = messages.findLast(
      ({ statement, read }) => statement !== undefined && read !== null,
    );
    // A session that waits for its own flush is also signalled, by NOTIFY.
    if (waiting?.read && waker && waiting.type !== 'COMMIT') waiting.waitedFor = waker;
  }

  #send(connection: LoggedConnection, side: number, type: string, detail: string): Message {
    const { client, server } = connection;
    const [from, to] = side === 0 ? [client, server] : [server, client];
    const message = {
      connection,
      from,
      to,
      type,
      detail,
      ordinal: 0,
      sent: this.now(),
      read: null,
    };
    this.addMessage(message);
    return message;
  }

  /** Inserts the message in order of sending, since a datagram may be recorded after later ones. */
  addMessage(message: Message): void {
    const key = `${message.from} ${message.to} ${message.type}`;
    if (message.datagram?.isCopy !== true) {
      message.ordinal = this.#counts.get(key) ?? 0;
      this.#counts.set(key, message.ordinal + 1);
    }
    const before = this.messages.findLastIndex(({ sent }) => sent.order <= message.sent.order);
    this.messages.splice(before + 1, 0, message);
  }

  arrived(message: Message | null): void {
    if (message === null || message.read !== null) return;
    message.read = this.now();
    this.arrivals.push(message);
  }

  /** A connection is idle after an answer. Requests on their way are unknown to its server. */
  #idle({ messages, server }: LoggedConnection, closer: string): string {
    const last = messages.findLast(({ from, read }) => from === closer || read !== null);
    if (last?.from !== server) return '';
    const silence = this.#moment.now - last.sent.time;
    return silence < IDLE ? '' : `, idle for ${seconds(silence)}`;
  }

  // --- files

  onFile(host: string, activity: FileActivity): void {
    const { type, path } = activity;
    const key = `${host} ${path}`;
    const known = this.#files.get(key);
    if (activity.type === 'lost') {
      const { cause } = activity;
      const entry = cause === 'failed fsync' ? known?.failedSync : known?.change;
      this.add('loss', host, `${host} ${lossText(activity)}: ${LOSS_CAUSES[cause]}`, entry);
      return;
    }

    const entry = this.add('file', host, `${host} ${fileText(activity)}`);
    if (type === 'synced') return;
    this.#files.delete(key);
    if (type === 'removed') return;
    const now = activity.type === 'renamed' ? activity.to : path;
    const latest = type === 'sync failed' ? { failedSync: entry } : { change: entry };
    this.#files.set(`${host} ${now}`, { ...known, ...latest });
  }
}

const VERBS = {
  created: 'creates',
  truncated: 'truncates',
  removed: 'removes',
  synced: 'syncs',
  'sync failed': 'fails to sync',
};

function fileText(activity: Exclude<FileActivity, { type: 'lost' }>): string {
  const { path } = activity;
  if (activity.type === 'wrote') return `writes ${activity.length} bytes to ${path}`;
  if (activity.type === 'renamed') return `renames ${path} to ${activity.to}`;
  return `${VERBS[activity.type]} ${path}`;
}

function lossText({ path, before, after }: Extract<FileActivity, { type: 'lost' }>): string {
  if (after === null) return `loses ${path}`;
  return `loses changes of ${path}${after === before ? '' : ` (${after} bytes instead of ${before})`}`;
}
