/**
 * Finds the write that a read has missed, and what happened between the two. The programs' protocol
 * is unknown, so elections and failovers are recognised by log lines and messages that are rare in
 * the run.
 */
import type { RecordedOperation, Recording, RunResult } from '../../../../../sim/src/index.ts';
import { fieldsIn, fieldValue, mentions } from '../../../../../sim/src/index.ts';
import type { Entry, Journal, Message } from './journal.ts';

export interface LostWrite {
  readonly write: RecordedOperation;
  readonly read: RecordedOperation;
  /** The text that identifies this write in messages. */
  readonly value: string | undefined;
}

/** Small numbers cannot identify a write, because any message may contain them by chance. */
export const SMALL_NUMBER: RegExp = /^\d{1,2}$/;

const MAX_CARRIERS = 8;
const MAX_LINES = 10;
const MAX_RARE_MESSAGES = 4;
/** A kind of message is rare if its count is at most 1/RARE of the most common kind's count. */
const RARE = 5;

const valuesOf = (data: unknown): string[] => fieldsIn(data, '').map(fieldValue);

/**
 * If the run failed because a read missed a value that was written earlier, returns that write and
 * that read. Otherwise returns null.
 */
export function lostWriteOf(
  { header: { about }, operations }: Recording,
  { impossible }: RunResult,
): LostWrite | null {
  const named = operations.filter(({ id }) => about.operations.includes(id));
  const read = impossible
    ? operations.find(({ invoked }) => invoked === impossible.failing)
    : named.at(-1);
  if (read === undefined) return null;

  const wanted = impossible ? valuesOf(impossible.expected) : (about.values ?? []);
  const [asked, got] = [valuesOf(read.input), valuesOf(read.output)];
  const missing = wanted.filter((value) => !got.includes(value));
  const key = asked.find((value) => value === impossible?.partition);
  const writes = (impossible ? operations : named).filter(({ invoked, f, input }) => {
    const values = valuesOf(input);
    if (invoked >= read.invoked || f === read.f) return false;
    return (
      (key === undefined || values.includes(key)) && values.some((one) => missing.includes(one))
    );
  });
  const write =
    writes.findLast(({ returned }) => returned !== null && returned < read.invoked) ??
    writes.at(-1);
  if (write === undefined) return null;
  const value = valuesOf(write.input).find(
    (one) => missing.includes(one) && !SMALL_NUMBER.test(one),
  );
  return { write, read, value };
}

/** An interval, by the numbers of its first and last event. */
export type Events = readonly [from: number, to: number];

const isWithin = (event: number, [from, to]: Events): boolean => event >= from && event <= to;

/**
 * For each pair of hosts, returns the first message that contains the value. Messages that the
 * receiver has read are preferred.
 */
export function carriersOf({ messages }: Journal, value: string, events: Events): Message[] {
  const byRoute = new Map<string, Message>();
  for (const message of messages) {
    const { from, to, sent, read, detail } = message;
    if (!isWithin(sent.event, events) || !mentions(detail, value)) continue;
    const known = byRoute.get(`${from} ${to}`);
    const isRead = read !== null && isWithin(read.event, events);
    if (known === undefined || (isRead && known.read === null))
      byRoute.set(`${from} ${to}`, message);
  }
  return [...byRoute.values()].slice(0, MAX_CARRIERS);
}

/** Texts that differ only in numbers and ids are of one kind. */
const kindOf = (text: string): string =>
  text
    .slice(0, 200)
    .replaceAll(/[\w-]*\d[\w-]*/g, '')
    .slice(0, 60);

/** Groups items by their kind, the rarest kind first. */
function byRarity<T>(items: readonly T[], textOf: (item: T) => string): T[][] {
  const kinds = new Map<string, T[]>();
  for (const item of items) {
    const kind = kindOf(textOf(item));
    if (!kinds.has(kind)) kinds.set(kind, []);
    kinds.get(kind)!.push(item);
  }
  return [...kinds.values()].sort((one, other) => one.length - other.length);
}

/** Returns the last log line of each kind from each host, the rarest kind first. */
export function rareLines({ entries }: Journal, events: Events): Entry[] {
  const printed = entries.filter(({ kind }) => kind === 'print');
  return byRarity(printed, ({ line }) => line)
    .flatMap((all) => {
      const within = all.filter(({ event }) => isWithin(event, events));
      return [...new Map(within.map((entry) => [entry.host, entry])).values()];
    })
    .slice(0, MAX_LINES);
}

export const isAmongServers = ({ from, to }: Message): boolean =>
  ![from, to].some((host) => /^client-\d+$/.test(host));

export const isEmptyAnswer = ({ type, detail }: Message): boolean =>
  /^2\d\d$/.test(type) && /^(OK|Created|Accepted|No Content)?( OK| \{\}| null)?$/.test(detail);

/**
 * Finds the kinds of messages that servers rarely send each other, such as votes. For each kind,
 * returns the last message that was received during `events`.
 */
export function rareMessages({ arrivals }: Journal, events: Events): Message[] {
  const telling = arrivals.filter(
    (one) =>
      isAmongServers(one) &&
      one.detail !== '' &&
      one.type !== 'connect' &&
      !isEmptyAnswer(one) &&
      !(one.statement ?? one.request),
  );
  const kinds = byRarity(telling, ({ detail }) => detail);
  return kinds
    .filter(({ length }) => RARE * length <= kinds.at(-1)!.length)
    .flatMap((all) => all.findLast(({ read }) => isWithin(read!.event, events)) ?? [])
    .slice(0, MAX_RARE_MESSAGES);
}
