/** What is said about each mistake in a machine. */
import type { MachineFinding } from 'seedraft/sim';
import { UnstorableError } from '#machine';
import {
  AmbientAccess,
  BuiltInChanged,
  type Difference,
  type Host,
  INHERITED,
  locationOf,
  type MachineCheck,
  shown,
} from '#simulator';

export type Found = readonly [MachineCheck, MachineFinding];

export function brokenInvariant(
  operation: string,
  invariant: string,
  state: object,
  returned: unknown,
): Found {
  const problem = `${operation} broke the invariant "${invariant}".`;
  const advice = `An invariant must return true or false, and this one returned ${shown(returned)}.`;
  return [
    'MACHINE.invariant',
    { problem, operation, invariant, state: shown(state), ...(returned !== false && { advice }) },
  ];
}

export function thrownBy(operation: string, thrown: unknown, canReject = false): Found {
  if (thrown instanceof UnstorableError) {
    const problem = `After ${operation}, ${thrown.message}.`;
    return ['MACHINE.value', { problem, operation, path: thrown.path }];
  }

  if (thrown instanceof BuiltInChanged) {
    const problem = `${operation} changed ${thrown.path}, which the whole process shares.`;
    const advice = inheritedKeyAdvice(operation) ?? USE_A_MAP;
    return ['MACHINE.prototype', { problem, advice, operation, path: thrown.path }];
  }

  const location = userLocationOf(thrown);
  const at = location === null ? '' : ` at ${location}`;
  const fields = location === null ? { operation } : { operation, location };
  if (thrown instanceof AmbientAccess) {
    const problem = `${operation} called ${thrown.called}()${at}, so members would differ.`;
    const advice =
      'Use the cluster time, run: (state, input, { time }), or a timer; let the caller send random values in the input.';
    return ['MACHINE.ambient', { problem, advice, ...fields }];
  }

  const what = thrown instanceof Error ? `${thrown.name}: ${thrown.message}` : shown(thrown);
  const problem = `${operation} threw ${what}${at}.`;
  const advice =
    inheritedKeyAdvice(operation) ??
    "To turn an operation down, return reject('CODE') before changing the state.";
  return ['MACHINE.exception', { problem, ...fields, ...(canReject && { advice }) }];
}

/** `operation` is the step after which the machine asked the timer for its deadline. */
export function thrownByDeadline(timer: string, operation: string, thrown: unknown): Found {
  const [check, finding] = thrownBy(`at() of the timer ${timer}`, thrown);
  const problem = `${finding.problem.slice(0, -1)}, after ${operation}.`;
  const advice =
    finding.advice ??
    'at() runs after every change of the state, and must return a time or undefined for each.';
  return [check, { ...finding, problem, advice, operation }];
}

const USE_A_MAP = 'Keep what is looked up by a name from an input in a Map.';

function inheritedKeyAdvice(operation: string): string | undefined {
  const key = INHERITED.find((one) => operation.includes(`"${one}"`));
  return key && `Likely cause: every object, even {}, inherits the key "${key}". ${USE_A_MAP}`;
}

/** The machine's own errors say what is wrong, and their place is of no use. */
function userLocationOf(thrown: unknown): string | null {
  if (!(thrown instanceof Error)) return null;
  const frame = /^\s+at .*/m.exec(thrown.stack ?? '')?.[0] ?? '';
  return /packages[/\\]machine[/\\](src|dist)[/\\]/.test(frame) ? null : locationOf(thrown);
}

const changeOf = ({ path, expected, actual }: Difference): string =>
  `${path} from ${expected} to ${actual}`;

export function changedByRejection(operation: string, code: string, change: Difference): Found {
  const problem = `${operation} was rejected with ${code}, but changed ${changeOf(change)}.`;
  const advice = 'Make every check before the first change.';
  return ['MACHINE.rejection', { problem, advice, operation, ...change }];
}

export function changedByQuery(operation: string, change: Difference): Found {
  const problem = `The query ${operation} changed ${changeOf(change)}.`;
  const advice = 'Only one member runs a query. Work on a copy, or make it a command.';
  return ['MACHINE.query', { problem, advice, operation, ...change }];
}

export function returnedState(operation: string, change: Difference): Found {
  const problem = `${operation} returned a new state, with ${changeOf(change)}, but no command has changed the state.`;
  const advice =
    'What run returns is only the result for the caller. Change the state in place: Object.assign(state, next).';
  return ['MACHINE.reducer', { problem, advice, operation, ...change }];
}

