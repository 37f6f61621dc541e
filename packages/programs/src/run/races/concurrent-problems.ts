/**
 * Describes what has gone wrong only in concurrent trials of a race that passes. The judge accepts
 * that a request is turned away, but the cause may be a deadlock that the user wants to know of.
 */
import { patternOf } from '../../servers/changes/changes.ts';
import { shortened } from '../../servers/sessions/session.ts';
import { isCall } from './calls.ts';
import type { Race, Trial } from './trial.ts';

const MAX_TEXT = 120;

/** The key of a problem leaves out the ids and numbers that vary between trials. */
function problemsIn(
  { steps }: Race,
  { replies, schedule, statements }: Trial,
): [key: string, text: string][] {
  const refusals = replies.flatMap(({ outcome, gist, reason }, at): [string, string][] => {
    const { name } = steps[schedule.order[at]!] ?? steps[0]!;
    return outcome === 'refused' ? [[`${name} ${gist}`, `"${name}" is refused: ${reason}`]] : [];
  });
  const errors = statements.flatMap(({ statement, answer }): [string, string][] => {
    const { isError, text } = answer!;
    // Redis asks for a script once, and PostgreSQL refuses all that follows an error in a
    // transaction.
    if (!isError || /NOSCRIPT|25P02/.test(text)) return [];
    if (!isCall(statement.text))
      return [[text.split(':')[0]!, `the database answers ${shortened(text, MAX_TEXT)}`]];
    const call = patternOf(statement.text.split(/[ ?]/, 2).join(' '));
    return [[`${call} ${text}`, `the call ${call} is refused with ${text}`]];
  });
  return [...refusals, ...errors];
}

export function concurrentProblems(
  race: Race,
  trials: readonly Trial[],
  sequences: readonly Trial[],
): string[] {
  const problems = new Map(trials.flatMap((trial) => problemsIn(race, trial)));
  for (const trial of sequences) for (const [key] of problemsIn(race, trial)) problems.delete(key);
  return Array.from(
    problems.values(),
    (text) => `only when the requests are sent at once, ${text}`,
  );
}
