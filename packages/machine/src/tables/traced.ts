import type { Supervisor, UserCode } from 'seedraft/replica';
import { type Answer, checkedBy } from '../protocol.ts';
import type { Spec } from '../spec.ts';
import { answerToCheck } from '../validation.ts';

/** Runs the user's code outside of a transaction, so that the member can trace its stray errors. */
export const traced = <T>({ around }: Supervisor, code: UserCode, run: () => T): T =>
  around === undefined ? run() : around(code, run);

/** Traces `answerToCheck`, since the schema of a command is the user's code too. */
export function tracedCheck(
  supervisor: Supervisor,
  spec: Spec,
  query: unknown,
): Answer | undefined {
  const name = checkedBy(query)?.[0];
  if (name === undefined || !spec.commands.has(name)) return undefined;
  return traced(supervisor, { kind: 'command', name }, () => answerToCheck(spec, query));
}
