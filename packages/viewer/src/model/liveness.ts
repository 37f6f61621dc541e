/** Describes the liveness phase, which heals a majority and fails the other members on purpose. */
import type { EventNumber, Outsider, RecordingHeader } from '../../../../sim/src/index.ts';

const FAILURES: Readonly<Record<Outsider['failure'], string>> = {
  down: 'stays down',
  'cut off': 'is cut off from the other members',
  'sends nothing': 'can receive messages from the other members, but cannot send any',
  'receives nothing': 'can send messages to the other members, but cannot receive any',
};

export const outsiderText = ({ member, failure }: Outsider): string =>
  `${member} ${FAILURES[failure]}`;

/** What the liveness phase does just before this event. It has no events of its own. */
export const livenessAt = (header: RecordingHeader, event: EventNumber): string[] =>
  livenessLines(header).flatMap(([at, text]) => (at === event ? [text] : []));

export function livenessLines({ liveness }: RecordingHeader): [EventNumber, string][] {
  if (liveness === null) return [];
  const { event, core, outsiders } = liveness;
  return [
    [event, `the liveness phase begins: the simulator ends all faults of ${core.join(', ')}`],
    ...outsiders.flatMap((one): [EventNumber, string][] => [
      [event, `liveness phase: ${outsiderText(one)}`],
      ...(one.healedBy === null
        ? []
        : [[one.healedBy, `over: ${outsiderText(one)}`] as [EventNumber, string]]),
    ]),
  ];
}
