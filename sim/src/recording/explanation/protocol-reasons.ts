/**
 * Why an event of a protocol's run is relevant: it received or sent a message about the violation's
 * subject, wrote because of one, or belongs to a client's operation about it. If the subject is
 * unknown, every message counts.
 */

import { seconds } from '../../properties/rule.ts';
import type {
  Action,
  EventNumber,
  RecordedEvent,
  RecordedMessage,
  RecordedOperation,
  Recording,
} from '../format/recording.ts';
import { failingOperations, relevantOperations } from '../subject/operations.ts';
import { EventReasons } from './event-reasons.ts';
import { combined, decisive, major, minor, normal, type Reason, Weight } from './reason.ts';
import { ownInputOf } from './scheduled.ts';

/** A type with this many messages is sent periodically, not for single operations. */
const PERIODIC = 30;

export class ProtocolReasons extends EventReasons {
  /** Where the subject reached members. These events need not be in the violation's causal past. */
  readonly arrivals: readonly EventNumber[];
  readonly #identifiers: ReadonlySet<string>;
  readonly #operations: ReadonlyMap<number, RecordedOperation>;
  readonly #isSubjectKnown: boolean;
  readonly #isSchedule: boolean;
  /** The events that are told whatever they are about. */
  readonly #told: ReadonlySet<EventNumber>;
  readonly #sent = new Map<EventNumber, RecordedMessage[]>();
  /** Events with relevant writes. */
  readonly #wrote = new Set<EventNumber>();
  /** The types of periodic messages that spread the subject's values. */
  readonly #gossip: ReadonlySet<string>;
  /** The first event that brought a member one of these values. */
  readonly #firstNews: EventNumber;

