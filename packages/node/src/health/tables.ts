/** What an operator is told about a definition with tables. */
import type { Evaluation, Replica, StateMachine } from '../../../replica/src/index.ts';
import type { MemberStatus } from '../../../wire/src/index.ts';
import type { NodeEnvironment } from '../node-environment.ts';
import { isInspectorOpen } from '../runtime/hard-stop.ts';

/** In ms. Well above the 2 s by which a leader may be ahead of the other clocks. */
const MAX_TIME_AHEAD = 10_000;

/** Empty without tables. */
export function rowsStatus(
  { machine: { evaluation }, supervisor }: NodeEnvironment,
  replica: Replica,
): Pick<MemberStatus, 'rows'> {
  if (evaluation === undefined) return {};
  const dryRun = evaluation.dryRun();
  const tables = ifReadable(evaluation.tables) ?? [];
  const fields = ifReadable(evaluation.fields);
  const { declared, droppedBy } = evaluation.indexes;
  return {
    rows: {
      version: evaluation.head().version,
      dryRun: dryRun && { status: dryRun.status, rows: dryRun.rows },
      whyNoQueries: fields === null ? 'This member cannot read its rows.' : replica.whyNoQueries,
      tables,
      fields: fields?.stored ?? [],
      differences: {
        lackedIndexes: ifReadable(() => droppedBy(declared)) ?? [],
        editedIndexes: editedIndexesOf(evaluation),
        lackedTables: tables.map(({ name }) => name).filter((name) => !declared.includes(name)),
        lackedFields: fields?.lacked ?? [],
      },
      handlers: supervisor!.metrics,
      hardStops: supervisor!.hardStops,
      effects: ifReadable(evaluation.effects.status),
      builtIn: ifReadable(evaluation.builtIn),
      liveQueries: evaluation.live.size,
    },
  };
}

/** A member that has stopped, or whose rows are damaged, still has a status. */
export function ifReadable<T>(read: () => T): T | null {
  try {
    return read();
  } catch {
    return null;
  }
}

export function describeFailingEffects({ machine }: NodeEnvironment): string | null {
  const failing = ifReadable(machine.evaluation!.effects.status)?.failing ?? 0;
  const { backlogs = [] } = ifReadable(machine.evaluation!.builtIn) ?? {};
  // The date of the rows stands still while nothing is written, so this member's clock decides.
  const failed = backlogs.filter(
    ({ isFailing, failsUntil = Infinity }) => isFailing && Date.now() < failsUntil,
  );
  const abandoning = backlogs.filter(
    (one) =>
      (one.abandoned?.isFailing && Date.now() < one.abandoned.until) ||
      (failed.includes(one) && one.failsUntil !== undefined),
  );
  const names = failed.filter((one) => !abandoning.includes(one)).map(({ name }) => name);
  if (abandoning.length === 0) return describeRetried(failing, names);
  const abandoned = `Effects of ${abandoning.map(({ name }) => name).join(' and ')} are being abandoned after failed attempts. The leader's log has their owners and errors, and \`npx seedraft effects list --failing\` shows the failing effects that are still pending. Fix the cause of the errors.`;
  const retried = names.length > 0 ? describeRetried(failing, names) : null;
  return retried === null ? abandoned : `${abandoned} ${retried}`;
}

/** `failing` counts the effects that fail repeatedly, and all runs under `names` fail. */
function describeRetried(failing: number, names: readonly string[]): string | null {
  if (failing === 0 && names.length === 0) return null;
  const some = failing === 1 ? 'An effect keeps' : `${failing} effects keep`;
  const subject = names.length > 0 ? `All runs of ${names.join(' and ')} keep` : some;
  return `${subject} failing, and the leader keeps trying. \`npx seedraft effects list --failing\` shows the errors: fix their cause, or drop the effects.`;
}

/** Names the built-in tables that take much of the state, since deleting rows won't shrink them. */
export function describeBuiltInSize(machine: StateMachine): string[] {
  const builtIn = machine.evaluation && ifReadable(machine.evaluation.builtIn);
  if (!builtIn) return [];
  const parts = [
    [builtIn.keyBytes, 'idempotency keys, which expire after 24 hours'],
    [builtIn.effectBytes, 'waiting effects, which `npx seedraft effects list` shows'],
  ] as const;
  return parts
    .filter(([bytes]) => bytes > machine.size!() / 4)
    .map(([, what]) => `More than a quarter of the state is ${what}.`);
}

export function describeNoTimeLimit(): string | null {
  if (!isInspectorOpen()) return null;
  return 'Handlers have no time limit, because the inspector is open and a debugger may stop in them. An endless loop would block this member. Unless you are debugging, restart it without --inspect and without code that calls inspector.open(), as some error trackers do to read local variables.';
}

export function describeOutdated({ machine }: NodeEnvironment): string | null {
  const { version } = machine.evaluation!.head();
  const own = machine.machineInfo!;
  if (version <= own.version) return null;
  return `The rows have version ${version}, and this member runs version ${own.version} of the machine. The member still replicates the log and votes, but cannot lead or answer queries. The migration cannot be undone: start this member with version ${version} or later.`;
}

export function describeConflict({ machine }: NodeEnvironment, replica: Replica): string | null {
  return ifReadable(machine.evaluation!.conflict) && replica.whyNoQueries;
}

export function editedIndexesOf({ indexes }: Evaluation): string[] {
  return [...(ifReadable(() => indexes.check())?.edited ?? [])];
}

export function describeEditedIndexes({ machine }: NodeEnvironment): Map<string, string> {
  return new Map(
    editedIndexesOf(machine.evaluation!).map((name) => [
      name,
      `This member cannot use the index ${name}: the index function throws for a stored row, or returns keys that differ from the stored keys. If you have edited the function, raise the definition's version. Otherwise make the function depend on the row alone, and not on the clock, time zone or locale.`,
    ]),
  );
}

export function describeTimeAhead({ machine }: NodeEnvironment): string | null {
  const { date } = machine.evaluation!.head();
  if (date - Date.now() <= MAX_TIME_AHEAD) return null;
  // A problem is logged again whenever its message changes.
  const [day] = new Date(date).toISOString().split('T');
  return `The time that handlers see, which is on ${day} UTC, is ahead of this member's clock. If that clock is wrong, set it. Otherwise a leader's clock was ahead earlier: the handlers' time stands still until the real time has caught up, and timers that are due later do not run. Wait, or move each table to a new cluster with \`npx seedraft rows export\` and \`rows import\`, which leave out the state's other fields. Restoring a backup does not help, since the backup holds the same time.`;
}
