/**
 * Property tests of a state machine without a cluster: a fast-check arbitrary for commands, which
 * shrinks to fewer commands on fewer keys, and a runner that checks them against the model.
 */

import * as fc from 'fast-check';
import type { UserDraw, UserSystem } from '../../../../sim/src/index.ts';
import {
  knownEntryOf,
  MachineFailure,
  RunFindings,
  withHandlerLogs,
} from '../../../../sim/src/index.ts';
import { checkLinearizability, explain, type Operation } from '../../../check/src/index.ts';
import { masked } from '../../../support/src/index.ts';
import { configOf, type MachineConfig, machineSystemOf } from '../config/define.ts';
import { withTestLimit } from '../endless/in-test.ts';
import type { AnyDefinition, DefinitionConfig } from '../machine/config.ts';
import { runAlone, type SoloStep } from '../machine/replayed/run-alone.ts';
import { playDrawnSteps } from '../machine/runner/drawn-steps.ts';
import { RunsWithoutCluster } from '../machine/without-cluster.ts';
import { SimulationFailure } from './failure-message.ts';
import { learnSecretsOfTest } from './learn-secrets.ts';

/**
 * One step of a test with `runCommands`: an operation of a client, or a snapshot with a restore.
 */
export type MachineCommand =
  { readonly ask: number; readonly draws: readonly number[] } | { readonly snapshot: true };

export interface CommandConstraints {
  /** Number of clients. Default 3. */
  readonly clients?: number;
  /** Maximum number of commands. Default 40. */
  readonly maxLength?: number;
}

/**
 * Random sequences of operations for `runCommands`, from the workload of the config.
 *
 * @example
 * ```ts
 * await fc.assert(fc.property(machineCommands(), (all) => void runCommands(config, all)));
 * ```
 */
export function machineCommands(
  constraints: CommandConstraints = {},
): fc.Arbitrary<readonly MachineCommand[]> {
  const { clients = 3, maxLength = 40 } = constraints;
  const ask = fc.record({
    ask: fc.nat(clients - 1),
    draws: fc.array(fc.nat(0xffff), { maxLength: 6 }),
  });
  const snapshot = fc.constant({ snapshot: true } as const);
  const one = fc.oneof({ weight: 9, arbitrary: ask }, { weight: 1, arbitrary: snapshot });
  return fc.array(one, { maxLength, size: 'max' }).map(readable);
}

/** What `runCommands` did for each list: only the workload knows what the draws stand for. */
const transcripts = new WeakMap<readonly MachineCommand[], string[]>();

/** Makes fast-check print a counterexample as operations. */
function readable(commands: readonly MachineCommand[]): readonly MachineCommand[] {
  const list = [...commands];
  const print = (): string => transcripts.get(list)?.join(', ') ?? JSON.stringify(list);
  return Object.defineProperty(list, fc.toStringMethod, { value: print });
}

/** Milliseconds between two steps of a definition, so that its timers fall due. A class gets 1. */
const STEP_TIME = 100;
/** After how many ms to check for a hanging handler. The test's own timeout is not known here. */
const LOOK_AFTER = 10_000;

/**
 * Runs commands one after another on a single state machine, and passes its state through
 * snapshots. Compares every answer with the model, and checks that all commands and answers are
 * plain data that nobody changes. Returns the operations, or none if they end at a known finding.
 * Throws SimulationFailure, also if a handler has not returned after 10 s.
 */
export function runCommands(
  config: MachineConfig | DefinitionConfig | AnyDefinition,
  commands: readonly MachineCommand[],
): Operation[] {
  learnSecretsOfTest();
  const user = machineSystemOf(config);
  const limit = { subject: configOf(config), lookAfter: LOOK_AFTER };
  const { known } = limit.subject;
  const ended = withTestLimit(limit, () =>
    withHandlerLogs(
      (line) => console.log(masked(line)),
      () => new RunFindings({ known }).during(() => play(user, commands, known)),
    ),
  );
  if ('problem' in ended) throw new SimulationFailure(ended.problem);
  return ended.value;
}

function play(
  user: UserSystem,
  commands: readonly MachineCommand[],
  known: MachineConfig['known'],
): Operation[] {
  const transcript: string[] = [];
  transcripts.set(commands, transcript);

  const steps = commands.map((command, number): SoloStep => {
    if ('snapshot' in command) return 'restore';
    const index = number + 1;
    const time = user.view === undefined ? index : index * STEP_TIME;
    return { time, draw: new ListDraw(index, command.ask, command.draws) };
  });
  const onOperation = (f: string, input: unknown): void =>
    void transcript.push(user.view?.call(f, input) ?? `${f}(${fc.stringify(input)})`);
  const history: Operation[] = [];
  let isComplete = true;
  try {
    if (user.withoutCluster instanceof RunsWithoutCluster)
      return playDrawnSteps(user.withoutCluster, steps, onOperation);
    runAlone(user, steps, {
      history,
      onOperation,
      onRestore: () => transcript.push('snapshot and restore'),
    });
  } catch (thrown) {
    if (!(thrown instanceof MachineFailure)) throw thrown;
    if (!knownEntryOf(known, thrown.identity())) throw new SimulationFailure(thrown.sentence);
    isComplete = false;
  }

  const verdict = checkLinearizability(history, user.model);
  if (
    verdict.verdict === 'illegal' &&
    knownEntryOf(known, { rule: 'LIN', operation: verdict.blocking.f })
  )
    return [];
  if (verdict.verdict !== 'ok') throw new SimulationFailure(explain(verdict, user.model));
  return isComplete ? history : [];
}

const UNITS = 0x1_0000;
const KEYS = 3;

/**
 * Draws from a list of numbers, and draws 0 once it is used up. So shrinking the list simplifies
 * the operation.
 */
class ListDraw implements UserDraw {
  readonly id: number;
  readonly client: number;
  readonly #numbers: readonly number[];
  #used = 0;

  constructor(id: number, client: number, numbers: readonly number[]) {
    this.id = id;
    this.client = client;
    this.#numbers = numbers;
  }

  #next(below: number): number {
    const number = this.#numbers[this.#used++] ?? 0;
    return number % below;
  }

  integer(lowest: number, highest: number): number {
    return lowest + this.#next(highest - lowest + 1);
  }

  chance(probability: number): boolean {
    return this.#next(UNITS) < probability * UNITS;
  }

  pick<T>(from: readonly T[]): T {
    if (from.length === 0) throw new RangeError('pick from an empty list');
    return from[this.#next(from.length)] as T;
  }

  weighted<Name extends string>(weights: Readonly<Record<Name, number>>): Name {
    const names = (Object.keys(weights) as Name[]).filter((name) => weights[name] > 0);
    if (names.length === 0) throw new RangeError('weighted: every weight is 0');
    return this.pick(names);
  }

  key(): string {
    return `k${this.#next(KEYS)}`;
  }
}
