/**
 * The checks for a machine made by `defineMachine`. Each implements hooks from hooks.ts, and words
 * its own finding. Checks run in the order of this list, and the first finding that is not listed
 * in the config's `known` is reported.
 */

import {
  AmbientAccess,
  type Difference,
  describeThrown,
  errorText,
  exceptionOf,
  firstDifferingPart,
  HOSTS,
  isSame,
  type MachineFinding,
  shown,
} from '../../../../../sim/src/index.ts';
import { INHERITED } from '../inputs/pools.ts';
import { BuiltInChanged } from './built-ins.ts';
import {
  type MachineCheck,
  RESULT,
  type Repeatable,
  type Start,
  type Taken,
  type Thrown,
} from './hooks.ts';
import { LateCallback } from './promises.ts';
import { ConstantChanged } from './schema-constants.ts';
import { NO_DATE, NO_PROMISE, TimeAsDate } from './watch.ts';

export const MACHINE_CHECKS: readonly MachineCheck[] = [
  {
    id: 'MACHINE.invariant',
    onState(given) {
      const { invariant } = given;
      const returned = given.evaluate();
      if (returned) return null;
      const operation = given.operation();
      const problem = `${operation} broke the invariant "${invariant}".`;
      const advice = `An invariant must return true or false, and this one returned ${shown(returned)}.`;
      const state = shown(given.state());
      const finding = { problem, operation, invariant, state };
      if (returned !== false) return { ...finding, advice };
      const read = given.readLast?.();
      if (!read) return finding;
      return {
        ...finding,
        advice: `The last rows that the invariant read: ${read.text}.`,
        rows: read.rows,
      };
    },
  },
  {
    id: 'MACHINE.rule',
    onStep(step) {
      const { rule } = step;
      const returned = step.evaluate();
      if (returned) return null;
      const [operation, answer] = [step.operation(), step.answer()];
      const finding = { problem: `${operation} broke the rule "${rule}".`, operation, rule };
      if (returned !== false) {
        const advice = `A rule must return true or false for every step, and this one returned ${shown(returned)}.`;
        return { ...finding, advice };
      }
      return answer === null || answer === 'undefined'
        ? finding
        : { ...finding, advice: `Its answer: ${answer}.` };
    },
  },
  {
    // Module state can explain any mismatch, so it is ruled out before other causes are considered.
    id: 'MACHINE.module-state',
    onStart: sharedInitialState,
    // The previous step is repeated now, because a query that reads module state changes its answer
    // only after other commands have run.
    beforeStep: (previous) => notRepeatable(previous, 1),
    afterStep(step) {
      if (mayChange(step) || !step.isChanged || step.change() !== null) return null;
      const operation = step.operation();
      const problem = `The state of a member changed before ${operation}, while none of its commands ran.`;
      const advice =
        'Likely cause: module state. The state holds an object that was created outside of the handlers, so members share it. Store a copy.';
      return sharedInitialState(step.reference.restart()) ?? { problem, advice, operation };
    },
    onMismatch: ({ reference }) =>
      notRepeatable(reference, TOGGLE_REPETITIONS) ?? sharedInitialState(reference.restart()),
    onThrow(given) {
      if (!(given.thrown instanceof ConstantChanged)) return null;
      const { schema, path } = given.thrown;
      const changed = `changed an object that ${schema} returns as ${path} for every call`;
      const advice =
        'Let the schema create that object anew for each call: .default(() => ({ roles: [] })) instead of .default({ roles: [] }), and likewise for catch and transform. If a cluster has applied such commands with seedraft 0.8.0 or older, check its data.';
      return { ...blamed({ ...given, location: null }, changed), advice, path };
    },
  },
  {
    id: 'MACHINE.reducer',
    afterStep(step) {
      if (!mayChange(step) || !isReducer(step)) return null;
      const change = firstDifferingPart('state', step.state, step.result());
      const operation = step.operation();
      const problem = `${operation} returned a new state, with ${changeText(change)}, but no command has changed the state.`;
      const advice =
        'The value that run returns is only the result for the caller, and does not replace the state. Change the state in place: Object.assign(state, next).';
      return { problem, advice, operation, ...change };
    },
  },
  {
    id: 'MACHINE.rejection',
    afterStep(step) {
      const isRejected = step.reference.kind === 'command' && step.rejection !== undefined;
      const change = isRejected && step.isChanged ? step.change() : null;
      if (change === null) return null;
      const operation = step.operation();
      const problem = `${operation} was rejected with ${step.rejection}, but changed ${changeText(change)}.`;
      return {
        problem,
        advice:
          'A rejection does not undo changes, so make every check before the first change to the state.',
        operation,
        ...change,
      };
    },
  },
  {
    id: 'MACHINE.query',
    afterStep(step) {
      const change = step.reference.kind === 'query' && step.isChanged ? step.change() : null;
      if (change === null) return null;
      const operation = step.operation();
      const problem = `The query ${operation} changed ${changeText(change)}.`;
      const advice =
        'Only one member runs a query, so the members would differ. Work on a copy of the data, or make the query a command.';
      return { problem, advice, operation, ...change };
    },
  },
  {
    id: 'MACHINE.value',
    onThrow({ thrown, operation, unstorable: path }) {
      if (path === null) return null;
      return { problem: `After ${operation}, ${(thrown as Error).message}.`, operation, path };
    },
  },
  {
    id: 'MACHINE.ambient',
    onThrow(given, { ambient }) {
      if (!(given.thrown instanceof AmbientAccess)) return null;
      const called = `called ${given.thrown.called}()${placeText(given)}`;
      if (given.thrown.isOutside) return { ...blamed(given, called), advice: USE_AN_EFFECT };
      return { ...blamed(given, called + ambient.consequence), advice: ambient.advice };
    },
  },
  {
    id: 'MACHINE.host',
    onStart: differsBetweenHosts,
    afterStep: ({ reference }) => differsBetweenHosts(reference),
  },
  {
    id: 'MACHINE.prototype',
    onThrow(given) {
      if (!(given.thrown instanceof BuiltInChanged)) return null;
      const { path } = given.thrown;
      const changed = `changed ${path}, which the whole process shares`;
      const advice = inheritedKeyAdvice(given.operation) ?? USE_A_MAP;
      return { ...blamed({ ...given, location: null }, changed), advice, path };
    },
  },
  {
    id: 'MACHINE.promise',
    onThrow(given) {
      if (!(given.thrown instanceof LateCallback)) return null;
      const { cause } = given.thrown;
      const did =
        'cause' in given.thrown ? `failed with ${describeThrown(cause)}` : 'changed the state';
      const left = `returned, and then a promise that it had left behind ${did}`;
      const finding = blamed({ ...given, location: null }, left);
      // The refusal's own message has its remedy.
      return cause instanceof AmbientAccess ? finding : { ...finding, advice: `${NO_PROMISE}.` };
    },
  },
  {
    id: 'MACHINE.date',
    onThrow(given) {
      if (!(given.thrown instanceof TimeAsDate)) return null;
      const made = `made a Date of the cluster time, which is in 1970, at ${given.thrown.message}`;
      return { ...blamed({ ...given, location: null }, made), advice: `${NO_DATE}.` };
    },
  },
  {
    id: 'MACHINE.upgrade',
    onStart({ isEarlier, difference }) {
      if (!isEarlier || difference === null) return null;
      return differs('state()', difference, {
        preface: 'The upgrade changes the initial state. ',
        sides: ['in the current version', 'after an upgrade from the earlier version'],
        advice:
          'Raise version if the state has a new shape, and let migrate turn the earlier initial state into the current one.',
      });
    },
    onMismatch({ reference, difference, isEarlier, isReordered }) {
      if (isEarlier) {
        return differs(reference.operation(), difference, {
          preface: 'The upgrade changes how an operation behaves. ',
          sides: ['in the current version', 'in the earlier one'],
          advice: ROLL_OUT[reference.kind],
        });
      }
      if (!isReordered) return null;
      return differs(reference.operation(), difference, {
        sides: ['on one member', 'on one that was upgraded at another time'],
        advice:
          'Likely cause: migrate puts entries in another order than the commands do. Sort the entries wherever their order matters.',
      });
    },
    onEffect(run) {
      if (run.misfit === null || !run.isOfEarlier) return null;
      const problem = `The earlier version has emitted ${run.operation()}, which would wait for ever: ${run.misfit}.`;
      const advice =
        'Waiting effects survive an upgrade. Keep this effect and its onResult command unchanged until none is waiting, and use a new name for an effect with a different input or result.';
      return { problem, advice, operation: run.operation(), effect: run.name };
    },
    onThrow(given) {
      const { thrown, operation, isUnreadable, isMigration, isRollback } = given;
      if (isMigration) return { ...blamedForThrow(given), advice: MIGRATE };
      if (isRollback) return { ...blamedForThrow(given), advice: ROLL_BACK };
      if (!isUnreadable) return null;
      const problem = `The current version cannot open a snapshot of the earlier one: ${(thrown as Error).message}.`;
      return { problem, operation };
    },
  },
  {
    id: 'MACHINE.effect',
    onEffect(run) {
      if (run.misfit === null) return null;
      if (run.isAbandoned) {
        const problem = `The abandonment of ${run.operation()}, can never be delivered to its onAbandoned command: ${run.misfit}.`;
        const advice =
          "The onAbandoned command gets { input, reason, mayHaveRun }. Give that command this input schema: z.object({ input: ..., reason: z.enum(['cancelled', 'maxAttempts', 'maxAge', 'final']), mayHaveRun: z.boolean() }).";
        return { problem, advice, operation: run.operation(), effect: run.name };
      }
      const problem = `No run of ${run.operation()} can ever succeed: ${run.misfit}.`;
      const advice =
        'The onResult command gets { input, result }. Give that command an input schema that includes the schema of the effect: z.object({ input: ..., result: ... }).';
      return { problem, advice, operation: run.operation(), effect: run.name };
    },
  },
  {
    id: 'MACHINE.idempotent',
    onEffect(run) {
      if (run.repeat === null || run.mayRepeat) return null;
      const problem = `The external system received ${run.operation()}, twice, and cannot tell that it is a repeat: ${run.repeat}.`;
      const advice = `Effects run at least once, and effects.${run.name}.run does not use its key. Pass the key to the external system as an idempotency key: run: (input, { key }) => ... If a second run does no harm, set idempotent: true.`;
      return { problem, advice, operation: run.operation(), effect: run.name };
    },
  },
  {
    id: 'MACHINE.index',
    onRows(rows) {
      const found = rows.misindexed();
      if (found === null) return null;
      const { index, path, expected, actual } = found;
      const operation = rows.operation();
      const problem = `After ${operation}, the index ${index} has ${path} under ${actual}, but its function returns ${expected}.`;
      const advice = rows.isRedeployed
        ? 'Likely cause: the function has changed. Raise version, or give the index a new name.'
        : 'Likely cause: the function reads a variable outside of its arguments.';
      return { problem, advice, operation, path, expected, actual };
    },
  },
  {
    id: 'MACHINE.limit',
    onThrow: (given) =>
      given.limit === null ? null : blamed(given, `exceeded a limit: ${given.limit}`),
  },
  {
    id: 'MACHINE.transaction',
    onMismatch({ reference, difference, isDuplicateKey }, kind) {
      if (kind.referenceRunsOn !== 'committed rows') return null;
      return differs(reference.operation(), difference, {
        sides: ['on the committed rows', 'on the member that ran it'],
        advice:
          reference.cause?.() ??
          (isDuplicateKey
            ? "DUPLICATE_KEY comes from seedraft's own check of a unique index. One possible cause is module state, such as a counter outside of the state, from which the handler takes a key. Move it into state(). If your code has no module state, report this as a bug of seedraft, with the run folder."
            : 'Likely cause: module state, such as a cache outside of the state. Move it into state(), since a handler may run more than once, and on any member. If your code has no module state, report this as a bug of seedraft.'),
      });
    },
  },
  {
    // This is the fallback for mismatches: unlike the member, the reference restored a snapshot.
    id: 'MACHINE.snapshot',
    onMismatch: ({ reference, difference }) =>
      differs(reference.operation(), difference, {
        sides: ['after a restore from a snapshot', 'without one'],
        advice:
          'Likely cause: state outside the snapshot, such as a WeakMap beside the state, or a constant object that the state holds and that is changed or compared with ===. Keep everything in state(), and compare ids.',
      }),
  },
  {
    // This is the fallback for exceptions.
    id: 'MACHINE.exception',
    onThrow(given, kind) {
      const { operation, deadlineOf, canReject } = given;
      const finding = blamedForThrow(given);
      if (deadlineOf !== null) return { ...finding, advice: RETURN_A_TIME };
      return canReject
        ? { ...finding, advice: inheritedKeyAdvice(operation) ?? kind.howToReject }
        : finding;
    },
  },
];

