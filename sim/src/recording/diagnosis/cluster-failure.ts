/** A rule about Raft, the storage or the clients: its operations, their key, and the faults. */
import { relevantOperations } from '../subject/operations.ts';
import type { Evidence, Findings } from './evidence.ts';
import { keysOf, onSameKey, operationSteps, outcomeText } from './operations.ts';
import { storageFaults } from './storage-faults.ts';
import { operationText } from './text.ts';

export function clusterFailure(evidence: Evidence): Findings {
  const { recording, system, inspector } = evidence;
  const { about, violation } = recording.header;
  const served = recording.events[violation!]?.did.findLast(({ type }) => type === 'read');
  const read = recording.operations.find(
    ({ id }) => served?.type === 'read' && id === served.operation,
  );
  const others = relevantOperations(recording).filter((one) => one !== read);
  const details = [
    ...(read ? [`The read is ${operationText(read, inspector)} of ${read.client}.`] : []),
    ...others.slice(-2).map((one) => `${outcomeText(evidence, one)}.`),
    ...storageFaults(recording, about.members),
  ];

  const named = read ?? others.findLast(({ id }) => about.operations.includes(id));
  if (named === undefined || system !== 'store' || keysOf(named).length === 0) return { details };
  const steps = operationSteps(evidence, onSameKey(evidence, named));
  return { details, subject: String(keysOf(named)[0]), steps };
}
