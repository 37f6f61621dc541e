/**
 * Why an event of a protocol's run is relevant: it received or sent a message about the violation's
 * subject, wrote because of one, or belongs to a client's operation about it. If the subject is
 * unknown, every event with an action counts, later ones more.
 */

import type {
  Action,
  EventNumber,
  RecordedEvent,
  RecordedMessage,
  Recording,
} from '../format/recording.ts';
import { combined, EventReasons } from './event-reasons.ts';
import type { Subject } from './protocol-subject.ts';
import { seconds } from './raft-reasons.ts';
import type { Weighed } from './relevant-past.ts';

export class ProtocolReasons extends EventReasons {
  readonly #subject: Subject;
  readonly #isKnown: boolean;
  readonly #sent = new Map<EventNumber, RecordedMessage[]>();
  /** Events with relevant writes. */
  readonly #wrote = new Set<EventNumber>();
  /** The types and receivers of messages that were lost earlier. */
  readonly #missed = new Set<string>();
  /** Types of periodic messages that carry the named values. */
  readonly #carriers: ReadonlySet<string>;
  /** The first event that brought a member one of the named values. */
  readonly #firstSeen: EventNumber;
  readonly #origins: ReadonlySet<number>;

  constructor(recording: Recording, subject: Subject) {
    super(recording);
    const { header, messages, events } = recording;
    this.#subject = subject;
    this.#origins = new Set(header.about.operations);
    for (const message of messages) {
      const sent = this.#sent.get(message.sentBy) ?? [];
      sent.push(message);
      this.#sent.set(message.sentBy, sent);
    }

    const brought = messages.filter(({ facts }) => facts.brings !== undefined);
    this.#firstSeen = Math.min(...brought.map(({ deliveredAt }) => deliveredAt ?? Infinity));
    const isPeriodic = (type: string): boolean =>
      messages.filter((message) => message.type === type).length >= PERIODIC_COUNT;
    this.#carriers = new Set([...new Set(brought.map(({ type }) => type))].filter(isPeriodic));
    const isAbout = events.some(({ number }) => this.#isAbout(this.taken.get(number)) > 0);
    this.#isKnown = isAbout || brought.length > 0;
  }

  of(event: RecordedEvent): Weighed | null {
    const change = event.did.find(({ type }) => type === 'change');
    const repeated = change === undefined ? this.#repeated(event.number) : null;
    if (repeated !== null) return repeated;
    const found = [
      this.#ofTaken(event.number),
      this.#ofDurable(event),
      ...this.#ofOperations(event),
    ];
    const sent = this.#ofSent(event.number);
    const isRelevant = sent !== null || found.some((one) => one !== null);
    if (!isRelevant) return null;

    const changed = change === undefined ? null : { why: change.line, weight: 0 };
    const { why, weight } = combined([...found, ...this.#ofWrites(event), sent, changed])!;
    const messages = [this.taken.get(event.number), ...(this.#sent.get(event.number) ?? [])];
    return {
      why,
      weight: weight + (changed === null ? 0 : 0.5),
      content: messages.map(payloadOf).join(),
    };
  }

  /** Folds a periodic message that neither brings one of the named values nor changes a state. */
  #repeated(event: EventNumber): Weighed | null {
    const message = this.taken.get(event);
    if (message === undefined || !this.#carriers.has(message.type)) return null;
    if (event < this.#firstSeen) return null;
    const { from, to, type, facts } = message;
    if (facts.brings !== undefined) return null;
    return { why: `${to} receives ${type} from ${from} again`, weight: 1, kind: type };
  }

  /** Returns 2 if a message is about the subject, 1 if it is related to it, and 0 otherwise. */
  #isAbout(message: RecordedMessage | undefined): number {
    if (message === undefined) return 0;
    const { operation, marks = [] } = message.facts;
    if (operation !== undefined) return this.#subject.operations.has(operation) ? 2 : 0;
    return this.#subject.weigh(marks);
  }

  #ofTaken(event: EventNumber): Weighed | null {
    const message = this.taken.get(event);
    const about = this.#isAbout(message);
    const brings = message?.facts.brings;
    if (message === undefined || (about === 0 && this.#isKnown && !brings)) return null;

    const { from, to, type, detail, facts } = message;
    if (brings !== undefined) {
      return {
        why: `${to} first hears of ${brings.join(', ')}, by ${type} from ${from}`,
        weight: 6,
      };
    }

    // The client's operation describes the answer.
    if (type === 'ClientReply') return null;
    const operation = this.#subject.operations.get(facts.operation ?? 0);
    if (operation !== undefined)
      return { why: `${to} receives ${this.named(operation)}`, weight: 4 };
    const content = detail === '' ? '' : ` ${detail}`;
    return { why: `${to} receives ${type}${content} from ${from}`, weight: 2 + about };
  }

  #ofDurable({ kind, where, causes }: RecordedEvent): Weighed | null {
    if (kind !== 'Persisted' || !causes.some((cause) => this.#wrote.has(cause))) return null;
    return { why: `what ${where} wrote is durable`, weight: 3 };
  }

  #ofOperations({ did, number }: RecordedEvent): Weighed[] {
    return did.flatMap((action) => {
      const why = this.#ofOperation(action, number);
      if (why === null || !('operation' in action)) return [];
      const id = action.operation ?? 0;
      // These requests introduced the named values.
      if (action.type === 'invoke' && this.#origins.has(id)) return [{ why, weight: 7 }];
      return [{ why, weight: this.#subject.central.has(id) ? 5 : 3 }];
    });
  }

  #ofOperation(action: Action, event: EventNumber): string | null {
    const operation = this.#subject.operations.get(
      'operation' in action ? (action.operation ?? 0) : 0,
    );
    if (operation === undefined) return null;
    return action.type === 'answer' ? action.line : this.ofClient(event, action, operation);
  }

  #ofSent(event: EventNumber): Weighed | null {
    const sent = (this.#sent.get(event) ?? []).filter(
      (message) => message.facts.operation === undefined && this.#isAbout(message) > 0,
    );
    if (sent.length === 0) return null;

    const lost = sent.filter((message) => message.lost !== null && message.deliveredAt === null);
    const fresh = lost.filter(({ type, to }) => !this.#missed.has(`${type} ${to}`));
    for (const { type, to } of lost) this.#missed.add(`${type} ${to}`);
    const [first] = sent as [RecordedMessage];
    const types = new Set(sent.map(({ type }) => type));
    const parts = [...types].map((type) => {
      const targets = sent.filter((message) => message.type === type && !message.isCopy);
      return `${type} to ${targets.map(targetOf).join(', ')}`;
    });

    const about = Math.max(...sent.map((message) => this.#isAbout(message)));
    const why = `${first.from} sends ${parts.join('; ')}`;
    return { why, weight: 2 + about + (fresh.length > 0 ? 1 : 0) };
  }

  #ofWrites({ number, did }: RecordedEvent): Weighed[] {
    return did.flatMap((action) => {
      if (action.type !== 'write') return [];
      this.#wrote.add(number);
      return [
        {
          why: `${action.line}${FATES[action.fate ?? 'open']}`,
          weight: UNSAFE.has(action.fate) ? 6 : 4,
        },
      ];
    });
  }
}

/** A type with this many messages is sent periodically, not for single operations. */
const PERIODIC_COUNT = 30;

const FATES = {
  durable: '',
  kept: ', which a crash kept though it was not durable yet',
  torn: ', of which a crash left a part',
  undone: ', which was lost when it went down',
  open: ', not durable yet when the run ends',
} as const;

const UNSAFE: ReadonlySet<string | null> = new Set(['torn', 'undone', null]);

const LOSSES: Readonly<Record<string, string>> = {
  dropped: 'lost on the way',
  blocked: 'lost, the link was blocked',
  evicted: 'lost, the queue was full',
  refused: 'lost, damaged and refused',
  damaged: 'lost, damaged on the way',
  down: 'lost, the member was down',
};

function targetOf({ to, lost, deliveredAt, arrivesAt }: RecordedMessage): string {
  if (deliveredAt !== null) return to;
  if (lost !== null) return `${to} (${LOSSES[lost.reason] ?? lost.reason})`;
  return arrivesAt === null
    ? `${to} (never delivered)`
    : `${to} (due at ${seconds(arrivesAt)} s, not delivered yet)`;
}

/** Identifies the whole content of a message between members. */
function payloadOf(message: RecordedMessage | undefined): string {
  if (message === undefined || message.facts.operation !== undefined) return '';
  return `${message.facts.checksum ?? message.detail}`;
}
