/**
 * Runs operations one after another on a single state machine without tables, and without a
 * cluster: for `runCommands`, and for the search before the first seed of `fuzz`. A definition gets
 * the checks that it gets in a cluster. A class is not wrapped, so that a test sees what it throws.
 */

import type {
  SampledMachine,
  UserClient,
  UserDraw,
  UserOperation,
  UserSystem,
} from '../../../../../sim/src/index.ts';
import {
  acceptedInput,
  encodedOr,
  hasSameBytes,
  MachineFailure,
  shown,
  withoutAmbient,
  withTimeOf,
} from '../../../../../sim/src/index.ts';
import type { Operation } from '../../../../check/src/index.ts';
import { decodeOrThrow, tryEncode } from '../../../../codec/src/index.ts';
import type { ApplyContext, StateMachine } from '../../../../replica/src/index.ts';

/**
 * The next operation of the client that `draw` names, whose `id` is also its index. `restore`
 * passes the state through a snapshot; `upgrade` does so too, and ends the use of the earlier
 * version.
 */
export type SoloStep = { readonly time: number; readonly draw: UserDraw } | 'restore' | 'upgrade';

interface Options {
  /** Begins with the earlier version of the machine, if the config names one. */
  readonly startsEarlier?: boolean;
  /** The checks that copy the whole state of a definition are spaced by its size. */
  readonly spacesChecks?: boolean;
  /**
   * Each completed operation is appended here, so that the caller has them even after a failure.
   */
  readonly history?: Operation[];
  /** Called before the machine runs. */
  onOperation?(f: string, input: unknown): void;
  onRestore?(): void;
}

/** Returns the operations, for the model. Throws MachineFailure, or what a class throws. */
export function runAlone(
  user: UserSystem,
  steps: Iterable<SoloStep>,
  options: Options,
): Operation[] {
  if (user.forRun === undefined) return play(user, steps, options);
  return withoutAmbient(() => play(user, steps, options), true);
}

function play(user: UserSystem, steps: Iterable<SoloStep>, options: Options): Operation[] {
  let isUpgraded = options.startsEarlier !== true;
  const root = [0, 0, 0, 0] as const;
  const answers: unknown[] = [];
  const checked = user.forRun?.({
    isUpgraded: () => isUpgraded,
    root,
    latestDate: () => Infinity,
    sampling: options.spacesChecks ? { isClose: true, beforeRestore() {} } : undefined,
    onApplied: ({ answer }) => answers.push(answer),
    onQueried: ({ answer }) => answers.push(answer),
  });
  const { machine: current, workload } = checked ?? user;
  const create = (): StateMachine => (isUpgraded ? current : (checked?.before ?? current))();

  const clients = new Map<number, UserClient>();
  const { history = [] } = options;
  const log: Logged[] = [];
  let machine = create();
  for (const step of steps) {
    if (typeof step === 'string') {
      options.onRestore?.();
      isUpgraded ||= step === 'upgrade';
      machine = throughSnapshot(machine, create);
      continue;
    }

    const { time, draw } = step;
    const { id: index, client: process } = draw;
    const client = clients.get(process) ?? workload(process);
    clients.set(process, client);
    const operation = client.next(draw);
    if (operation.isChecked === false) continue;

    const { f } = operation;
    const input =
      operation.input === undefined ? (operation.query ?? operation.command) : operation.input;
    options.onOperation?.(f, input);
    machine.onTime?.(time, index);

    const record = (answer: unknown): unknown => {
      const output = operation.output === undefined ? (answer ?? null) : operation.output(answer);
      const recorded = withTimeOf(user)?.(input, time) ?? input;
      const invoked = 2 * (index - 1);
      history.push({ process, f, input: recorded, output, invoked, returned: invoked + 1 });
      return output;
    };
    const context = { index, time, sessionId: 1 + process };
    if (options.spacesChecks) log.push({ operation, context });
    let answer: unknown;
    answers.length = 0;
    try {
      answer = execute(machine, operation, context);
    } catch (thrown) {
      // The step may have answered, and then thrown for a bug that the config lists as `known`.
      // Record the answer, so that it is still checked.
      if (answers.length > 0) record(answers[0]);
      throw thrown;
    }
    const output = record(answer);
    client.learn?.({ f, input }, output);
  }
  // After an upgrade, no one version gives the same state for the whole log.
  if (checked?.hasSkippedChecks?.() && checked.before === undefined)
    assertSameAfter(log, checked.replay!(), machine as SampledMachine);
  return history;
}

interface Logged {
  readonly operation: UserOperation;
  readonly context: ApplyContext;
}

/** Finds what spaced checks have missed, since `replay` leaves out queries and rejected commands. */
function assertSameAfter(
  log: readonly Logged[],
  replay: SampledMachine,
  machine: SampledMachine,
): void {
  for (const { operation, context } of log) {
    replay.onTime?.(context.time, context.index);
    if (operation.command !== undefined) execute(replay, operation, context);
  }
  const [one, other] = [replay.stateDigest(), machine.stateDigest()];
  if (one.hi !== other.hi || one.lo !== other.lo)
    throw brokenBy('apply()')('the state differs from that of a replay of the same commands');
}

function execute(machine: StateMachine, operation: UserOperation, context: ApplyContext): unknown {
  const { f, command, query } = operation;
  const broken = brokenBy(f);
  const what = `the ${command === undefined ? 'query' : 'command'} of ${f}`;
  const bytes = encodedOr(what, command ?? query, broken);

  // As in a cluster, the machine gets a decoded copy, so it cannot change the history.
  const kind = command === undefined ? 'query' : 'command';
  const given = acceptedInput(machine, kind, decodeOrThrow(bytes));
  // The schema of a query may return what cannot be encoded, and so cannot be compared.
  const before = tryEncode(given);
  const answer = kind === 'query' ? machine.query(given, context) : machine.apply(given, context);
  const after = tryEncode(given);
  if (before.ok && !(after.ok && hasSameBytes(after.bytes, before.bytes))) {
    const left = after.ok ? shown(given) : `something that cannot be encoded (${after.reason})`;
    throw broken(
      `the machine changed ${what}: it was given ${shown(decodeOrThrow(before.bytes))}, and left ${left}. Copy it before changing it.`,
    );
  }

  // A client receives undefined as null.
  encodedOr(`the answer to ${f}`, answer ?? null, broken);
  return answer;
}

function throughSnapshot(machine: StateMachine, create: () => StateMachine): StateMachine {
  const chunks: unknown[] = [];
  const all = machine.snapshot();
  // Each chunk is cloned, since a machine may reuse one object for all chunks.
  for (let next = all.next(); !next.done; next = all.next())
    chunks.push(structuredClone(next.value));
  for (const chunk of chunks) encodedOr('a chunk of the snapshot', chunk, brokenBy('snapshot()'));
  const restored = create();
  restored.restore(chunks);
  return restored;
}

function brokenBy(operation: string): (problem: string) => MachineFailure {
  return (problem) => new MachineFailure(0, 'S22.contract', { problem, operation });
}