const USE_AN_EFFECT =
  'The simulator has refused the call. On a member it would act also if the command is not committed, or runs again. Do I/O in the caller, or in an effect, which needs tables (docs/applications/effects.md). Read fixed data while your file loads.';
const USE_A_MAP = 'Use a Map instead of an object when the keys come from an input.';
const MIGRATE =
  'A cluster could not migrate to the new version. migrate and the index functions must accept every row that the earlier version can write.';
const ROLL_BACK =
  'A rollback works only if the earlier code can read the rows that the current code writes. Raise version if the shape of the rows has changed.';
const RETURN_A_TIME =
  'at() runs after every change of the state, and must return a time or undefined for every possible state.';

const ROLL_OUT = {
  command:
    'Members run both versions during an upgrade, and replay old commands later. Keep this command as it was, and let migrate compute any data that the new version adds. Put the new behaviour into a new command, and send that command only once every member is upgraded.',
  query:
    'Members run both versions during an upgrade, so callers would get either answer. Keep this query as it was, add a query with a new name, and use the new query only once every member is upgraded.',
  timers:
    'Members run both versions during an upgrade. Let the timer behave as before until a new command sets a flag in the state. Send that command only once every member is upgraded.',
} as const;

/**
 * One repetition misses a handler that returns `(flag = !flag)`:
 * 1. The reference takes the step, and gets true.
 * 2. The member takes it, and gets false.
 * 3. The reference repeats it, and gets true again, as if the member were wrong.
 * 4. The second repetition gets false.
 */
