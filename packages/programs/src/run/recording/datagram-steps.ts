/**
 * Selects the UDP datagrams that the explanation of a failure shows. They are treated as one-way
 * messages, since UDP does not link a reply to its request.
 */
import { linkWaitText, seconds } from '../../../../../sim/src/index.ts';
import type { DatagramFacts, Entry, Journal, Message } from './journal.ts';

const MAX_OF_OPERATION = 4;
const MAX_OF_HOST = 3;

const LOSSES = {
  dropped: 'it is lost on the way',
  blocked: 'it is lost because the link was blocked',
  evicted: 'it is lost because the queue was full',
  damaged: 'it is lost because it was damaged on the way',
  refused: 'no socket is there to read it',
  down: 'it is lost because the program was down',
} as const;

/** The first datagrams that a host sent or was sent during one of its operations. */
export function datagramsDuring({ messages }: Journal, began: Entry, ended?: Entry): Message[] {
  const isOwn = ({ datagram, from, to, sent }: Message): boolean =>
    datagram !== undefined &&
    (from === began.host || to === began.host) &&
    sent.order > began.order &&
    sent.order < (ended?.order ?? Infinity);
  return messages.filter(isOwn).slice(0, MAX_OF_OPERATION);
}

/** The most recent datagrams to a host that were lost or delivered twice. */
export function mishapsOf({ messages }: Journal, host: string): Message[] {
  const own = messages.filter(({ to }) => to === host);
  return [
    ...own.filter(({ datagram }) => datagram?.lost && !datagram.isCopy).slice(-MAX_OF_HOST),
    ...own.filter(({ datagram, read }) => datagram?.isCopy && read !== null).slice(-MAX_OF_HOST),
  ];
}

/** Describes why a datagram was never read. */
export const fateOf = ({ lost }: DatagramFacts): string =>
  lost === null ? 'it is still unread when the run ends' : LOSSES[lost.reason];

export function datagramLine(message: Message, content: string): string {
  const { from, to, sent, read } = message;
  const { destination, isCopy } = message.datagram!;
  const what = isCopy ? `a copy of ${content}` : content;
  if (read !== null)
    return `${to} receives ${what} from ${from}, sent at ${seconds(sent.time)}${linkWaitText(message)}`;
  const place = destination.startsWith(`${to}:`) ? destination : `${to} (${destination})`;
  return `${from} sends ${what} to ${place}: ${fateOf(message.datagram!)}`;
}
