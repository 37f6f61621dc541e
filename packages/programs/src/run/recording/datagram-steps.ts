/**
 * The datagrams that an explanation shows. None counts as a request, since nothing tells which of
 * them answers another.
 */
import type { Diagnosis } from 'seedraft/sim';
import { linkWaitText, seconds } from '#simulator';
import type { Entry, Journal, Message } from './journal.ts';
import { preview } from './request-trace.ts';

const MAX_OF_OPERATION = 4;
const MAX_OF_HOST = 3;

const LOSSES = {
  dropped: 'it is lost on the way',
  blocked: 'it is lost, the link was blocked',
  evicted: 'it is lost, the queue was full',
  damaged: 'it is lost, damaged on the way',
  refused: 'no socket is there to read it',
  down: 'it is lost, the program was down',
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

/** The last datagrams for a host that were lost, and the last that it read twice. */
export function mishapsOf({ messages }: Journal, host: string): Message[] {
  const own = messages.filter(({ to }) => to === host);
  return [
    ...own.filter(({ datagram }) => datagram?.lost && !datagram.isCopy).slice(-MAX_OF_HOST),
    ...own.filter(({ datagram, read }) => datagram?.isCopy && read !== null).slice(-MAX_OF_HOST),
  ];
}

/** Adds a step for each of `datagrams`, and words those that `steps` tell of in the same way. */
export function withDatagrams(
  steps: Diagnosis['steps'],
  { messages }: Journal,
  datagrams: ReadonlySet<Message>,
): Diagnosis['steps'] {
  const toldOf = new Map(
    messages
      .filter(({ datagram }) => datagram !== undefined)
      .flatMap((message) =>
        steps.filter((step) => tellsOf(step, message)).map((step) => [step, message] as const),
      ),
  );
  const others = steps.filter((step) => !toldOf.has(step));
  const added = [...new Set([...datagrams, ...toldOf.values()])].map(stepOf);
  // A receipt comes before what it causes, and a sending after what has caused it.
  return [
    ...added.filter(({ isRead }) => isRead),
    ...others,
    ...added.filter(({ isRead }) => !isRead),
  ]
    .sort((one, other) => one.event - other.event)
    .map(({ event, why }) => ({ event, why }));
}

type Step = Diagnosis['steps'][number];

const contentOf = ({ detail }: Message): string => preview(`UDP ${detail}`.trimEnd());

function tellsOf({ event, why }: Step, message: Message): boolean {
  const { from, to, sent, read } = message;
  if (event !== (read ?? sent).event) return false;
  return [`${from} `, `${to} `, contentOf(message)].every((part) => why.includes(part));
}

function stepOf(message: Message): Step & { readonly isRead: boolean } {
  const { from, to, sent, read } = message;
  const { destination, isCopy, lost } = message.datagram!;
  const content = `${isCopy ? 'a copy of ' : ''}${contentOf(message)}`;
  if (read !== null) {
    const why = `${to} receives ${content} from ${from}, sent at ${seconds(sent.time)}${linkWaitText(message)}`;
    return { event: read.event, why, isRead: true };
  }
  const place = destination.startsWith(`${to}:`) ? destination : `${to} (${destination})`;
  const fate = lost === null ? 'it is not read by the end' : LOSSES[lost.reason];
  return { event: sent.event, why: `${from} sends ${content} to ${place}: ${fate}`, isRead: false };
}