/** The path of a difference between two answers. */
export const RESULT = 'the result';

function compared(operation: string, difference: Difference, one: string, other: string): string {
  const { path, expected, actual } = difference;
  const subject = path === RESULT ? `${operation} returned` : `After ${operation}, ${path} is`;
  return `${subject} ${expected} ${one}, and ${actual} ${other}.`;
}

export function notRepeatable(operation: string, difference: Difference): Found {
  const problem = compared(
    operation,
    difference,
    'at first',
    'when it is repeated in the same state',
  );
  const advice =
    'Likely cause: module state, a variable outside of the state, which members do not share and no snapshot holds. Move it into state().';
  return ['MACHINE.module-state', { problem, advice, operation, ...difference }];
}

export function differsBetweenHosts(
  operation: string,
  difference: Difference,
  [one, other]: readonly [Host, Host],
): Found {
  const problem = compared(
    operation,
    difference,
    `on a host with ${one.name}`,
    `on one with ${other.name}`,
  );
  const advice =
    'Members may differ in time zone and locale. Use getUTCDay() and its kin, accept only dates with a zone (z.iso.datetime()), and compare texts with <.';
  return ['MACHINE.host', { problem, advice, operation, ...difference }];
}

export function sharedInitialState(difference: Difference | null): Found {
  const operation = 'state()';
  const problem =
    difference === null
      ? 'state() returned the same object twice.'
      : compared(operation, difference, 'at first', 'later');
  const advice =
    'Likely cause: module state. state() must create everything anew, and not return an object that was created outside of it.';
  return ['MACHINE.module-state', { problem, advice, operation, ...difference }];
}

export function changedMeanwhile(operation: string): Found {
  const problem = `The state of a member changed before ${operation}, while none of its commands ran.`;
  const advice =
    'Likely cause: module state. The state holds an object that was created outside of the handlers, so members share it. Store a copy.';
  return ['MACHINE.module-state', { problem, advice, operation }];
}

export function lostBySnapshot(operation: string, difference: Difference): Found {
  const problem = compared(operation, difference, 'after a restore from a snapshot', 'without one');
  const advice =
    'Likely cause: state outside the snapshot, such as a WeakMap beside the state, or a constant object that the state holds and that is changed or compared with ===. Keep everything in state(), and compare ids.';
  return ['MACHINE.snapshot', { problem, advice, operation, ...difference }];
}

const ROLL_OUT = {
  command:
    'Members run both versions during an upgrade, and replay old commands later. Keep this command as it was, and let migrate compute what it adds. Give the new behaviour a new command, and send that once every member is upgraded.',
  query:
    'Members run both versions during an upgrade, so callers would get either answer. Keep this query as it was, add one with a new name, and use that once every member is upgraded.',
  timers:
    'Members run both versions during an upgrade. Keep the timer as it was, until a new command sets a flag in the state; send that once every member is upgraded.',
} as const;

export function changedMeaning(
  operation: string,
  kind: keyof typeof ROLL_OUT,
  difference: Difference,
): Found {
  const differs = compared(operation, difference, 'in the current version', 'in the earlier one');
  const problem = `The upgrade changes a meaning. ${differs}`;
  return ['MACHINE.upgrade', { problem, advice: ROLL_OUT[kind], operation, ...difference }];
}

export function changedOrder(operation: string, difference: Difference): Found {
  const problem = compared(
    operation,
    difference,
    'on one member',
    'on one that was upgraded at another time',
  );
  const advice =
    'Likely cause: migrate puts entries in another order than the commands do. Sort them before their order matters.';
  return ['MACHINE.upgrade', { problem, advice, operation, ...difference }];
}

export function changedInitialState(difference: Difference): Found {
  const operation = 'state()';
  const differs = compared(
    operation,
    difference,
    'in the current version',
    'in the upgraded earlier one',
  );
  const advice =
    'Raise version if the state has a new shape, and let migrate turn the earlier initial state into the current one.';
  const problem = `The upgrade changes the initial state. ${differs}`;
  return ['MACHINE.upgrade', { problem, advice, operation, ...difference }];
}

export function unreadableSnapshot(reason: string): Found {
  const problem = `The current version cannot open a snapshot of the earlier one: ${reason}.`;
  return ['MACHINE.upgrade', { problem, operation: 'migrate()' }];
}
