/** The operations of clients that a violation is about. */
import type {
  EventNumber,
  MessageFacts,
  RecordedMessage,
  RecordedOperation,
  Recording,
} from '../format/recording.ts';

/** A request that was received and not answered. */
export interface Unanswered {
  readonly member: string;
  readonly operation: RecordedOperation;
  readonly event: EventNumber;
}

/** The message whose delivery broke the rule, if there is one. */
export function failingMessage({ header, messages }: Recording): RecordedMessage | undefined {
  if (header.isJudgedAtEnd) return undefined;
  return messages.find(({ deliveredAt }) => deliveredAt === header.violation);
}

/** The operations that were received, answered or completed in the step that broke the rule. */
export function failingOperations(recording: Recording): RecordedOperation[] {
  const { header, events, operations } = recording;
  if (header.isJudgedAtEnd) return [];
  const actions = events.find(({ number }) => number === header.violation)?.did ?? [];
  const ids = [
    failingMessage(recording)?.facts.operation,
    ...actions.map((one) => (one.type === 'complete' || one.type === 'answer') && one.operation),
  ];
  return operations.filter(({ id }) => ids.includes(id));
}

/**
 * The operations in the subject, and the write at each of its log indexes. If the latest index has
 * no write, the first read answered from there is used. For a liveness failure they are the
 * requests that were never answered.
 */
export function relevantOperations(recording: Recording): readonly RecordedOperation[] {
  const { header, operations } = recording;
  const { about, verdict } = header;
  if (verdict === 'liveness') {
    return [...new Set(unansweredRequests(recording).map(({ operation }) => operation))];
  }

  const relevant = new Set(operations.filter(({ id }) => about.operations.includes(id)));
  const known = new Set([...relevant].map(({ index }) => index));
  for (const wanted of about.indexes) {
    if (known.has(wanted)) continue;
    const there = operations.filter(({ index }) => index === wanted);
    const written = there.filter(({ completedAt }) => completedAt !== null);
    written.sort((one, other) => (one.completedAt ?? 0) - (other.completedAt ?? 0));
    // A read of the latest index matters because a later read missed it.
    const reader = wanted === Math.max(...about.indexes) ? written[0] : undefined;
    const first = there.find(({ readOnly }) => !readOnly) ?? reader;
    if (first !== undefined) relevant.add(first);
  }
  return [...relevant].sort((one, other) => one.id - other.id);
}

/**
 * Returns the requests that members of the core received since their last boot and never answered.
 */
export function unansweredRequests({
  header,
  events,
  messages,
  operations,
}: Recording): readonly Unanswered[] {
  const core = new Set(header.liveness?.core);
  const started = new Map<string, EventNumber>();
  for (const { number, did } of events) {
    for (const { type, member } of did) {
      if (type === 'boot' && member !== null) started.set(member, number);
    }
  }

  const unanswered = new Map<string, EventNumber[]>();
  const of = (member: string, { operation, attempt }: MessageFacts): EventNumber[] => {
    const key = `${member} ${operation} ${attempt}`;
    const open = unanswered.get(key) ?? [];
    unanswered.set(key, open);
    return open;
  };

  for (const { type, to, facts, deliveredAt } of messages) {
    if (type !== 'ClientRequest' || facts.operation === undefined || deliveredAt === null) continue;
    if (deliveredAt > (started.get(to) ?? 0)) of(to, facts).push(deliveredAt);
  }

  for (const { type, from, facts, sentBy } of messages) {
    if (type !== 'ClientReply' || facts.operation === undefined) continue;
    if (sentBy > (started.get(from) ?? 0)) of(from, facts).shift();
  }

  const byId = new Map(operations.map((operation) => [operation.id, operation]));
  const found: Unanswered[] = [];
  for (const [key, open] of unanswered) {
    const [member = '', id] = key.split(' ');
    const operation = byId.get(Number(id));
    if (operation === undefined || !core.has(member)) continue;
    for (const event of open) found.push({ member, operation, event });
  }
  return found.sort((one, other) => one.event - other.event);
}
