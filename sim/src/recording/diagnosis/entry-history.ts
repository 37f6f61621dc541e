/** Diagnoses a violation of `logRules`, by what the members have done with the entry. */
import type { EntryHistory } from '../../violations/broken-entry.ts';
import type { Findings } from './evidence.ts';
import type { ProtocolLog } from './protocol-log.ts';
import { inputText } from './protocol-steps.ts';

const MAX_DETAILS = 3;

export function entryHistory(log: ProtocolLog, { index, steps: notes }: EntryHistory): Findings {
  const byMember = Map.groupBy(log.steps, ({ member }) => member);
  const whys = new Map<number, string>();
  for (const { member, steps, did } of notes) {
    const step = byMember.get(member)![steps - 1]!;
    const before = whys.get(step.event);
    whys.set(step.event, before ? `${before}, and ${did}` : `${inputText(step)}: ${member} ${did}`);
  }
  const steps = Array.from(whys, ([event, why]) => ({ event, why }));
  return {
    details: steps.slice(-MAX_DETAILS).map(({ event, why }) => `In event #${event}, ${why}.`),
    subject: `entry ${index}`,
    steps,
  };
}
