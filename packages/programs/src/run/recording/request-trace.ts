/**
 * Traces a violation among programs: the operations that the rule names, their requests from host
 * to host, the connections and files that failed them, and the faults.
 * Programs do not say which request they work on, so it is inferred from values and times.
 */
import type { Diagnosis, FaultBar } from '../../../../../sim/src/index.ts';
import { linkWaitText, mentions, seconds } from '../../../../../sim/src/index.ts';
import { shortened } from '../../servers/sessions/session.ts';
import { datagramLine, datagramsDuring, mishapsOf } from './datagram-steps.ts';
import { type Delivery, isOneWay, whyUnread } from './delivery.ts';
import type { Entry, Instant, Journal, LoggedConnection, Message } from './journal.ts';
import {
  carriersOf,
  type Events,
  isAmongServers,
  isEmptyAnswer,
  rareLines,
  rareMessages,
} from './lost-write.ts';
import { shortSql } from './sql-text.ts';
import type { TimelineEntry, Transaction, Transactions } from './transactions.ts';

/** A time in which a host works on an operation. */
interface Span {
  readonly host: string;
  readonly from: Instant;
  readonly to: Instant | undefined;
  readonly values: readonly string[];
  /** The number of hosts that have passed the request on. */
  readonly depth: number;
  /**
   * Whether the operation failed or never ended, in which case a missing reply may be the cause.
   */
  readonly hasFailed: boolean;
}

const MAX_DEPTH = 4;
const MAX_REQUESTS = 4;
const MAX_ENTRIES = 4;
const MAX_FAULTS = 6;
const MAX_DETAILS = 3;
/**
 * The explanation of a failure shows a limited number of events, and drops the earliest ones. Stay
 * within this many events, so that the lost write is not dropped.
 */
const MAX_EVENTS = 39;
const MAX_SPLITS = 2;
const PREVIEW = 80;
/** In µs: what is this close follows directly, and a message that takes longer is late. */
const AT_ONCE = 1_000;
const LATE = 200_000;
/** In µs: a wait of this length is no longer explained by messages that are on their way. */
export const STUCK = 1_000_000;

export const preview = (text: string): string => shortened(text, PREVIEW);
const isRequest = ({ from, connection }: Message): boolean => from === connection.client;
const isDuring = ({ order }: Instant, { from, to }: Span): boolean =>
  order > from.order && order < (to?.order ?? Infinity);

export class RequestTrace {
  readonly #journal: Journal;
  readonly #entries = new Set<Entry>();
  /** For an entry that stands for its repetitions too: their number and their end. */
  readonly #repeats = new Map<Entry, string>();
  readonly #messages = new Set<Message>();
  readonly #hosts = new Set<string>();
  /** The first and last event of each traced operation that has ended. */
  readonly #operations: (readonly [began: number, ended: number])[] = [];
  /** When each traced operation began and ended. */
  readonly #times: (readonly [began: number, ended: number])[] = [];
  /** By request that got no answer: a sentence that says so, and why for its first attempt. */
  readonly #unanswered = new Map<string, string>();

  /** How far each value that the failed rule mentions has travelled between hosts. */
  readonly #deliveries: readonly Delivery[];

