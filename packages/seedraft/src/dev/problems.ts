/** Finds out whether saved code fits the stored rows, and describes the user's choices if not. */
import { defaultConfig } from '../../../core/src/index.ts';
import {
  type CheckedInvariant,
  checkEachInvariant,
  checkFit,
  describeRows,
  nameOfOtherKind,
  type TableMachine,
} from '../../../machine/src/index.ts';
import { type TimeLimit, timeLimit } from '../../../node/src/runtime/time-limit.ts';
import { commandLine } from '../../../support/src/index.ts';
import type { DevProblem } from '../../../viewer/src/index.ts';
import { withoutOwnFrames } from './log.ts';
import { showValue } from './show-value.ts';

/** These timeouts are in ms. The manual's page on `dev` states them. */
const INDEXES_TIMEOUT = 250;
const INVARIANT_TIMEOUT = 1000;

export interface Problem extends DevProblem {
  /** If set, the saved code runs despite the problem. */
  readonly isWarning?: true;
  /** The names of the invariants that the problem is about. */
  readonly invariants?: readonly string[];
}

export const loadProblem = (detail: string): Problem => ({
  title: 'The saved code cannot be loaded',
  detail,
  remedy: 'Correct it, and save again.',
  choices: [],
});

export const misfit = (detail: string, remedy: string): Problem => ({
  title: 'The rows do not fit the saved code',
  detail,
  remedy,
  choices: ['reset'],
});

export const lowerVersion = (saved: number, stored: number, hasCopy: boolean): Problem => ({
  ...misfit(
    `The rows have version ${stored}, and the code has version ${saved}.`,
    `To keep the rows, write version: ${stored} again.`,
  ),
  choices: hasCopy ? ['restore', 'reset'] : ['reset'],
});

export const severalMembers = (folder: string): Problem => ({
  title: 'The rows cannot be opened',
  detail: `${folder} belongs to a cluster of several members, and dev runs only one.`,
  remedy: `Stop dev, move that folder away, and run: ${commandLine('restore', 'BACKUP', '--data', folder, '--members', '1=127.0.0.1:7400/127.0.0.1:7401')}`,
  choices: ['reset'],
});

function limitOfChecks(onHardStop: () => void): TimeLimit {
  const limit = timeLimit(INDEXES_TIMEOUT, INVARIANT_TIMEOUT);
  const inTime = (action: () => void): boolean => {
    const isInTime = limit.inTime(action);
    if (!isInTime) onHardStop();
    return isInTime;
  };
  return { ...limit, inTime };
}

/**
 * Checks the machine `saved` against the rows of the running one. `saved` must not be in use.
 * `isMigrated` says that its `migrate` has just run on them, and can still be undone.
 */
export function checkRows(
  saved: TableMachine,
  { rows, spec }: TableMachine,
  onHardStop: () => void,
  isMigrated: boolean,
): Problem | null {
  if (spec.name !== null && spec.name !== saved.spec.name)
    return misfit(
      `The rows belong to the machine ${spec.name}.`,
      `To keep the rows, write name: '${spec.name}' again.`,
    );
  const { version } = rows.head;
  if (saved.spec.version < version) return lowerVersion(saved.spec.version, version, false);
  const catalog = saved.executor.catalogOf(rows);
  const conflict = saved.executor.conflictWith(catalog);
  if (conflict !== null) {
    const name = nameOfOtherKind(saved.executor.declarations, catalog);
    const drop =
      name === undefined
        ? ''
        : `\nTo delete the stored ${name} and free its name, remove it from state(), save, and run: ${commandLine('rows', 'drop', name)}`;
    return misfit(
      `${conflict}.`,
      `To keep the rows, change the definition as described, and save again.${drop}`,
    );
  }

  const { failure, invariants } = checkFit(
    saved,
    rows,
    defaultConfig.maxEntryBytes,
    limitOfChecks(onHardStop),
  );
  const isSwitch = isMigrated || saved.spec.version > version;
  const remedy = isSwitch
    ? 'To keep the rows, correct migrate or the rows, and save again.'
    : `To keep the rows, correct the code or the rows and save again, or write version: ${version + 1} with a migrate function.`;
  if (failure !== null) return misfit(withoutOwnFrames(failure), remedy);

  const problem = invariantsProblem(invariants, remedy);
  // Without a new version this is only a warning, as the save may fix the bug that wrote the rows.
  const isFatal = isSwitch && invariants.some(isBroken);
  return isFatal ? misfit(problem!.detail, remedy) : problem;
}

/**
 * Checks the invariants of the running code on its current rows. `unused` is a new machine of the
 * same code, since a hard stop would damage the running one.
 */
export function checkRunningRows(
  unused: TableMachine,
  { rows, evaluation }: TableMachine,
  onHardStop: () => void,
): Problem | null {
  const edited = new Set(evaluation.indexes.check()?.edited);
  let hasStopped = false;
  const limit = limitOfChecks(() => {
    hasStopped = true;
    onHardStop();
  });
  // The member answers no call meanwhile, so the invariants after a slow one are left out.
  const inTime = (action: () => void): boolean => hasStopped || limit.inTime(action);
  const checked = checkEachInvariant(unused.executor, rows, edited, { ...limit, inTime });
  const end = hasStopped
    ? 'Another invariant takes too long, so the rows are checked again only after the next save.'
    : 'This warning ends when the rows are corrected or reset.';
  return invariantsProblem(checked, `Correct the command or timer that wrote these rows. ${end}`);
}

const isBroken = ({ outcome }: CheckedInvariant): boolean =>
  outcome === 'broken' || outcome === 'threw';

function invariantsProblem(checked: readonly CheckedInvariant[], remedy: string): Problem | null {
  const broken = checked.flatMap((one) => {
    if (one.outcome === 'threw') return [`The invariant "${one.name}" threw: ${one.error}`];
    if (one.outcome !== 'broken') return [];
    return [`The invariant "${one.name}" does not hold. ${describeRows(one.rows, showValue)}`];
  });
  if (broken.length === 0)
    return unchecked(checked.flatMap(({ name, outcome }) => (outcome === 'timeout' ? name : [])));
  return {
    ...misfit(broken.join('\n'), remedy),
    title: 'The rows break an invariant',
    isWarning: true,
    invariants: checked.filter(isBroken).map(({ name }) => name),
  };
}

function unchecked(invariants: readonly string[]): Problem | null {
  if (invariants.length === 0) return null;
  return {
    ...misfit(
      invariants
        .map(
          (name) =>
            `The invariant "${name}" takes more than a second, or needs an index that is not built yet.`,
        )
        .join('\n'),
      'The next save tries again.',
    ),
    title: 'An invariant could not be checked on the rows',
    isWarning: true,
    invariants,
  };
}
