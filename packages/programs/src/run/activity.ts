/** What a run does with programs that are ready: it fuzzes them, or searches them for races. */
import type { Phase, RunFindings, RunOutcome, System, Wait } from '../../../../sim/src/index.ts';
import { expected, inconclusive, LIMIT_MAY_BE_WHY } from '../../../../sim/src/index.ts';
import type { ClientModule } from './client-iterations.ts';
import type { Host } from './host.ts';
import type { ProgramFunctions } from './seen.ts';
import type { ProgramWorld } from './world.ts';

export interface Activity {
  /** Whether the run's warnings should begin with the errors that its programs have met. */
  readonly needsCauses: boolean;
  addClient(host: Host, module: ClientModule): void;
  /** Replaces the functions with which a program reports to the run. */
  intercept?(host: Host, functions: ProgramFunctions): ProgramFunctions;
  seek?(findings: RunFindings): void;
  work?(isStopped: Wait['isMet']): Phase<boolean>;
  /** Called when programs have reported a new operation, value or line. */
  onSeen?(): void;
  heal(): Phase<RunOutcome>;
  checkHistory?(): RunOutcome;
  checkHistorySoFar?(): RunOutcome;
  counts(): Pick<
    ReturnType<System['counts']>,
    'rules' | 'handlers' | 'sometimes' | 'races' | 'warnings'
  >;
}

/**
 * A program that has caught a refusal of the simulator may break a rule because of it. A finding
 * that is known or expected needs no such excuse.
 */
export function unlessLimited(
  world: ProgramWorld,
  findings: RunFindings,
  outcome: RunOutcome,
): RunOutcome {
  const [limit] = [...world.limits].find(([, isProbe]) => !isProbe) ?? [];
  if (outcome.rule === null || limit === undefined) return outcome;
  const isExpected = expected(world.plan, outcome).verdict === 'pass';
  if (isExpected || (outcome.identity && findings.isKnown(outcome.identity))) return outcome;
  const [first] = outcome.sentence!.split('\n');
  return inconclusive(`${limit} ${LIMIT_MAY_BE_WHY} "${outcome.rule}" was broken: ${first}`);
}