const TOGGLE_REPETITIONS = 2;

function notRepeatable(reference: Repeatable, repetitions: number): MachineFinding | null {
  for (let done = 0; done < repetitions; done += 1) {
    const difference = reference.repeat();
    if (difference === null) continue;
    return differs(reference.operation(), difference, {
      sides: ['at first', 'when it is repeated in the same state'],
      advice:
        reference.cause?.() ??
        'Likely cause: module state, a variable outside of the state, which members do not share and no snapshot holds. Move it into state().',
    });
  }
  return null;
}

function sharedInitialState({ isShared, isEarlier, difference }: Start): MachineFinding | null {
  const operation = 'state()';
  const advice =
    'Likely cause: module state. state() must create everything anew, and not return an object that was created outside of it.';
  if (isShared) return { problem: 'state() returned the same object twice.', advice, operation };
  if (isEarlier || difference === null) return null;
  return differs(operation, difference, { sides: ['at first', 'later'], advice });
}

function differsBetweenHosts(reference: Repeatable): MachineFinding | null {
  if (!reference.usesHost) return null;
  const [usual, ...others] = HOSTS;
  for (const host of others) {
    const difference = reference.repeat(host);
    if (difference === null) continue;
    // If it also differs on the same host, the cause is module state, which another check reports.
    if (notRepeatable(reference, TOGGLE_REPETITIONS) !== null) return null;
    return differs(reference.operation(), difference, {
      sides: [`on a host with ${usual.name}`, `on one with ${host.name}`],
      advice:
        'Members may differ in time zone and locale. Use getUTCDay() and the other UTC methods, accept only dates with a zone (z.iso.datetime()), and compare texts with <.',
    });
  }
  return null;
}

