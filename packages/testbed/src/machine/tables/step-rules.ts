/** Evaluates the user's rules about a step: a command, a query or a run of a timer. */

import { withSubstitutes } from '../../../../../sim/src/index.ts';
import {
  answerOf,
  BuiltInAnswer,
  decodeAnswer,
  decodeKey,
  decodeWritten,
  inputOf,
  type Outcome,
  parseInput,
  Rejection,
  type Request,
  type RowView,
  type Table,
  type Task,
} from '../../../../machine/src/index.ts';
import { operationNamed } from '../view.ts';
import { rowChanges, writtenOver } from './changes.ts';
import { seededSchema } from './endings.ts';
import { clocksAt, type Seed, seeded } from './seeded.ts';
import { discardedBy, emittedBy, pendingIn } from './step-effects.ts';
import type { Version } from './version.ts';

export type Rules = ReadonlyMap<string, (step: object) => unknown>;

export interface CommittedStep {
  readonly task: Task;
  readonly outcome: Outcome;
  readonly seed: Seed;
  readonly before: RowView;
  readonly after: RowView;
}

/** Returns false if the member answered itself, as for a reused key, a timeout or invalid input. */
export function hasRunHandler({ spec }: Version, { task, outcome }: CommittedStep): boolean {
  const { kind, name, subject } = task;
  if (kind === 'timer') return outcome.failure === null;
  const operation = kind === 'command' || kind === 'query' ? operationNamed(spec, name) : undefined;
  if (operation === undefined || outcome.returned instanceof BuiltInAnswer) return false;
  const [, code] = answerOf(outcome);
  if (outcome.failure !== null) return code === 'DUPLICATE_KEY';
  return (
    code !== 'INVALID_INPUT' ||
    parseInput(seededSchema(operation.input), inputOf(subject as Request)).ok
  );
}

/** Each rule gets its own copy of all values, so a rule that mutates one does not affect others. */
export function evaluateRule(
  version: Version,
  name: string,
  rule: (step: object) => unknown,
  step: CommittedStep,
): Outcome {
  const { task, outcome } = step;
  const changed = rowChanges(writtenOver(step.before, outcome.writes));
  const { tables } = version.executor.declarations;
  // `before` is read through the table, which migrates a row that still has an earlier version.
  const changesFrom = (state: object): object[] =>
    changed.flatMap(({ table: stored, key, after }) => {
      const table = tables.find(({ name }) => name === stored)?.property;
      if (table === undefined) return [];
      return { table, key, before: (state as Record<string, Table>)[table]!.get(key), after };
    });
  const operation =
    task.kind === 'timer'
      ? { timer: task.name, key: task.row && decodeKey(task.row.id) }
      : describeCall(version, step);
  const { time } = task;
  let pending: readonly object[] | undefined;
  return version.inspect(`the rule "${name}"`, step.after, time, (after) =>
    version.inspectOther(step.before, (before) =>
      rule({
        time,
        before,
        after,
        changes: changesFrom(before),
        emitted: emittedBy(outcome, step.before),
        discarded: discardedBy(task, outcome, step.before),
        // Only a rule that asks for the pending effects pays for reading all of them.
        get pending() {
          pending ??= pendingIn(step.before).filter(({ key }) => key !== task.call?.effect);
          return pending;
        },
        ...operation,
      }),
    ),
  );
}

function describeCall({ spec }: Version, { task, outcome, seed }: CommittedStep): object {
  const { name, subject, call } = task;
  // The handler's own seed gives the schema the same random defaults.
  const parsed = withSubstitutes(
    seeded(seed, () => clocksAt(task.time)),
    () => parseInput(operationNamed(spec, name)!.input, inputOf(subject as Request)),
  );
  const returned = decodeAnswer(answerOf(outcome));
  const isRejected = returned instanceof Rejection;
  return {
    f: name,
    input: parsed.ok ? parsed.value : undefined,
    caller: call?.caller && decodeWritten(call.caller),
    result: isRejected ? undefined : returned,
    rejection: isRejected ? returned : undefined,
  };
}
