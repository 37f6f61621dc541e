/** Classifies, counts and names the tasks that a leader has run. */

import { shown } from '../../../../../sim/src/index.ts';
import {
  answerOf,
  BuiltInAnswer,
  decodeKey,
  FIELDS,
  inputOf,
  isRequest,
  type Outcome,
  parseInput,
  Rejection,
  type Request,
  type Task,
} from '../../../../machine/src/index.ts';
import type { Progress } from '../progress.ts';
import { showSent } from '../view.ts';
import { seededSchema } from './endings.ts';
import { hadNoTime } from './slow-handlers.ts';
import type { Version } from './version.ts';

/** Whether the cluster has refused a transaction, for lack of room. */
export const isHeldBack = (thrown: unknown): boolean =>
  thrown instanceof Rejection && thrown.code === 'STATE_LIMIT';

export const named = (operation: string, { isEarlier }: Version): string =>
  isEarlier ? `${operation} of the earlier version` : operation;

/** Whether the task failed with a transient error. It has changed nothing, and will be retried. */
export const isDeferred = ({ failure }: Outcome): boolean =>
  failure?.kind === 'postponed' || failure?.kind === 'index not built';

/** Whether the task runs no user code, and writes only the built-in tables. */
export const isBuiltIn = ({ kind, subject }: Task): boolean =>
  kind === 'bookkeeping' || (kind === 'command' && !isRequest(subject));

/**
 * Whether the task delivers an effect's outcome that this version cannot accept, because a member of
 * the other version ran the effect. The effect then runs again.
 */
export function isOfOtherVersion({ spec }: Version, { call }: Task): boolean {
  if (call?.effect === undefined) return false;
  const command = spec.commands.get(call.call[0]);
  return command === undefined || !parseInput(seededSchema(command.input), inputOf(call.call)).ok;
}

export function taskText(task: Task): string {
  const { kind, name, subject, call } = task;
  if (isBuiltIn(task)) return 'the bookkeeping of effects and keys';
  if (kind === 'command' || kind === 'query') return showSent(subject, call);
  if (task.row !== undefined)
    return `the timer ${name} for the row ${shown(decodeKey(task.row.id))}`;
  if (kind === 'timer') return `the timer ${name}`;
  if (kind === 'deadline') return `at() of the timer ${name}`;
  if (typeof subject === 'string')
    return `the migration of state.${name}.get(${shown(decodeKey(subject))})`;
  return kind === 'dry run'
    ? 'the migration of the fields'
    : name === ''
      ? 'state() or migrate'
      : `the migration of ${name}`;
}

/** Whether a call was answered although its handler did not run to completion. */
export function hasNotCompleted(
  version: Version,
  task: Task,
  { failure, returned }: Outcome,
): boolean {
  if (failure === null) return returned instanceof BuiltInAnswer;
  const { kind, thrown } = failure;
  return kind === 'postponed' || hadNoTime(thrown) || isOfOtherVersion(version, task);
}

export function countTask(progress: Progress, version: Version, task: Task, kept: Outcome): void {
  const { kind, name } = task;
  const { isEarlier } = version;
  if (kind === 'command' || kind === 'query') {
    if (isBuiltIn(task) || hasNotCompleted(version, task, kept)) return;
    const step = { kind, request: task.subject as Request, index: 0, time: 0 };
    progress.answered(step, answerOf(kept), isEarlier);
  }
  if (kept.failure !== null) return;
  if (kind === 'timer') progress.ran(name, isEarlier);
  if (isEarlier) return;
  const { tables, fields } = version.executor.declarations;
  if (kind === 'migration') progress.migrated(tables.find((one) => one.name === name)!.property);
  // The version switch migrates all fields in one transaction.
  if (kind === 'catalog' && kept.writes.some(([row]) => row === FIELDS))
    for (const field of fields) progress.migrated(field);
}
