/**
 * Traces a value through one-way messages (replication, pub/sub) towards the host that a failed
 * rule names. The value is found only in messages that contain it as text.
 */
import { mentions, seconds } from '../../../../../sim/src/index.ts';
import { fateOf } from './datagram-steps.ts';
import type { Journal, Message } from './journal.ts';

export interface Delivery {
  readonly value: string;
  /** The chain of messages that carried the value, up to the last host that it reached. */
  readonly messages: readonly Message[];
  /** The last of `messages`, if it was sent to the target host but never read. */
  readonly lost: Message | null;
  readonly sentence: string;
}

const MAX_HOPS = 6;
const MAX_VALUES = 3;
/** The message types for which no reply is expected. */
const ONE_WAY: ReadonlySet<string> = new Set(['data', 'WebSocket', 'UDP']);

export const isOneWay = ({ type }: Message): boolean => ONE_WAY.has(type);

/**
 * Whether a message is unsolicited. That includes a database's pushes, such as pub/sub messages.
 */
const isPushed = (message: Message): boolean =>
  isOneWay(message) || (message.type === 'result' && message.request === undefined);

/**
 * Returns the values to trace for a failure message: first the operations' values that it mentions,
 * then any of its words that look like ids.
 */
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

/**
 * Traces `value` to `host`. Returns null if no one-way message contains the value, or if the value
 * originated at `host`.
 */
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

/**
 * Traces the value backwards from `last`, through the message that first brought it to each sender.
 */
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

/** Returns a clause that says why the message was never read, or '' if that is unknown. */
export function whyUnread({ connection, datagram }: Message): string {
  if (datagram !== undefined) return `: ${fateOf(datagram)}`;
  const [, end] = connection.entries;
  return end === undefined ? '' : `: at ${seconds(end.time)} ${end.line}`;
}
