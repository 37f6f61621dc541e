/** A race for explanations and reports: the statements of both requests, as they were answered. */
import type { Diagnosis, RaceFinding } from '../../../../../sim/src/index.ts';

export function raceDiagnosis(finding: RaceFinding, event: number): Diagnosis {
  const { headline, differences, requests, statements, name } = finding;
  const steps = statements.map(({ request, text, result, line, hasWaited, event }) => {
    const who = `${requests[request]}${line === null ? '' : `, at ${line}`}`;
    const outcome = `${hasWaited ? ' waits for the other request' : ''}${result && ` → ${result}`}`;
    return { event, why: `${who}: ${text}${outcome}` };
  });
  const rest = { subject: null, isComplete: true, states: [], history: [] };
  return { headline, details: differences, kind: `RACE ${name}`, event, steps, ...rest };
}
