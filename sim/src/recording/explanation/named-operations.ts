/**
 * The client operations that a violation is about: those in its subject, and the write at each of
 * its log indexes. If the latest index has no write, the first read answered from there is used.
 * For a liveness failure they are the requests that were never answered.
 */
import type { RecordedOperation, Recording } from '../format/recording.ts';
import { unansweredRequests } from './waiting.ts';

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
