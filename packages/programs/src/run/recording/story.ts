/**
 * Selects what explains a violation: the operations that the rule names, their requests from
 * machine to machine, the connections and files that failed them, and the faults of these machines.
 * Programs do not say which request they work on, so it is inferred from values and times.
 */
import type { Diagnosis, FaultBar, RecordingHeader } from 'seedraft/sim';
import {
  type Conversation,
  type Entry,
  type Instant,
  type Journal,
  type Message,
  seconds,
} from './journal.ts';
import { wordsOf } from './named-operations.ts';
import type { Step, Transaction, Transactions } from './transactions.ts';

export interface FollowedOperation {
  readonly began: Entry;
  readonly ended: Entry | undefined;
  /** Of its input. */
  readonly values: readonly string[];
}

/** A time in which a machine works on an operation. */
interface Work {
  readonly machine: string;
  readonly from: Instant;
  readonly to: Instant | undefined;
  readonly values: readonly string[];
  /** The number of machines that have passed the request on. */
  readonly depth: number;
}

const MAX_DEPTH = 4;
const MAX_REQUESTS = 4;
const MAX_ENTRIES = 4;
const MAX_FAULTS = 6;
const MAX_DETAILS = 3;
const PREVIEW = 80;
/** In µs: what is this close follows directly, and a message that takes longer is late. */
const AT_ONCE = 1_000;
const LATE = 200_000;

export function preview(text: string): string {
  return text.length <= PREVIEW ? text : `${text.slice(0, PREVIEW - 1)}…`;
}

const contentOf = ({ type, detail }: Message): string => preview(`${type} ${detail}`.trimEnd());
const isRequest = ({ from, connection }: Message): boolean => from === connection.client;
const isDuring = ({ order }: Instant, { from, to }: Work): boolean =>
  order > from.order && order < (to?.order ?? Infinity);

export class Story {
  readonly #journal: Journal;
  readonly #entries = new Set<Entry>();
  readonly #messages = new Set<Message>();
  readonly #machines = new Set<string>();
  /** What became of requests, and why for the first of each. */
  readonly #fates = new Map<string, string>();

  readonly #transactions: Transactions;
  readonly #told = new Set<Transaction>();

  constructor(journal: Journal, transactions: Transactions) {
    this.#journal = journal;
    this.#transactions = transactions;
  }

  addOperation({ began, ended, values }: FollowedOperation): void {
    this.#add([began, ...(ended === undefined ? [] : [ended])]);
    this.#follow({ machine: began.machine, from: began, to: ended, values, depth: 0 });
  }

  /** A value that was stored in a database leads to others who worked on it, such as on a job. */
  addMentions(value: string): void {
    const mentions = this.#journal.messages.filter(
      ({ detail, read }) => read !== null && wordsOf(detail).includes(value),
    );
    if (!mentions.some((message) => this.#transactions.of(message) !== undefined)) return;
    const ends = [...mentions.slice(0, MAX_REQUESTS), ...mentions.slice(-MAX_REQUESTS)];
    for (const message of ends) this.#addMessage(message);
  }

  /** Adds the last things that a machine did, for a rule that is about it. */
  addMachine(machine: string): void {
    this.#machines.add(machine);
    const own = this.#journal.entries.filter((entry) => entry.machine === machine);
    for (const kind of ['expose', 'print', 'file', 'close']) {
      this.#add(own.filter((entry) => entry.kind === kind).slice(1 - MAX_ENTRIES));
    }
    const taken = this.#journal.messages.findLast(
      ({ to, read }) => to === machine && read !== null,
    );
    if (taken !== undefined) this.#addMessage(taken);
  }

