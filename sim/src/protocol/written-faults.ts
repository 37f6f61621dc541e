/** Refuses a written fault that names what its protocol does not declare. */

import { UserMistake } from '../engine/stop-reason.ts';
import type { FaultPlan } from '../plan/plan.ts';
import type { Protocol } from './protocol.ts';

export function assertFaultFits(
  protocol: Protocol,
  { fault, parameters, trigger }: FaultPlan,
): void {
  const { name, messages, moments = [], faults = [] } = protocol;
  if (fault === 'own' && !faults.includes(parameters.name as string)) {
    throw new UserMistake(
      `own: ${parameters.name}: ${name} declares ${listed(faults)} (faults: [...])`,
    );
  }

  const assertAmong = (kind: string, word: string | undefined, all: readonly string[]): void => {
    if (word === undefined || all.includes(word)) return;
    throw new UserMistake(`${name} has no ${kind} ${word}; it has ${listed(all)}`);
  };
  for (const type of (parameters.types ?? []) as string[]) assertAmong('message', type, messages);
  assertAmong('message', trigger?.sent, [...messages, 'ClientReply']);
  assertAmong('message', trigger?.received, [...messages, 'ClientRequest']);
  assertAmong('moment', trigger?.reached, moments);
}

const listed = (names: readonly string[]): string => names.join(', ') || 'none';
