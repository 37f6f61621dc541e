/** What a run does with programs that are ready: it fuzzes them, or searches them for races. */
import type { Phase, RunFindings, RunOutcome, System, Wait } from '../../../../sim/src/index.ts';
import type { ClientModule } from './client-iterations.ts';
import type { Host } from './host.ts';
import type { ProgramFunctions } from './seen.ts';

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