  #add(entries: readonly Entry[]): void {
    for (const entry of entries) this.#entries.add(entry);
  }

  #addMessage(message: Message): void {
    const transaction = this.#transactions.of(message);
    if (transaction === undefined) this.#messages.add(message);
    else this.#told.add(transaction);
    this.#machines.add(message.from).add(message.to);
  }

  #follow(work: Work): void {
    const { machine, depth } = work;
    this.#machines.add(machine);
    const own = this.#journal.entries.filter(
      (one) => one.machine === machine && isDuring(one, work),
    );
    this.#add(own.filter(({ kind }) => kind === 'file').slice(0, 2 * MAX_ENTRIES));
    this.#add(own.filter(({ kind }) => kind === 'print').slice(0, MAX_ENTRIES));
    if (depth === MAX_DEPTH) return;

    const dialed = this.#journal.connections.filter(({ client }) => client === machine);
    const requests = requestsOf(dialed, work);
    for (const request of requests) this.#followRequest(request, work);

    const unused = dialed.filter(
      (one) => one.messages.length === 0 && isDuring(one.entries[0]!, work),
    );
    for (const connection of unused.slice(0, 2)) this.#addConnection(connection);
    if (requests.length === 0 && unused.length === 0) this.#addEarlier(dialed, work.to);
  }

  /** A machine asked nobody, which may be because of what became of its connections. */
  #addEarlier(dialed: readonly Conversation[], until: Instant | undefined): void {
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

  #followRequest(request: Message, work: Work): void {
    if (this.#messages.has(request)) return;
    const { connection, from, to, read } = request;
    const answer = answerTo(request);
    this.#addMessage(request);
    if (answer !== undefined) this.#addMessage(answer);
    if (read !== null && request.statement === undefined) {
      const depth = work.depth + 1;
      this.#follow({ machine: to, from: read, to: answer?.sent, values: work.values, depth });
    }
    // A statement's own reply may have come, and that of its COMMIT not.
    const last = this.#transactions.of(request)?.statements.at(-1) ?? request;
    if (last !== request) this.#followRequest(last, work);
    // Between servers, data of an unknown protocol may need no answer.
    if (answer?.read || (work.depth > 0 && request.type === 'data')) return;

    this.#addConnection(connection);
    const [, end] = connection.entries;
    const why = end === undefined ? '' : `: at ${seconds(end.time)} ${end.line}`;
    const fate = read === null ? `${to} never reads` : `${from} gets no answer to`;
    const what = `${fate} ${contentOf(request)}`;
    if (!this.#fates.has(what)) this.#fates.set(what, `${what}${why}.`);
  }

  #addConnection({ entries, server }: Conversation): void {
    this.#add(entries);
    this.#machines.add(server);
  }

  /** Adds the faults and restarts of the machines that took part, and returns the result. */
  told(faults: readonly FaultBar[], header: RecordingHeader): Pick<Diagnosis, 'steps' | 'details'> {
    const own = this.#journal.entries.filter(({ machine }) => this.#machines.has(machine));
    const lostFiles = own.filter(({ kind }) => kind === 'loss');
    const touched = lostFiles.filter(
      ({ cause }) => cause !== undefined && this.#entries.has(cause),
    );
    const losses = (touched.length > 0 ? touched : lostFiles).slice(-MAX_ENTRIES);
    this.#add(losses.flatMap((loss) => (loss.cause === undefined ? [loss] : [loss.cause, loss])));
    this.#add(own.filter(({ kind }) => kind === 'start').slice(-MAX_ENTRIES));

    const transactions = this.#transactions.withRelated(this.#told);
    const steps = [
      ...this.#entries,
      ...[...this.#messages].map(stepOf),
      ...transactions.flatMap((one) => this.#transactions.stepsOf(one)),
    ];
    const bars = this.#faultsOf(faults, Math.min(...steps.map(({ time }) => time)), header);
    const told = [...bars.map(stepOfFault), ...steps]
      .sort((one, other) => one.event - other.event || one.order - other.order)
      .map(({ event, line }) => ({ event, why: line }));
    // A file that none of the operations wrote may have nothing to do with the violation.
    const lost = touched.map(({ time, line }) => `At ${seconds(time)} ${line}.`);
    return {
      steps: told,
      details: [...lost.slice(-2), ...this.#fates.values()].slice(0, MAX_DETAILS),
    };
  }

  /** Prefers the faults that last into the story, and then the latest. */
  #faultsOf(
    faults: readonly FaultBar[],
    since: number,
    { violation }: RecordingHeader,
  ): FaultBar[] {
    const touching = faults.filter(({ name, members, isPending, event }) => {
      if (isPending || NO_FAULTS.has(name) || event > violation!) return false;
      // A failed lookup leaves no connection that would lead to its target.
      const isGeneral = members.length === 0 || name.startsWith('dns-');
      return isGeneral || members.some((member) => this.#machines.has(member));
    });
    const isOver = ({ to }: FaultBar): boolean => to !== null && to < since;
    return [...touching.filter(isOver), ...touching.filter((bar) => !isOver(bar))].slice(
      -MAX_FAULTS,
    );
  }
}

/** Reported like faults. Starts have entries of their own. */
const NO_FAULTS: ReadonlySet<string> = new Set(['start', 'healed']);

/** The requests that a machine made for an operation. */
function requestsOf(dialed: readonly Conversation[], work: Work): Message[] {
  const all = dialed
    .flatMap(({ messages }) => messages)
    .filter((message) => isRequest(message) && isDuring(message.sent, work))
    .sort((one, other) => one.sent.order - other.sent.order);
  const marked = all.filter(({ detail }) =>
    work.values.some((one) => wordsOf(detail).includes(one)),
  );
  if (marked.length > 0) return marked.slice(0, MAX_REQUESTS);
  if (work.depth === 0) return all.slice(-MAX_REQUESTS);

  // A server works for many at once, so only what follows directly from the request counts.
  const times = [work.from.time];
  const chain: Message[] = [];
  for (const request of all) {
    const { messages, entries } = request.connection;
    const { time } = messages[0] === request ? entries[0]! : request.sent;
    if (!times.some((one) => time >= one && time - one <= AT_ONCE)) continue;
    chain.push(request);
    times.push(answerTo(request)?.read?.time ?? Infinity);
  }
  return chain.length > 0 ? chain.slice(0, MAX_REQUESTS) : all.slice(0, 1);
}

function answerTo({ connection, read, statement, answer }: Message): Message | undefined {
  if (statement !== undefined) return answer;
  if (read === null) return undefined;
  return connection.messages.find((one) => !isRequest(one) && one.sent.order > read.order);
}

function stepOf(message: Message): Step {
  const { connection, from, to, sent, read } = message;
  const [content, on] = [contentOf(message), `on connection ${connection.number}`];
  if (read === null) {
    return { ...sent, line: `${from} sends ${content} ${on}, which ${to} never reads` };
  }
  const late = read.time - sent.time > LATE ? `, sent at ${seconds(sent.time)}` : '';
  return { ...read, line: `${to} receives ${content} from ${from} ${on}${late}` };
}

function stepOfFault({ name, sentence, event, from, to }: FaultBar): Step {
  const until = to === null ? '' : `, until ${seconds(to)}`;
  return { event, time: from, order: 0, line: `${name}: ${sentence}${until}` };
}