function mayChange({ reference, rejection }: Taken): boolean {
  return reference.kind !== 'query' && rejection === undefined;
}

/** A machine is reported as a reducer once this many results have looked like a new state. */
const RETURNED_STATES = 5;
/** Counts those results for each run. The count is null once a step has mutated the state. */
const returnedStates = new WeakMap<object, number | null>();

/** A reducer needs its own check, since a state that never changes breaks no other rule. */
function isReducer(step: Taken): boolean {
  const { run, state } = step;
  if (!step.isInitial) returnedStates.set(run, null);
  const earlier = returnedStates.get(run);
  if (earlier === null) return false;

  const result = step.result();
  if (!hasSameKeys(state, result) || isSame(state, result)) return false;
  const count = (earlier ?? 0) + 1;
  returnedStates.set(run, count);
  return count >= RETURNED_STATES;
}

function hasSameKeys(state: object, result: unknown): boolean {
  if (typeof result !== 'object' || result === null) return false;
  const [keys, others] = [state, result].map((one) => Object.keys(one).sort().join());
  return keys !== '' && keys === others;
}

function inheritedKeyAdvice(operation: string): string | undefined {
  const key = INHERITED.find((one) => operation.includes(`"${one}"`));
  return key && `Likely cause: every object, even {}, inherits the key "${key}". ${USE_A_MAP}`;
}

/** Builds the finding "OPERATION `did`", or blames a timer's `at` if that threw afterwards. */
function blamed({ operation, deadlineOf, location }: Thrown, did: string): MachineFinding {
  const problem =
    deadlineOf === null
      ? `${operation} ${did}.`
      : `at() of the timer ${deadlineOf} ${did}, after ${operation}.`;
  return location === null ? { problem, operation } : { problem, operation, location };
}

/** The finding that two outcomes of an operation differ. `sides` tells where each was seen. */
function differs(
  operation: string,
  difference: Difference,
  words: { readonly preface?: string; readonly sides: [string, string]; readonly advice: string },
): MachineFinding {
  const { path, expected, actual } = difference;
  const { preface = '', sides, advice } = words;
  const subject = path === RESULT ? `${operation} returned` : `After ${operation}, ${path} is`;
  const problem = `${preface}${subject} ${expected} ${sides[0]}, and ${actual} ${sides[1]}.`;
  return { problem, advice, operation, ...difference };
}

function blamedForThrow(given: Thrown): MachineFinding {
  const { thrown } = given;
  const what = errorText(thrown);
  return { ...blamed(given, `threw ${what}${placeText(given)}`), exception: exceptionOf(thrown) };
}

function changeText({ path, expected, actual }: Difference): string {
  return `${path} from ${expected} to ${actual}`;
}

function placeText({ location }: Thrown): string {
  return location === null ? '' : ` at ${location}`;
}