  /** `scheduled` has the events that the steps of a schedule have caused. */
  constructor(recording: Recording, scheduled: ReadonlySet<EventNumber>) {
    super(recording);
    const { header, messages } = recording;
    this.#identifiers = new Set(header.identifiers);
    this.#told = new Set(header.isJudgedAtEnd ? scheduled : [...scheduled, header.violation!]);
    for (const message of messages) {
      this.#sent.set(message.sentBy, [...(this.#sent.get(message.sentBy) ?? []), message]);
    }

    // An operation also counts if its request made a member send a message about the subject.
    const identified = messages.filter((message) => this.#hasIdentifier(message));
    const causes = new Set(
      identified.map(({ sentBy }) => this.received.get(sentBy)?.facts.operation),
    );
    const operations = [
      ...relevantOperations(recording),
      ...failingOperations(recording),
      ...recording.operations.filter(
        ({ id, events }) => causes.has(id) || scheduled.has(events[0]!),
      ),
    ];
    this.#operations = new Map(operations.map((one) => [one.id, one]));
    // Each step of a shrunk schedule is needed.
    this.#isSchedule = header.isSchedule === true;
    this.#isSubjectKnown = !header.isSchedule && (operations.length > 0 || identified.length > 0);

    const news = messages.filter(({ facts }) => facts.brings !== undefined);
    const isPeriodic = (type: string): boolean =>
      messages.filter((message) => message.type === type).length >= PERIODIC;
    this.#gossip = new Set([...new Set(news.map(({ type }) => type))].filter(isPeriodic));
    this.#firstNews = Math.min(...news.map(({ deliveredAt }) => deliveredAt!));
    const toMembers = identified.filter(({ to }) => header.about.members.includes(to));
    this.arrivals = [...news, ...toMembers].flatMap(({ deliveredAt }) => deliveredAt ?? []);
  }

  of(event: RecordedEvent): Reason | null {
    const { number, did } = event;
    const received = this.received.get(number);
    const change = did.find(({ type }) => type === 'change');
    if (received !== undefined && change === undefined && this.#isOldGossip(received)) {
      const { from, to, type } = received;
      return { ...minor(`${to} receives ${type} from ${from} again`), kind: type };
    }

    const before: (Reason | null)[] = [
      received === undefined ? null : this.#ofReceived(received),
      this.#ofTick(event),
      this.#ofDurable(event),
      ...did.map((action) => this.#ofOperation(action, number)),
    ];
    const sent = this.#ofSent(number);
    if (sent === null && !before.some(Boolean)) {
      const input = this.#told.has(number) ? inputOf(event, received) : null;
      if (input === null) return null;
      before.push(minor(input));
    }

    const changed = change === undefined ? null : minor(change.line);
    const content = [received, ...(this.#sent.get(number) ?? [])].map(payloadOf).join();
    return { ...combined([...before, ...this.#ofWrites(event), sent, changed])!, content };
  }

  #hasIdentifier({ facts: { marks: fields = [] } }: RecordedMessage): boolean {
    return fields.some((field) => this.#identifiers.has(field));
  }

  #isOldGossip(message: RecordedMessage): boolean {
    const { type, facts, deliveredAt } = message;
    if (!this.#gossip.has(type) || deliveredAt! < this.#firstNews) return false;
    return facts.brings === undefined && !this.#hasIdentifier(message);
  }

  #ofReceived(message: RecordedMessage): Reason | null {
    const { from, to, type, detail, facts } = message;
    if (facts.brings !== undefined) {
      return major(`${to} first hears of ${facts.brings.join(', ')}, by ${type} from ${from}`);
    }

    // The client's operation describes the answer.
    if (type === 'ClientReply') return null;
    const operation = this.#operations.get(facts.operation ?? 0);
    if (operation !== undefined) return normal(`${to} receives ${this.named(operation)}`);
    if (this.#isSubjectKnown && !this.#hasIdentifier(message)) return null;
    return normal(
      `${to} receives ${`${type} ${detail}`.trimEnd()} from ${from}${message.isCopy ? ' again' : ''}`,
    );
  }

  #ofTick({ kind, where, did }: RecordedEvent): Reason | null {
    const hasEffect = did.some(({ type }) => type === 'change' || type === 'write');
    if (kind !== 'Tick' || !this.#isSchedule || !hasEffect) return null;
    return major(`the deadline of ${where} passes`);
  }

  #ofDurable({ kind, where, causes }: RecordedEvent): Reason | null {
    if (kind !== 'Persisted' || !causes.some((cause) => this.#wrote.has(cause))) return null;
    return minor(`what ${where} wrote is durable`);
  }

  #ofOperation(action: Action, event: EventNumber): Reason | null {
    const operation = this.#operations.get('operation' in action ? (action.operation ?? 0) : 0);
    if (operation === undefined) return null;
    const why = action.type === 'answer' ? action.line : this.ofClient(event, action, operation);
    if (why === null) return null;
    // Later steps refer to the operation by its number.
    return action.type === 'invoke' ? decisive(why) : major(why);
  }

  #ofSent(event: EventNumber): Reason | null {
    const isRead = ({ deliveredAt, facts }: RecordedMessage): boolean =>
      deliveredAt !== null && facts.operation === undefined;
    const sent = (this.#sent.get(event) ?? []).filter(
      (message) => this.#hasIdentifier(message) || (this.#isSchedule && isRead(message)),
    );
    if (sent.length === 0) return null;

    const parts = [...new Set(sent.map(({ type }) => type))].map((type) => {
      const targets = sent.filter((message) => message.type === type && !message.isCopy);
      return `${type} to ${targets.map(targetOf).join(', ')}`;
    });
    return normal(`${sent[0]!.from} sends ${parts.join('; ')}`);
  }

  #ofWrites({ number, did }: RecordedEvent): Reason[] {
    return did.flatMap((action) => {
      if (action.type !== 'write') return [];
      this.#wrote.add(number);
      const why = `${action.line}${WRITE_OUTCOMES[action.fate ?? 'pending']}`;
      const isSafe = action.fate === 'durable' || action.fate === 'kept';
      return { why, weight: isSafe ? Weight.normal : Weight.major };
    });
  }
}

const inputOf = (event: RecordedEvent, received?: RecordedMessage): string | null =>
  received === undefined
    ? ownInputOf(event)
    : `${received.to} receives ${received.type} from ${received.from}`;

const WRITE_OUTCOMES = {
  durable: '',
  kept: ', which a crash kept though it was not durable yet',
  torn: ', of which a crash left a part',
  undone: ', which was lost when the member went down',
  pending: ', not durable yet when the run ends',
} as const;

const LOSSES: Readonly<Record<string, string>> = {
  dropped: 'lost on the way',
  blocked: 'lost because the link was blocked',
  evicted: 'lost because the queue was full',
  refused: 'damaged on the way, and refused',
  damaged: 'lost because it was damaged on the way',
  down: 'lost because the member was down',
};

function targetOf({ to, lost, deliveredAt, arrivesAt }: RecordedMessage): string {
  if (deliveredAt !== null) return to;
  if (lost !== null) return `${to} (${LOSSES[lost.reason] ?? lost.reason})`;
  return arrivesAt === null
    ? `${to} (never delivered)`
    : `${to} (due at ${seconds(arrivesAt)}, not delivered yet)`;
}

/** Identifies the whole content of a message between members. */
function payloadOf(message: RecordedMessage | undefined): string {
  if (message === undefined || message.facts.operation !== undefined) return '';
  return `${message.facts.checksum ?? message.detail}`;
}
