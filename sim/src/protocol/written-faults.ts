/** Refuses the faults of a scenario that do not fit its protocol. No seed draws such a fault. */

import { UserMistake } from '../engine/stop-reason.ts';
import { faultsFor } from '../faults/index.ts';
import type { FaultPlan } from '../plan/plan.ts';
import type { Protocol } from './protocol.ts';

export function assertFaultFits(
  protocol: Protocol,
  { fault, parameters, trigger }: FaultPlan,
): void {
  const { name, messages, moments = [], faults = [] } = protocol;
  const known = faultsFor('protocol').map((one) => one.name);
  if (!known.includes(fault)) {
    throw new UserMistake(
      `the fault ${fault} does not apply to a protocol; use one of ${known.join(', ')}`,
    );
  }
  if (fault === 'own' && !faults.includes(parameters.name as string)) {
    throw new UserMistake(
      `own: ${parameters.name}: ${name} declares ${listed(faults)} (faults: [...])`,
    );
  }
  const parameter = onlyForRaft(fault, parameters);
  if (parameter !== null) {
    throw new UserMistake(
      `the fault ${fault} with ${parameter}: ${parameters[parameter]} does not apply to a protocol; remove ${parameter}`,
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

/** Returns the name of a parameter whose value needs a Raft member, or null. */
function onlyForRaft(fault: string, { when, operation }: FaultPlan['parameters']): string | null {
  if (fault === 'crash' && when !== undefined && when !== 'persist-pending') return 'when';
  return fault === 'disk-error' && operation === 'read' ? 'operation' : null;
}