  readonly #transactions: Transactions;
  readonly #followed = new Set<Transaction>();
  /** For each time in which a host worked on an operation: all its statements. */
  readonly #sequences: (readonly Message[])[] = [];
  /**
   * Describes a lost write: its value, when it began, and the number of the event at which the
   * value was found missing.
   */
  #lost: {
    readonly value: string | undefined;
    readonly began: Instant;
    readonly end: number;
  } | null = null;

  constructor(journal: Journal, transactions: Transactions, deliveries: readonly Delivery[]) {
    this.#journal = journal;
    this.#transactions = transactions;
    this.#deliveries = deliveries;
  }

  /** `values` are those of its input. */
  addOperation(
    began: Entry,
    ended: Entry | undefined,
    values: readonly string[],
    hasFailed: boolean,
  ): void {
    this.#add([began, ...(ended === undefined ? [] : [ended])]);
    if (ended !== undefined) this.#operations.push([began.event, ended.event]);
    this.#times.push([began.time, ended?.time ?? began.time]);
    this.#follow({ host: began.host, from: began, to: ended, values, depth: 0, hasFailed });
    for (const message of datagramsDuring(this.#journal, began, ended)) {
      this.#addMessage(message);
      if (message.read === null) this.#addDoings(message.to);
    }
  }

  /** A value that was stored in a database leads to others who worked on it, such as on a job. */
  addValue(value: string): void {
    const found = this.#journal.messages.filter(
      ({ detail, read }) => read !== null && mentions(detail, value),
    );
    if (!found.some((message) => this.#transactions.of(message) !== undefined)) return;
    const ends = [...found.slice(0, MAX_REQUESTS), ...found.slice(-MAX_REQUESTS)];
    for (const message of ends) this.#addMessage(message);
  }

  /** Adds the first and last messages that `host` has read with all of these values in them. */
  addReadBy(host: string, values: readonly string[]): void {
    const found = this.#journal.messages.filter(
      ({ to, detail, read }) =>
        to === host && read !== null && values.every((value) => mentions(detail, value)),
    );
    const ends = [...found.slice(0, MAX_REQUESTS), ...found.slice(-MAX_REQUESTS)];
    for (const message of ends) this.#addMessage(message);
  }

  /**
   * Adds the messages that carried the traced values. Call this last: a message that is already
   * added would not be followed again as part of a request.
   */
  addDeliveries(): void {
    for (const { messages, lost } of this.#deliveries) {
      for (const message of messages) this.#addMessage(message);
      if (lost !== null) this.#addConnection(lost.connection);
    }
  }

  /**
   * Adds the messages that contain a lost write's value to the trace. `end` is the event at which
   * the value was found missing. Later, `explain` adds other events that led up to it.
   */
  addLostWrite(value: string | undefined, began: Instant, end: number): void {
    this.#lost = { value, began, end };
    if (value === undefined) return;
    for (const message of carriersOf(this.#journal, value, [began.event, end]))
      if (this.#transactions.of(message) === undefined) this.#addMessage(message);
  }

  /**
   * Removes routine messages from the trace: all empty replies between servers, and whatever was
   * sent before `since` on a connection that never broke.
   */
  dropRoutine(since: Instant): void {
    for (const message of this.#messages) {
      const { sent, read, connection } = message;
      const isEarly = sent.order < since.order && !connection.isBroken;
      if (isEarly || (read && isAmongServers(message) && isEmptyAnswer(message)))
        this.#messages.delete(message);
    }
    for (const { isBroken, entries } of this.#journal.connections)
      for (const entry of isBroken ? [] : entries)
        if (entry.order < since.order) this.#entries.delete(entry);
  }

  /** Adds the last actions and the lost or duplicated datagrams of a host that the rule names. */
  addHost(host: string): void {
    this.#addDoings(host);
    for (const message of mishapsOf(this.#journal, host)) this.#addMessage(message);
  }

  /** Adds the first of several entries that tell the same, with their number. */
  addRepeated(entries: readonly Entry[]): void {
    const [first, ...others] = entries;
    this.#entries.add(first!);
    const last = others.at(-1);
    if (last === undefined) return;
    // An operation's end is kept, since its beginning may be shown.
    for (const other of others) if (other.kind === 'print') this.#entries.delete(other);
    this.#repeats.set(first!, ` (${entries.length} times, the last at ${seconds(last.time)})`);
  }

  /**
   * Adds the latest connection that a host still holds although the other side is long gone, and
   * returns a sentence about it. `now` is the end of the run.
   */
  addHalfOpen(host: string, now: number): string[] {
    for (const connection of this.#journal.connections.toReversed()) {
      const { number, client, server, holders, entries, messages } = connection;
      const peer = host === client ? server : client;
      // Without a message, the connection may never have been established.
      if (!holders.has(host) || holders.has(peer) || !messages.some(({ read }) => read)) continue;
      const end =
        entries.slice(1).findLast((entry) => entry.host === peer) ??
        this.#journal.entries.find(
          (one) => one.kind === 'down' && one.host === peer && one.order > entries[0]!.order,
        );
      if (end === undefined || now - end.time < STUCK) continue;
      this.#addConnection(connection);
      return [
        `${host} still holds connection ${number}, which is half-open: at ${seconds(end.time)} ${end.line}, and ${host} never learns of it.`,
      ];
    }
    return [];
  }

  /** Returns the last reads that ended within a write: on traced connections, and on any. */
  splitReads(): Diagnosis['steps'] {
    const statements = [...this.#followed].flatMap((one) => one.statements);
    const traced = new Set([...this.#messages, ...statements].map(({ connection }) => connection));
    const all = this.#journal.entries.filter(({ kind }) => kind === 'split');
    const near = [...traced]
      .flatMap(({ splits }) => splits)
      .sort((one, other) => one.order - other.order);
    const last = all.findLast(({ host }) => this.#hosts.has(host)) ?? all.at(-1) ?? [];
    const chosen = new Set([near.slice(-MAX_SPLITS), last].flat());
    return Array.from(chosen, ({ event, line }) => ({ event, why: line }));
  }

  /** Adds the last things that a host did. */
  #addDoings(host: string): void {
    this.#hosts.add(host);
    const own = this.#journal.entries.filter((entry) => entry.host === host);
    const ofKind = (wanted: string): Entry[] => own.filter(({ kind }) => kind === wanted);
    const exposed = changesAmong(ofKind('expose'), exposedName);
    for (const same of repetitionsIn(ofKind('print')).slice(1 - MAX_ENTRIES))
      this.addRepeated(same);
    for (const entries of [exposed, ...['file', 'close', 'raft'].map(ofKind)])
      this.#add(entries.slice(1 - MAX_ENTRIES));
    // Keep the last change of each exposed value, so that a busy value does not crowd out others.
    const latest = new Map(exposed.map((entry) => [exposedName(entry), entry]));
    this.#add([...latest.values()].slice(-MAX_ENTRIES));
    const taken = this.#journal.messages.findLast(({ to, read }) => to === host && read !== null);
    if (taken !== undefined) this.#addMessage(taken);
  }

  #add(entries: readonly Entry[]): void {
    for (const entry of entries) this.#entries.add(entry);
  }

  #addMessage(message: Message): void {
    const transaction = this.#transactions.of(message);
    if (transaction === undefined) this.#messages.add(message);
    else this.#followed.add(transaction);
    this.#hosts.add(message.from).add(message.to);
  }

  #follow(span: Span): void {
    const { host, depth } = span;
    this.#hosts.add(host);
    const own = this.#journal.entries.filter((one) => one.host === host && isDuring(one, span));
    this.#add(own.filter(({ kind }) => kind === 'file').slice(0, 2 * MAX_ENTRIES));
    this.#add(own.filter(({ kind }) => kind === 'print').slice(0, MAX_ENTRIES));
    if (depth === MAX_DEPTH) return;

    const dialed = this.#journal.connections.filter(({ client }) => client === host);
    const sent = dialed
      .flatMap(({ messages }) => messages)
      .filter((message) => isRequest(message) && isDuring(message.sent, span))
      .sort((one, other) => one.sent.order - other.sent.order);
    const requests = requestsOf(sent, span);
    const certain = depth === 0 ? sent : chainOf(sent, span, 0, requests);
    this.#sequences.push(certain.filter(({ statement }) => statement !== undefined));
    for (const request of requests) this.#followRequest(request, span);

    const unused = dialed.filter(
      (one) => one.messages.length === 0 && isDuring(one.entries[0]!, span),
    );
    for (const connection of unused.slice(0, 2)) this.#addConnection(connection);
    if (requests.length === 0 && unused.length === 0) this.#addEarlier(dialed, span.to);
  }

  /** A host asked nobody, which may be because of what became of its connections. */
  #addEarlier(dialed: readonly LoggedConnection[], until: Instant | undefined): void {
    const isBefore = ({ order }: Instant): boolean => order < (until?.order ?? Infinity);
    const earlier = dialed.filter(({ entries }) => isBefore(entries[0]!));
    const broken = earlier.filter(({ isBroken }) => isBroken);
    for (const connection of [...broken.slice(-1), ...earlier.slice(-1)]) {
      this.#addConnection(connection);
      const sent = connection.messages.filter((message) => isBefore(message.sent));
      const unread = sent.filter(({ read }) => read === null);
      const last = sent.filter(({ read }) => read !== null).slice(-2);
      for (const message of [...last, ...unread.slice(0, 2)]) this.#addMessage(message);
    }
  }

  #followRequest(request: Message, span: Span): void {
    if (this.#messages.has(request)) return;
    const { connection, from, to, read } = request;
    const answer = answerTo(request);
    this.#addMessage(request);
    if (answer !== undefined) this.#addMessage(answer);
    if (read !== null && request.statement === undefined) {
      const depth = span.depth + 1;
      this.#follow({ ...span, host: to, from: read, to: answer?.sent, depth });
    }
    // A statement's own reply may have come, and that of its COMMIT not.
    const last = this.#transactions.of(request)?.statements.at(-1) ?? request;
    if (last !== request) this.#followRequest(last, span);
    // In an unknown protocol, assume that a message needed a reply only if it was never read or its
    // operation failed.
    const isAwaited = !isOneWay(request) || (span.depth === 0 && (span.hasFailed || read === null));
    if (answer?.read || !isAwaited) return;

    this.#addConnection(connection);
    // The message may have been resent, and `#deliveries` already describes all attempts.
    if (isOneWay(request) && this.#deliveries.length > 0) return;
    const outcome = read === null ? `${to} never reads` : `${from} gets no answer to`;
    const what = `${outcome} ${contentOf(request)}`;
    if (!this.#unanswered.has(what)) this.#unanswered.set(what, `${what}${whyUnread(request)}.`);
  }

  #addConnection({ entries, server }: LoggedConnection): void {
    this.#add(entries);
    this.#hosts.add(server);
  }

  /** Adds faults and restarts, and returns the result. `brokenAt` is the time of the violation. */
  explain(faults: readonly FaultBar[], brokenAt: number): Pick<Diagnosis, 'steps' | 'details'> {
    const end = this.#lost?.end ?? Infinity;
    const own = this.#journal.entries.filter(
      ({ host, event }) => this.#hosts.has(host) && event <= end,
    );
    const lostFiles = own.filter(({ kind }) => kind === 'loss');
    const touched = lostFiles.filter(
      ({ cause }) => cause !== undefined && this.#entries.has(cause),
    );
    const losses = (touched.length > 0 ? touched : lostFiles).slice(-MAX_ENTRIES);
    this.#add(losses.flatMap((loss) => (loss.cause === undefined ? [loss] : [loss.cause, loss])));
    const starts = own.filter(({ kind }) => kind === 'start').slice(-MAX_ENTRIES);
    this.#add(starts);
    this.#addAdjacentLines(own.filter(({ kind }) => kind === 'print'));

    const values = [...this.#deliveries, this.#lost].flatMap((one) => one?.value ?? []);
    const steps = [
      ...Array.from(this.#entries, (one) => ({
        ...one,
        line: one.line + (this.#repeats.get(one) ?? ''),
      })),
      ...[...this.#messages].map((message) => stepOf(message, values)),
      ...this.#transactions.stepsOf(this.#followed, this.#sequences),
    ].filter(({ event }) => event <= end);
    const since = Math.min(...steps.map(({ time }) => time));
    const bars = [
      ...new Set([
        ...this.#faultsOf(faults, since),
        ...this.#active(faults, brokenAt),
        ...starts.flatMap(({ cause }) => (cause === undefined ? [] : faultsBehind(cause, faults))),
      ]),
    ];
    const sorted = this.#withRareSteps([...bars.map(stepOfFault), ...steps], bars)
      .sort((one, other) => one.event - other.event || one.order - other.order)
      .map(({ event, line }) => ({ event, why: line }));
    // A file that none of the operations wrote may have nothing to do with the violation.
    const lost = touched.map(({ time, line }) => `At ${seconds(time)} ${line}.`);
    const delivered = this.#deliveries.map(({ sentence }) => sentence);
    return {
      steps: sorted,
      details: [...lost.slice(-2), ...delivered, ...this.#unanswered.values()].slice(
        0,
        MAX_DETAILS,
      ),
    };
  }

  /** A line may mislead without the others of its event. Of many, those about errors are kept. */
  #addAdjacentLines(printed: readonly Entry[]): void {
    const shown = printed.filter((entry) => this.#entries.has(entry));
    for (const event of new Set(shown.map((entry) => entry.event))) {
      const isNew = ({ line }: Entry): boolean =>
        !shown.some((one) => one.line === line && (one.event === event || this.#repeats.has(one)));
      const others = changesAmong(
        printed.filter((one) => one.event === event && isNew(one)),
        () => '',
      );
      const errors = others.filter(({ line }) => ERROR.test(line));
      this.#add([...new Set([...errors, ...others])].slice(0, MAX_ENTRIES - 1));
    }
  }

  /**
   * If a read has missed a write, adds rare log lines and messages from before that read, until the
   * trace has MAX_EVENTS events. Some may be older than the write, because an earlier fault may
   * have left two leaders.
   */
  #withRareSteps(steps: TimelineEntry[], faults: readonly FaultBar[]): TimelineEntry[] {
    if (this.#lost === null) return steps;
    const { began, end } = this.#lost;
    const starts = faults.filter((fault) => this.#isBetween(fault)).map(({ event }) => event);
    const events: Events = [Math.min(began.event, ...starts), end];
    const linesIn = (within: Events): Entry[] =>
      rareLines(this.#journal, within).filter((entry) => !this.#entries.has(entry));
    const earlier = linesIn([Math.min(...faults.map(({ event }) => event)), events[0] - 1]);
    const rare = [
      ...linesIn(events),
      ...rareMessages(this.#journal, events)
        .filter((message) => !this.#messages.has(message))
        .map((message) => stepOf(message, [])),
      ...earlier.slice(0, MAX_ENTRIES),
    ];
    const room = MAX_EVENTS - new Set(steps.map(({ event }) => event)).size;
    return [...steps, ...rare.slice(0, Math.max(0, room))];
  }

  /** Whether a fault was active at any time between a lost write and the read that missed it. */
  #isBetween({ event, from, to, isLasting }: FaultBar): boolean {
    if (this.#lost === null) return false;
    return (
      event <= this.#lost.end && (to ?? (isLasting ? Infinity : from)) >= this.#lost.began.time
    );
  }

  /**
   * Returns the faults in force during a traced operation or at the violation, on whatever host. A
   * request does not visit a host behind a broker or a queue, and still depends on it.
   */
  #active(faults: readonly FaultBar[], brokenAt: number): FaultBar[] {
    const end = this.#lost?.end ?? Infinity;
    const times = [...this.#times, ...(this.#lost === null ? [[brokenAt, brokenAt] as const] : [])];
    const healedAt = faults.find(({ name }) => name === 'healed')?.from ?? Infinity;
    return faults.filter(({ name, isPending, event, from, to, isLasting }) => {
      if (isPending || NO_FAULTS.has(name) || event > end) return false;
      const until = Math.max(from, Math.min(to ?? (isLasting ? Infinity : from), healedAt));
      return times.some(([began, ended]) => from <= ended && until >= began);
    });
  }

  /**
   * Prefers the faults that struck a traced connection or during a traced operation, then those
   * that last into the trace.
   */
  #faultsOf(faults: readonly FaultBar[], since: number): FaultBar[] {
    const end = this.#lost?.end ?? Infinity;
    const touching = faults.filter((fault) => {
      const { name, members, isPending, event } = fault;
      if (isPending || NO_FAULTS.has(name) || event > end) return false;
      return this.#isBetween(fault) || this.#touches(name, members);
    });
    const struck = new Set(
      [...this.#entries].filter(({ kind }) => kind === 'close').map(({ event }) => event),
    );
    const rankOf = (fault: FaultBar): number => {
      const { name, event, to } = fault;
      if (struck.has(event) || (OUTAGE.test(name) && this.#isBetween(fault))) return 3;
      if (name === 'traffic-cut' || (to !== null && to < since)) return 0;
      return this.#operations.some(([began, ended]) => began <= event && event <= ended) ? 2 : 1;
    };
    // The effect of a fault on another host can outlast the fault, as when it has lost a job.
    const others = faults.filter(
      (one) =>
        !touching.includes(one) && !one.isPending && !NO_FAULTS.has(one.name) && one.event <= end,
    );
    return [...others, ...touching.sort((one, other) => rankOf(one) - rankOf(other))].slice(
      -MAX_FAULTS,
    );
  }

  #touches(fault: string, members: readonly string[]): boolean {
    // A failed lookup leaves no connection that would lead to its target.
    const isGeneral = members.length === 0 || fault.startsWith('dns-');
    return isGeneral || members.some((member) => this.#hosts.has(member));
  }
}

const exposedName = ({ line }: Entry): string => line.split(': ', 1)[0]!;

/** Leaves out each entry that only repeats the one before it with the same key. */
function changesAmong(entries: readonly Entry[], key: (entry: Entry) => string): Entry[] {
  const latest = new Map<string, string>();
  return entries.filter((entry) => {
    const isChange = latest.get(key(entry)) !== entry.line;
    latest.set(key(entry), entry.line);
    return isChange;
  });
}

/** Groups equal lines that follow each other. */
function repetitionsIn(entries: readonly Entry[]): Entry[][] {
  const groups: Entry[][] = [];
  for (const entry of entries) {
    const last = groups.at(-1);
    if (last?.[0]?.line === entry.line) last.push(entry);
    else groups.push([entry]);
  }
  return groups;
}

/** Returns what has ended a process: a crash, or an exit with the signal that led to it. */
function faultsBehind(down: Entry, faults: readonly FaultBar[]): FaultBar[] {
  const struck = faults.filter(({ name, isPending }) => !isPending && !NO_FAULTS.has(name));
  const signal = struck.findLast(
    ({ sentence, members, event, from, to }) =>
      SIGNAL.test(sentence) &&
      members.includes(down.host) &&
      event <= down.event &&
      (to ?? from) >= down.time,
  );
  return struck.filter((fault) => fault === signal || fault.event === down.event);
}

const SIGNAL = /\bSIG[A-Z]+\b/;
const ERROR = /err|fail|fatal|exception|warn/i;

/** The faults after which another host may take over. */
const OUTAGE = /^(partition|clog|swizzle|pause|hang|failover|crash)/;

/** Reported like faults. Starts have entries of their own. */
const NO_FAULTS: ReadonlySet<string> = new Set(['start', 'ready', 'healed']);

/** Of all requests of a host in that time, the first or last that it made for an operation. */
function requestsOf(all: readonly Message[], span: Span): readonly Message[] {
  const matching = all.filter(({ detail }) => span.values.some((one) => mentions(detail, one)));
  if (matching.length > 0) return matching.slice(0, MAX_REQUESTS);
  if (span.depth === 0) return all.slice(-MAX_REQUESTS);
  const chain = chainOf(all, span, AT_ONCE, []);
  return chain.length > 0 ? chain.slice(0, MAX_REQUESTS) : all.slice(0, 1);
}

/**
 * A server works for many at once, so only what follows `within` µs of the request, or of the
 * answer to one in the chain, counts. The `known` requests belong to it in any case.
 */
function chainOf(
  all: readonly Message[],
  span: Span,
  within: number,
  known: readonly Message[],
): readonly Message[] {
  const times = [span.from.time];
  const chain: Message[] = [];
  for (const request of all) {
    const { messages, entries } = request.connection;
    const { time } = messages[0] === request ? entries[0]! : request.sent;
    if (!known.includes(request) && !times.some((one) => time >= one && time - one <= within))
      continue;
    chain.push(request);
    times.push(answerTo(request)?.read?.time ?? Infinity);
  }
  return chain;
}

function answerTo({ connection, read, statement, answer }: Message): Message | undefined {
  if (statement !== undefined) return answer;
  if (read === null) return undefined;
  return connection.messages.find((one) => !isRequest(one) && one.sent.order > read.order);
}

/** Describes a message. A long one is cut to an excerpt that shows the first match of `values`. */
function contentOf({ type, detail, statement }: Message, values: readonly string[] = []): string {
  if (statement) return shortSql(statement.text, PREVIEW);
  const whole = `${type} ${detail}`.trimEnd();
  const short = preview(whole);
  const value = values.find((one) => mentions(detail, one));
  if (value === undefined || mentions(short, value)) return short;
  return `${short}${preview(value)}${whole.endsWith(value) ? '' : '…'}`;
}

function stepOf(message: Message, values: readonly string[]): TimelineEntry {
  const { connection, from, to, sent, read } = message;
  const [content, on] = [contentOf(message, values), `on connection ${connection.number}`];
  if (message.datagram) return { ...(read ?? sent), line: datagramLine(message, content) };
  if (read === null) {
    return { ...sent, line: `${from} sends ${content} ${on}, which ${to} never reads` };
  }
  const late =
    read.time - sent.time > LATE ? `, sent at ${seconds(sent.time)}${linkWaitText(message)}` : '';
  return { ...read, line: `${to} receives ${content} from ${from} ${on}${late}` };
}

function stepOfFault({ name, sentence, event, from, to }: FaultBar): TimelineEntry {
  const until = to === null ? '' : `, until ${seconds(to)}`;
  return { event, time: from, order: 0, line: `${name}: ${sentence}${until}` };
}
