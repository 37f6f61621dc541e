/**
 * The members, terms, indexes and operations that a violation names. Rules write their sentences in
 * a fixed vocabulary (`n1`, `term 3`, `index 7`, `7@3`, `client 2`, `session 5, sequence 8`), so
 * this one parser reads them all. It finds client operations by their session, time or place in the
 * history.
 */
import type { About, RecordedOperation } from '../format/recording.ts';
import { originsOf } from './origins.ts';

/**
 * `operations`: all of the run. `isProtocol`: `term 3` and `index 7` in a user's sentence are not
 * Raft's.
 */
export function aboutSentence(
  sentence: string | null,
  operations: readonly RecordedOperation[],
  isProtocol: boolean,
): About {
  const text = sentence ?? '';
  const isHistory = /linearizable|the order that the log claims/.test(text);
  const origins = isProtocol && !isHistory ? originsOf(text, operations) : NO_ORIGINS;
  const writers = new Set([...origins.values()].flat());
  const isNamed = named(text);
  return {
    members: numbers(text, /\bn([1-9][0-9]*)\b/g).map((id) => `n${id}`),
    terms: isProtocol || isHistory ? [] : numbers(text, TERM).filter((term) => term > 0),
    indexes: isProtocol ? [] : numbers(withoutStates(text), INDEX).filter((index) => index > 0),
    operations: operations.filter((one) => isNamed(one) || writers.has(one.id)).map(({ id }) => id),
    ...(origins.size > 0 && { values: [...origins.keys()] }),
  };
}

/**
 * Removes the member states that end a liveness rule's sentence: the indexes in them are not what
 * was violated.
 */
function withoutStates(text: string): string {
  return text.replace(/ \(at [0-9.]+ s: [^()]*\)$/, '');
}

const NO_ORIGINS: ReturnType<typeof originsOf> = new Map();

const TERM = /\bterm ([0-9]+)\b|\b[0-9]+@([0-9]+)\b/g;
const INDEX =
  /\b(?:index|entry|commits|acknowledges|beyond|only|(?<!term [0-9]+ )to) ([0-9]+)(?![0-9.]|@)|\b([0-9]+)@[0-9]+\b/g;

function named(text: string): (operation: RecordedOperation) => boolean {
  const places = new Set(numbers(text, /\bevent ([0-9]+)\)|^[> ] \[([0-9]+), /gm));
  const sessions = new Set([...text.matchAll(/session (\d+), sequence (\d+)/g)].map(pair));
  const reading = /read of client (\d+) .* began at ([0-9.]+) s/.exec(text);
  const told = /client (\d+) was told at ([0-9.]+) s that its (\w+)/.exec(text);
  const ids = new Set(numbers(text, /\boperation ([0-9]+)/g));
  return ({ id, client, f, readOnly, sessionId, sequence, invokedAt, completedAt, invoked }) =>
    ids.has(id) ||
    places.has(invoked) ||
    (sessionId > 0 && sessions.has(`${sessionId} ${sequence}`)) ||
    (readOnly && isAt(reading, client, invokedAt)) ||
    (f === told?.[3] && isAt(told, client, completedAt));
}

const pair = ([, one, other]: RegExpMatchArray): string => `${one} ${other}`;

/** Sentences give times in seconds, with three decimals. */
function isAt(found: RegExpExecArray | null, client: string, micros: number | null): boolean {
  if (found === null || micros === null || client !== `c${found[1]}`) return false;
  return (micros / 1e6).toFixed(3) === found[2];
}

/** The captured numbers without duplicates, in the order of first mention. */
function numbers(text: string, pattern: RegExp): number[] {
  const found = new Set<number>();
  for (const groups of text.matchAll(pattern)) {
    const captured = groups.slice(1).find((group) => group !== undefined);
    if (captured !== undefined) found.add(Number(captured));
  }
  return [...found];
}
