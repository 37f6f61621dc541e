/**
 * Follows a value through one-way messages, as those of replication and publishing are, to the host
 * that a rule names. A value is found only where a message shows it as text.
 */
import { mentions, seconds } from '#simulator';
import { fateOf } from './datagram-steps.ts';
import type { Journal, Message } from './journal.ts';

export interface Delivery {
  readonly value: string;
  /** The messages that carried the value as far as it got. */
  readonly messages: readonly Message[];
  /** The last of them, if it was sent to the host and never read. */
  readonly lost: Message | null;
  readonly sentence: string;
}

const MAX_HOPS = 6;
const MAX_VALUES = 3;
/** The types of protocols in which a message need not have an answer. */
const ONE_WAY: ReadonlySet<string> = new Set(['data', 'WebSocket', 'UDP']);

export const isOneWay = ({ type }: Message): boolean => ONE_WAY.has(type);

/** A database also sends what nobody has asked for, such as a published message. */
const isPushed = (message: Message): boolean =>
  isOneWay(message) || (message.type === 'result' && message.request === undefined);

/** The values of operations that a sentence mentions, then its words that look like an id. */
export function valuesIn(
  sentence: string,
  ofOperations: readonly string[],
  hosts: readonly { readonly name: string }[],
): string[] {
  const ids = (sentence.match(/\w[\w-]*\w/g) ?? []).filter(
    (word) => /\d/.test(word) && /[a-z]/i.test(word) && !hosts.some(({ name }) => name === word),
  );
  return [...new Set([...ofOperations, ...ids])]
    .filter((one) => !/^\d{1,2}$/.test(one))
    .slice(0, MAX_VALUES);
}

/** Returns null if no one-way message has the value, or if the host has sent it first. */
export function deliveryOf(journal: Journal, value: string, host: string): Delivery | null {
  const carriers = journal.messages.filter(({ detail }) => mentions(detail, value));
  const [first] = carriers;
  if (!carriers.some(isPushed) || first!.from === host) return null;

  const toHost = carriers.filter(({ to }) => to === host);
  const received = firstRead(toHost);
  if (received !== undefined) {
    const { from, read } = received;
    const start = journal.entries.find(
      (entry) => entry.kind === 'start' && entry.host === host && entry.order > read!.order,
    );
    const restart = start === undefined ? '' : `, and restarts at ${seconds(start.time)}`;
    const sentence = `${host} receives ${value} from ${from} at ${seconds(read!.time)}${restart}.`;
    return { value, messages: pathTo(received, carriers), lost: null, sentence };
  }

  const unsearched = journal.messages.find(
    ({ to, isCut, read, sent }) => to === host && isCut && read && sent.order > first!.sent.order,
  );
  if (unsearched !== undefined) {
    const sentence = `${host} may have received ${value} in a message from ${unsearched.from} at ${seconds(unsearched.read!.time)}, which is too long to be searched.`;
    return { value, messages: [first!, unsearched], lost: null, sentence };
  }

  const lost = toHost.at(-1);
  if (lost !== undefined) {
    const sentence = `${lost.from} sends ${value} to ${host} at ${seconds(lost.sent.time)}, which never reads it${whyUnread(lost)}.`;
    return { value, messages: pathTo(lost, carriers), lost, sentence };
  }

  const holders = [...new Set(carriers.filter(({ read }) => read !== null).map(({ to }) => to))];
  const others = holders.filter((name) => name !== first!.from);
  const last = firstRead(carriers.filter(({ to }) => to === others.at(-1)));
  const reach =
    last === undefined
      ? `${first!.from} sends ${value} to ${first!.to} at ${seconds(first!.sent.time)}, which never reads it${whyUnread(first!)}`
      : `${value} reaches ${others.join(', ')} by ${seconds(last.read!.time)}`;
  const sentence = `${reach}. No message to ${host} shows it.`;
  return {
    value,
    messages: pathTo(last ?? first!, carriers),
    lost: last ? null : first!,
    sentence,
  };
}

const firstRead = (messages: readonly Message[]): Message | undefined =>
  messages
    .filter(({ read }) => read !== null)
    .sort((one, other) => one.read!.order - other.read!.order)[0];

/** Goes back from a message to those by which each sender first got the value. */
function pathTo(last: Message, carriers: readonly Message[]): Message[] {
  const path = [last];
  while (path.length < MAX_HOPS) {
    const { from, sent } = path.at(-1)!;
    const earlier = firstRead(carriers.filter(({ to }) => to === from));
    if (earlier === undefined || earlier.read!.order > sent.order) break;
    path.push(earlier);
  }
  return path;
}

/** Returns the rest of a sentence, or '' if nothing is known. */
export function whyUnread({ connection, datagram }: Message): string {
  if (datagram !== undefined) return `: ${fateOf(datagram)}`;
  const [, end] = connection.entries;
  return end === undefined ? '' : `: at ${seconds(end.time)} ${end.line}`;
}
