/**
 * Records a run of programs for explanations and reports, in the format used for protocols. Hosts
 * are the members, and what their programs write to connections or send as datagrams are the
 * messages. Segments occur only as the inputs of events.
 */
import { stripVTControlCharacters } from 'node:util';
import type {
  Choice,
  Observer,
  Plan,
  RecordedEvent,
  RecordedMessage,
  RecordedOperation,
  Recording,
  RunResult,
} from '../../../../../sim/src/index.ts';
import {
  EventNotes,
  eventRecorder,
  FaultLog,
  fieldsIn,
  fieldValue,
  headerOf,
  type Invocation,
  MessageLog,
  messageLine,
  StateLog,
  shown,
  userPatch,
  waitingOperations,
  withSubject,
} from '../../../../../sim/src/index.ts';
import type { SeenOperation } from '../../define.ts';
import { type Packet, PROGRAM_WIRE } from '../../kernel/wire.ts';
import { RACE } from '../races/search.ts';
import type { ProgramsSystem } from '../system.ts';
import { coreNotes } from './core-notes.ts';
import { DatagramLog } from './datagrams.ts';
import { deliveryOf, valuesIn } from './delivery.ts';
import { type Entry, Journal, type Message } from './journal.ts';
import { logPreview } from './log-preview.ts';
import { lostWriteOf, SMALL_NUMBER } from './lost-write.ts';
import { raceDiagnosis } from './race-diagnosis.ts';
import { preview, RequestTrace, STUCK } from './request-trace.ts';
import { shortSql } from './sql-text.ts';
import { Transactions } from './transactions.ts';

type Mutable<T> = { -readonly [K in keyof T]: T[K] };

/** The number of printed lines shown in a host's state. */
const LINES = 8;

const NO_ROLE = { role: 'follower', term: 0, votedFor: null, leader: null } as const;

class ProgramNotes extends EventNotes {
  readonly #operations = new Map<number, Mutable<Invocation>>();

  begin(seen: SeenOperation): void {
    const operation = invocationOf(seen, this.moment.now);
    this.#operations.set(seen.id, operation);
    this.onInvoke(operation);
  }

  end({ id, outcome, output }: SeenOperation): void {
    const operation = this.#operations.get(id)!;
    operation.outcome = outcome === 'ok' ? 'ok' : 'info';
    operation.output = output;
    this.onComplete(operation);
  }

  note({ event, host, line }: Entry): void {
    this.at(event).push({ type: 'note', member: host, line });
  }
}

function invocationOf(
  { id, client, name, input }: SeenOperation,
  now: number,
): Mutable<Invocation> {
  return {
    id,
    client,
    process: 0,
    f: name,
    readOnly: false,
    invokedAt: now,
    invoked: id,
    input: typeof input === 'object' ? input : { input },
    returned: Infinity,
    outcome: 'open',
    output: undefined,
  };
}

export class ProgramRecorder {
  /** Gets each event as soon as it is complete. */
  onEvent: ((event: RecordedEvent) => void) | null = null;
  readonly #plan: Plan;
  readonly #system: ProgramsSystem;
  readonly #hostName: (endpoint: number) => string;
  readonly #notes: ProgramNotes;
  readonly #states: StateLog;
  readonly #faults: FaultLog;
  readonly #segments: MessageLog;
  readonly #journal: Journal;
  /** By operation: the entries of its start and its end. */
  readonly #operations = new Map<number, [Entry, Entry?]>();
  readonly #lines = new Map<string, string[]>();
  readonly #choices: Choice[] = [];
  readonly #events: RecordedEvent[] = [];
  readonly #recordEvent: ReturnType<typeof eventRecorder>;
  /** How many of the journal's entries and arrivals have been assigned to a recorded event. */
  #completed = { entries: 0, arrivals: 0 };

  constructor(plan: Plan, system: ProgramsSystem) {
    const { world } = system;
    this.#plan = plan;
    this.#system = system;
    this.#hostName = (id) => world.members[id - 1]?.name ?? 'an unknown address';

    const moment = {
      get event() {
        return world.choices.events - 1;
      },
      get now() {
        return world.now;
      },
    };
    this.#notes = new ProgramNotes(moment);
    this.#states = new StateLog(moment);
    this.#faults = new FaultLog(moment, false);
    this.#journal = new Journal(moment, this.#hostName);

    const content = (packet: unknown) => ({ detail: packetText(packet as Packet), facts: {} });
    const contents = { types: PROGRAM_WIRE.types, member: content, client: content };
    this.#segments = new MessageLog(moment, contents, this.#hostName);
    this.#recordEvent = eventRecorder(this.#choices, this.#segments, this.#notes, this.#hostName);
  }

