/** The operations of clients that a violation is about. */
import type { RecordedMessage, RecordedOperation, Recording } from '../format/recording.ts';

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
 * no write, the first read answered from there is used. For a liveness failure of Raft they
 * are those that clients still wait for.
 */
export function relevantOperations({ header, operations }: Recording): RecordedOperation[] {
  const { about, verdict, protocol } = header;
  if (verdict === 'liveness' && !protocol) {
    return operations.filter(({ outcome }) => outcome === 'open');
  }

  const relevant = new Set(operations.filter(({ id }) => about.operations.includes(id)));
  const known = new Set([...relevant].map(({ index }) => index));
  for (const wanted of about.indexes) {
    if (known.has(wanted)) continue;
    const there = operations.filter(({ index }) => index === wanted);
    const completed = there.filter(({ completedAt }) => completedAt !== null);
    completed.sort((one, other) => one.completedAt! - other.completedAt!);
    // A read of the latest index matters because a later read missed it.
    const reader = wanted === Math.max(...about.indexes) ? completed[0] : undefined;
    const first = there.find(({ readOnly }) => !readOnly) ?? reader;
    if (first !== undefined) relevant.add(first);
  }
  return [...relevant].sort((one, other) => one.invoked - other.invoked);
}
