/**
 * Executed events from the choice log, each with its direct causes. Every cause has a smaller
 * number, and the events of one member or client form a chain.
 */

import { endpointName } from '../../engine/link.ts';
import { linkWaitText } from '../../engine/link-wait.ts';
import { type Choice, EventKind, eventKindName } from '../../time/choices.ts';
import type { Endpoint, EventNumber, RecordedEvent, RecordedMessage } from '../format/recording.ts';
import type { EventNotes } from './event-notes.ts';
import type { MessageLog } from './message-log.ts';

const WORLD: Endpoint = 'world';

const CARRIED: ReadonlySet<number> = new Set([
  EventKind.Deliver,
  EventKind.ClientRequest,
  EventKind.ClientReply,
]);
/** Kinds that happen at their first endpoint; all others happen at the second. */
const FIRST: ReadonlySet<number> = new Set([
  EventKind.ClientInvoke,
  EventKind.ClientTimeout,
  EventKind.Boot,
  EventKind.Crash,
]);
const WORLD_KINDS: ReadonlySet<number> = new Set([
  EventKind.Inject,
  EventKind.Heal,
  EventKind.Later,
  EventKind.OperatorReply,
]);

type Messages = Pick<MessageLog, 'take'>;
type Actions = Pick<EventNotes, 'asked' | 'actions' | 'downed' | 'inputs'>;

export const recordEvents = (
  choices: readonly Choice[],
  messages: Messages,
  actions: Actions,
  endpointLabel = endpointName,
): RecordedEvent[] => choices.map(eventRecorder(choices, messages, actions, endpointLabel));

/**
 * Returns a function that turns each scheduler choice into a recorded event. Call it once for each
 * choice, in order. `choices` may grow between calls.
 */
export function eventRecorder(
  choices: readonly Choice[],
  messages: Messages,
  actions: Actions,
  endpointLabel = endpointName,
): (choice: Choice, number: EventNumber) => RecordedEvent {
  /** By endpoint: its latest event, and the events that took it down since. */
  const latest = new Map<Endpoint, readonly EventNumber[]>();
  return (choice, number) => {
    const { kind, time, a, b, ordinal } = choice;
    const where = whereOf(choice, endpointLabel);
    const message = CARRIED.has(kind) ? messages.take(a, b, ordinal, number, time) : null;
    const causes = new Set(latest.get(where));
    if (message !== null) causes.add(message.sentBy);
    for (const asked of actions.asked.get(number) ?? []) causes.add(asked);

    const outer = enclosing(choices, number);
    if (outer !== null) causes.add(outer);
    causes.delete(number);
    if (where !== WORLD) latest.set(where, [number]);
    for (const name of actions.downed.get(number) ?? []) {
      latest.set(name, [...(latest.get(name) ?? []), number]);
    }

    const input = message === null ? actions.inputs.get(number) : messageLine(message);
    return {
      number,
      time,
      where,
      kind: eventKindName(kind) as RecordedEvent['kind'],
      what:
        kind === EventKind.Arriving
          ? `${where} has ${ordinal} bytes of a message from ${endpointLabel(a)}`
          : (input ?? `${where} ${eventKindName(kind)}`),
      causes: [...causes].sort((one, other) => one - other),
      did: actions.actions.get(number) ?? [],
    };
  };
}

function whereOf({ kind, a, b }: Choice, endpointLabel = endpointName): Endpoint {
  if (WORLD_KINDS.has(kind)) return WORLD;
  const endpoint = FIRST.has(kind) ? a : b;
  return endpoint === 0 ? WORLD : endpointLabel(endpoint);
}

/** The line of an event that receives a message. */
export function messageLine(message: RecordedMessage): string {
  const { from, to, type, ordinal, detail, isCopy, facts } = message;
  return `${from}->${to} ${type}#${ordinal}${isCopy ? ' (copy)' : ''} ${detail}${linkWaitText(facts)}`;
}

/**
 * Returns the event of a fault or an operator that booted a member or sent it a request, or null.
 */
function enclosing(choices: readonly Choice[], number: EventNumber): EventNumber | null {
  const { kind, time } = choices[number]!;
  const isHanded =
    kind === EventKind.Boot ||
    kind === EventKind.Operator ||
    kind === EventKind.Campaign ||
    kind === EventKind.Stop;
  if (!isHanded) return null;
  let before = number - 1;
  while (choices[before]?.kind === EventKind.Boot && choices[before]?.time === time) before -= 1;
  const outer = choices[before];
  if (outer === undefined || outer.time !== time) return null;
  return whereOf(outer) === WORLD ? before : null;
}