  observers(): readonly Observer[] {
    const { world, seen, drivers } = this.#system;
    const [notes, journal] = [this.#notes, this.#journal];

    if (drivers !== null) drivers.earlyObserver = coreNotes(this.#states, journal);
    const datagrams = new DatagramLog(world, journal, this.#segments);
    world.network.trace = datagrams;
    world.udpObservers.push((host, datagram, did) => datagrams.onUdp(host, datagram, did));
    world.tcpObservers.push((host, connection, did) => journal.onTcp(host, connection, did));
    for (const { files, name } of world.members)
      files.disk.observer = (did) => journal.onFile(name, did);

    world.earlyObserver = {
      onEvent: (choice) => {
        this.#completeEvent();
        this.#choices.push(choice);
      },
      onStart: (host) => {
        const line = `${host.name} starts`;
        notes.did({ type: 'start', member: host.name, line });
        if (host.boots > 0) journal.onRestart(host.name, line);
        this.#faults.onBoot(host);
        // A program has no role or term until it creates its core.
        this.#states.note(host.name, { status: 'up', ...(drivers && NO_ROLE) });
      },
      onEnd: (host) => {
        notes.downs(host.name);
        journal.onDown(host.name);
        this.#faults.onCrash(host);
        this.#states.note(host.name, { status: 'down' });
      },
      onPrint: (host, printed) => {
        const line = stripVTControlCharacters(printed);
        notes.did({ type: 'note', member: host.name, line: `${host.name} prints: ${line}` });
        journal.add('print', host.name, `${host.name} prints: ${logPreview(line)}`);
        const lines = [...(this.#lines.get(host.name) ?? []), line].slice(-LINES);
        this.#lines.set(host.name, lines);
        this.#show(host.name);
      },
    };

    seen.earlyObserver = {
      onInvoke: (operation) => {
        const { id, client, name, input } = operation;
        const call = input === null ? name : `${name} ${shown(input, 60)}`;
        const line = `${client} begins operation ${id} (${call})`;
        notes.begin(operation);
        this.#operations.set(id, [journal.add('operation', client, line)]);
      },
      onComplete: (operation) => {
        const { id, client, outcome, output, error } = operation;
        const end = outcome === 'ok' ? `returns ${shown(output, 100)}` : `fails: ${error}`;
        const entry = journal.add('operation', client, `operation ${id} of ${client} ${end}`);
        notes.end(operation);
        if (outcome !== 'ok') notes.note(entry);
        this.#operations.get(id)![1] = entry;
      },
      onExpose: (host, name, value) => {
        journal.add('expose', host, `${host} exposes ${name}: ${latestOf(value)}`);
        this.#show(host);
      },
    };
    return [notes, this.#faults];
  }

  /** Records a host's exposed values and its latest printed lines. */
  #show(name: string): void {
    const exposed = Object.entries(this.#system.seen.exposed[name] ?? {});
    const fields = Object.fromEntries([
      ...exposed.map(([key, value]) => [key, shown(value)]),
      ...(this.#lines.get(name) ?? []).map((line, index) => [`log ${index + 1}`, line]),
    ]);
    const own = userPatch(this.#states.known(name).own, { fields, records: {} });
    if (own !== null) this.#states.note(name, { own });
  }

  /** Records the event that has run last. Call it once for each event, when that is complete. */
  #completeEvent(): void {
    const number = this.#events.length;
    const choice = this.#choices[number];
    if (choice === undefined) return;
    const { entries, arrivals } = this.#journal;
    const done = this.#completed;
    for (const entry of entries.slice(done.entries))
      if (NOTED.has(entry.kind)) this.#notes.note(entry);
    const read = arrivals
      .slice(done.arrivals)
      .sort((one, other) => one.sent.order - other.sent.order);
    this.#completed = { entries: entries.length, arrivals: arrivals.length };
    if (read.length > 0)
      this.#notes.asked.set(
        number,
        read.map(({ sent }) => sent.event),
      );

    const event = this.#recordEvent(choice, number);
    // The engine's name for this event would be taken for the input of a core.
    const isFileOperation = event.kind === 'Persisted' && this.#system.drivers !== null;
    const what = isFileOperation
      ? `${event.where} completes a file operation`
      : read[0] === undefined
        ? event.what
        : messageLine(this.#recorded(read[0], 0));
    this.#events.push({ ...event, what });
    this.onEvent?.(this.#events[number]!);
  }

  /** Records the last event. Call this when the run has ended. */
  finish(): void {
    this.#completeEvent();
  }

  recording(result: RunResult): Recording {
    const [notes, events] = [this.#notes, this.#events];
    const transactions = new Transactions(this.#journal.messages);
    const messages = this.#journal.messages.map((one, id) => this.#recorded(one, id, transactions));
    const operations = notes.operations([]);
    const { members } = this.#system.world;
    const protocol = { name: 'programs', messages: [...new Set(messages.map(({ type }) => type))] };
    const header = headerOf(this.#plan, result, notes, { members, protocol });

    const recording = {
      header: {
        ...header,
        clients: 0,
        ...(this.#system.drivers && { drivers: this.#system.drivers.hosts }),
      },
      events,
      messages,
      states: this.#states.changes,
      faults: this.#faults.bars,
      operations,
    };
    const [race] = result.rule === RACE ? result.races!.findings : [];
    if (race !== undefined) {
      const diagnosis = raceDiagnosis(race, header.violation!);
      return { ...recording, header: { ...recording.header, diagnosis } };
    }
    return header.violation === null
      ? recording
      : this.#traced(withSubject(recording, result), result, transactions);
  }

  /**
   * Converts a message for the recording. Database details are included only with `transactions`.
   */
  #recorded(message: Message, id: number, transactions?: Transactions): RecordedMessage {
    const { connection, from, to, type, ordinal, detail, sent, read, statement, size, waited } =
      message;
    const text = statement
      ? shortSql(statement.text).replace(/^\w*/, '').trimStart()
      : preview(detail);
    const { isCopy = false, lost = null, destination } = message.datagram ?? {};
    const route = destination ? `to ${destination}` : `connection ${connection.number}`;
    return {
      id,
      from,
      to: this.#system.world.members.some(({ name }) => name === to) ? to : from,
      type,
      ordinal,
      isCopy,
      detail: `${text} (${route})`.trimStart(),
      facts: {
        ...(transactions && factsOf(message, transactions)),
        ...(size !== undefined && { size, waited: waited! }),
      },
      sentBy: sent.event,
      sentAt: sent.time,
      arrivesAt: read?.time ?? null,
      deliveredAt: read?.event ?? null,
      lost,
    };
  }

  /** Adds the trace of the subject's requests as the diagnosis, which `record` completes. */
  #traced(recording: Recording, result: RunResult, transactions: Transactions): Recording {
    const { subject, impossible } = result;
    const { header, operations, faults } = recording;
    const { about, identifiers = [], isJudgedAtEnd, violation } = header;
    const named = valuesIn(header.sentence!, about.values ?? [], header.members);
    const deliveries = (subject ? [] : about.members).flatMap((host) =>
      named.flatMap((value) => deliveryOf(this.#journal, value, host) ?? []).slice(0, 1),
    );
    const trace = new RequestTrace(this.#journal, transactions, deliveries);

    // A user's end-of-run rule is assumed to concern the last operations, unless its message names a
    // value that should have reached a host.
    const last =
      isJudgedAtEnd && !subject && deliveries.length === 0 ? lastOperations(recording) : [];
    const lost = deliveries.length === 0 ? lostWriteOf(recording, result) : null;
    const followed =
      lost && impossible
        ? [lost.write, lost.read]
        : operations
            .filter((one) => about.operations.includes(one.id) || last.includes(one))
            .slice(-MAX_OPERATIONS);
    for (const { id, input, outcome } of followed) {
      const [began, ended] = this.#operations.get(id)!;
      const fields = fieldsIn(input, 'input');
      trace.addOperation(began, ended, fields.map(fieldValue), outcome !== 'ok');
      const values = fields.filter((field) => identifiers.includes(field)).map(fieldValue);
      for (const value of values) if (!SMALL_NUMBER.test(value)) trace.addValue(value);
    }

    for (const { id } of last) {
      const failures = this.#failuresUpTo(id);
      if (failures.length > 1) trace.addRepeated(failures);
    }

    // A user's rule is also checked when a host exposes a value.
    const exposed = this.#journal.entries.findLast(({ kind }) => kind === 'expose');
    const isExposed = exposed && !subject && (followed.length === 0 || exposed.event === violation);
    for (const host of [...about.members, ...(isExposed ? [exposed.host] : [])])
      trace.addHost(host);
    // The last request alone does not explain a rule that compares it with an earlier one.
    if (isExposed && named.length > 0 && deliveries.length === 0)
      trace.addReadBy(exposed.host, [...named, ...(header.sentence!.match(LONG_NUMBERS) ?? [])]);
    trace.addDeliveries();
    if (lost !== null) {
      const [began] = this.#operations.get(lost.write.id)!;
      const [, ended] = this.#operations.get(lost.read.id)!;
      trace.addLostWrite(lost.value, began, (impossible && ended?.event) ?? violation!);
      if (impossible) trace.dropRoutine(began);
    }

    const clients = followed.map(({ client }) => client);
    const blamed = about.members.length > 0 ? about.members : clients;
    const stuck = header.verdict === 'liveness' ? blamed : [];
    const halfOpen = [...new Set(stuck)].flatMap((host) =>
      trace.addHalfOpen(host, header.simulatedMicros),
    );

    const { steps, details } = trace.explain(faults, recording.events[violation!]?.time ?? 0);
    const diagnosis = {
      steps,
      details: [...details, ...halfOpen.slice(0, 1), ...this.#system.knownCrashes.sentences()],
      headline: header.sentence!,
      kind: header.rule!,
      event: violation!,
      subject: null,
      isComplete: true,
      states: [],
      history: [],
    };
    const { splitsOnlyKnownProtocols } = this.#journal;
    const splits = { splitReads: trace.splitReads(), splitsOnlyKnownProtocols };
    return { ...recording, header: { ...header, diagnosis, ...splits } };
  }

  /** Returns the ends of a host's operations that have failed in a row like this one, up to it. */
  #failuresUpTo(id: number): Entry[] {
    const { operations } = this.#system.seen;
    const { client, name, error } = operations[id - 1]!;
    if (error === null) return [];
    const ended = operations
      .slice(0, id)
      .filter((one) => one.client === client && one.name === name && one.outcome !== 'open');
    const first = ended.findLastIndex((one) => one.error !== error) + 1;
    return ended.slice(first).map((one) => this.#operations.get(one.id)![1]!);
  }
}

const MAX_OPERATIONS = 6;
/** Numbers that are more likely dates or ids than counts. */
const LONG_NUMBERS = /(?<![\w-])\d{6,}(?![\w-])/g;

/**
 * Returns the last operation that has ended, and the first that is stuck, of the hosts that the
 * failure names. If those have none, it returns the last one of any host.
 */
function lastOperations(recording: Recording): RecordedOperation[] {
  const { about, simulatedMicros } = recording.header;
  const isNamed = ({ client }: RecordedOperation): boolean => about.members.includes(client);
  const ended = recording.operations.filter(({ outcome }) => outcome !== 'open');
  const stuck = waitingOperations(recording).filter(
    (one) => isNamed(one) && simulatedMicros - one.invokedAt >= STUCK,
  );
  const named = [...ended.filter(isNamed).slice(-1), ...stuck.slice(0, 1)];
  return named.length > 0 ? named : ended.slice(-1);
}

/** Entries that no other action of an event tells. */
const NOTED: ReadonlySet<Entry['kind']> = new Set([
  'dial',
  'close',
  'cleanup',
  'file',
  'loss',
  'raft',
]);

function factsOf(message: Message, transactions: Transactions): RecordedMessage['facts'] {
  if (message.datagram !== undefined) return {};
  const { number: connection, server: database } = message.connection;
  const number = transactions.of(message)?.number;
  if (number === undefined) return { connection };
  return number === 0 ? { connection, database } : { connection, database, transaction: number };
}

function packetText(packet: Packet): string {
  if (packet.type === 'Datagram') {
    const { source, destination, bytes, isRefusal } = packet;
    return isRefusal
      ? `port ${source.port} is closed`
      : `${bytes.length} bytes to ${destination.address}:${destination.port}`;
  }
  const { kind, bytes } = packet;
  if (bytes === null) return kind;
  return bytes.length === 0 ? 'probe' : `${bytes.length} bytes`;
}

/** A list that a program exposes usually grows at its end. */
function latestOf(value: unknown): string {
  if (!Array.isArray(value) || value.length <= 3) return shown(value, 100);
  return `[…, ${shown(value.slice(-3), 100).slice(1)}`;
}
