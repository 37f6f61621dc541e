/** Describes an event of a protocol's run from the choice log alone, which holds no contents. */

import { endpointName } from '../engine/link.ts';
import type { Plan } from '../plan/plan.ts';
import { decodeChoices, EventKind, eventKindName } from '../time/choices.ts';
import { seconds } from '../time/clock.ts';
import { wireOf } from './contract.ts';
import type { Protocol } from './protocol.ts';
import { rosterOf } from './roster.ts';

export function describeEvent(
  protocol: Protocol,
  plan: Plan,
  choices: Int32Array,
  event: number,
): string {
  const choice = decodeChoices(choices)[event];
  if (choice === undefined) return 'the run is over';
  const { kind, time, a, b, ordinal } = choice;
  const { members } = rosterOf(protocol, plan.members.length);
  const [from, to] = [a, b].map((endpoint) => members[endpoint - 1] ?? endpointName(endpoint));
  const at = `at ${seconds(time)} s`;
  switch (kind) {
    case EventKind.Deliver:
    case EventKind.ClientRequest:
    case EventKind.ClientReply:
      return `${to} receives ${wireOf(protocol).types[ordinal >>> 25]}#${ordinal & 0xff_ffff} from ${from} ${at}`;
    case EventKind.Inject:
    case EventKind.Heal:
    case EventKind.Later:
      return `a fault begins or ends ${at}`;
    default:
      return `${eventKindName(kind)} of ${from} ${at}`;
  }
}

/** Describes a reply that has no output. */
export const reasonOf = (reply: {
  readonly refused?: string;
  readonly unknown?: string;
}): string =>
  reply.unknown === undefined ? `refused: ${reply.refused}` : `outcome unknown: ${reply.unknown}`;
