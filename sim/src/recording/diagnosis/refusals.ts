/** Finds the most frequent refusal during a failed liveness phase, which is its likely cause. */
import { lastIn } from '../format/log-runs.ts';
import type { MessageFacts, RecordedMessage, Recording } from '../format/recording.ts';
import { BEFORE_BOOT, stateAt } from '../format/state-at.ts';

/** Fewer repetitions than this occur in any run. */
const MIN_REPEATS = 5;

/** Describes the most frequent refusal. Returns null if none is repeated often enough. */
export function repeatedRefusal(recording: Recording): string | null {
  const healed = recording.faults.find(({ name }) => name === 'healed');
  const since = recording.header.liveness?.event ?? healed?.event ?? 0;
  const found = new Map<string, { count: number; last: RecordedMessage }>();
  for (const message of recording.messages) {
    const refused = message.sentBy < since ? null : refusalIn(message);
    if (refused === null) continue;
    const count = (found.get(refused)?.count ?? 0) + 1;
    found.set(refused, { count, last: message });
  }

  const [most] = [...found].sort(([, one], [, other]) => other.count - one.count);
  if (most === undefined || most[1].count < MIN_REPEATS) return null;
  const [what, { count, last }] = most;
  return `Likely cause: ${what} ${count} times${reasonOf(recording, last)}.`;
}

/**
 * Describes the refusal in a message, or returns null. A redirection to the leader does not count.
 */
function refusalIn({ from, to, type, facts }: RecordedMessage): string | null {
  if (facts.granted === false) return `${from} refused ${to} its vote`;
  if (type === 'AppendEntriesReply' && facts.success === false) {
    return `${from} refused the entries of ${to}`;
  }
  const { refused } = facts;
  if (refused === undefined || refused === 'NOT_LEADER' || refused === 'NO_LEADER') return null;
  return `${from} refused requests with "${refused}"`;
}

/**
 * Explains a refusal: a voter has the newer log, or a follower lacks the entry before the new ones.
 */
function reasonOf(recording: Recording, refusal: RecordedMessage): string {
  const { from, to, type, facts, sentBy } = refusal;
  if (facts.granted !== false && type !== 'AppendEntriesReply') return '';
  const { log } = stateAt(recording, sentBy).get(from) ?? BEFORE_BOOT;
  const asked = lastAsked(recording, refusal);
  const own = lastIn(log);
  if (type === 'AppendEntriesReply') {
    const { prevIndex = 0, prevTerm = 0 } = asked ?? {};
    return `, since those entries follow ${prevIndex}@${prevTerm} and its own log ends at ${own.index}@${own.term}`;
  }

  const { lastIndex = 0, lastTerm = 0 } = asked ?? {};
  const isAhead = asked !== null && (own.term - lastTerm || own.index - lastIndex) > 0;
  if (!isAhead) return '';
  return `, since its own log ends at ${own.index}@${own.term} and that of ${to} at ${lastIndex}@${lastTerm}`;
}

/** Returns the facts of the latest request that this refusal may answer. */
function lastAsked({ messages }: Recording, refusal: RecordedMessage): MessageFacts | null {
  const isVote = refusal.facts.granted !== undefined;
  const asked = messages.findLast(
    ({ from, to, facts, deliveredAt }) =>
      from === refusal.to &&
      to === refusal.from &&
      (isVote ? facts.lastTerm : facts.prevTerm) !== undefined &&
      deliveredAt !== null &&
      deliveredAt <= refusal.sentBy,
  );
  return asked?.facts ?? null;
}
