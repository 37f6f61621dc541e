/**
 * Property tests of a state machine without a cluster: a fast-check arbitrary for commands, which
 * shrinks to fewer commands on fewer keys, and a runner that checks them against the model.
 */
import * as fc from 'fast-check';
import { canonical, checkLinearizability, explain, type Operation } from 'seedraft/check';
import { decodeOrThrow, tryEncode } from 'seedraft/codec';
import type { ApplyContext, StateMachine } from 'seedraft/replica';
import type { OwnClient, OwnDraw, OwnOperation, OwnSystem } from 'seedraft/sim';
import { MachineFailure, withoutAmbient, withTimeOf } from '#simulator';
import { type MachineConfig, machineSystemOf } from '../config/define.ts';
import type { AnyDefinition, DefinitionConfig } from '../machine/config.ts';
import { SimulationFailure } from './failure-message.ts';

/**
 * One step of a test with `runCommands`: an operation of a client, or a snapshot with a restore.
 */
export type MachineCommand =
  | { readonly ask: number; readonly draws: readonly number[] }
  | { readonly snapshot: true };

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
 * fc.assert(fc.property(machineCommands(), (commands) => void runCommands(config, commands)));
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

/**
 * Runs commands one after another on a single state machine, and passes its state through
 * snapshots. Compares every answer with the model, and checks that all commands and answers are
 * plain data that nobody changes. Returns the operations. Throws SimulationFailure.
 */
export function runCommands(
  config: MachineConfig | DefinitionConfig | AnyDefinition,
  commands: readonly MachineCommand[],
): Operation[] {
  const own = machineSystemOf(config);
  const transcript: string[] = [];
  transcripts.set(commands, transcript);

  const history = playChecked(own, commands, transcript);
  const verdict = checkLinearizability(history, own.model);
  if (verdict.verdict !== 'ok') throw new SimulationFailure(explain(verdict, own.model));
  return history;
}

function playChecked(
  own: OwnSystem,
  commands: readonly MachineCommand[],
  transcript: string[],
): Operation[] {
  const checked = own.forRun?.(() => true);
  if (checked === undefined) return play(own, commands, transcript);
  try {
    return withoutAmbient(() => play({ ...own, ...checked }, commands, transcript), true);
  } catch (thrown) {
    throw thrown instanceof MachineFailure ? new SimulationFailure(thrown.sentence) : thrown;
  }
}

function play(
  own: OwnSystem,
  commands: readonly MachineCommand[],
  transcript: string[],
): Operation[] {
  const clients = new Map<number, OwnClient>();
  const history: Operation[] = [];
  let machine = own.machine();

  for (const [number, command] of commands.entries()) {
    if ('snapshot' in command) {
      transcript.push('snapshot and restore');
      machine = throughSnapshot(own, machine);
      continue;
    }

    const index = number + 1;
    const client = clients.get(command.ask) ?? own.workload(command.ask);
    clients.set(command.ask, client);
    const operation = client.next(new ListDraw(index, command.ask, command.draws));
    if (operation.isChecked === false) continue;

    const { f } = operation;
    const input =
      operation.input === undefined ? (operation.query ?? operation.command) : operation.input;
    transcript.push(own.view?.call(f, input) ?? `${f}(${fc.stringify(input)})`);
    const time = own.view === undefined ? index : index * STEP_TIME;
    machine.onTime?.(time, index);
    const output = execute(machine, operation, { index, time, sessionId: 1 + command.ask });

    const times = { invoked: 2 * number, returned: 2 * number + 1 };
    const recorded = withTimeOf(own)?.(input, time) ?? input;
    history.push({ process: command.ask, f, input: recorded, output, ...times });
    client.learn?.({ f, input }, output);
  }
  return history;
}

function execute(machine: StateMachine, operation: OwnOperation, context: ApplyContext): unknown {
  const { f, command, query } = operation;
  const what = `the ${command === undefined ? 'query' : 'command'} of ${f}`;
  const bytes = encodeChecked(what, command ?? query);

  // As in a cluster, the machine gets a decoded copy, so it cannot change the history.
  const given = decodeOrThrow(bytes);
  const answer =
    command === undefined ? machine.query(given, context) : machine.apply(given, context);
  assertUnchanged(what, bytes, given);

  // A client receives undefined as null.
  encodeChecked(`the answer to ${f}`, answer ?? null);
  return operation.output === undefined ? (answer ?? null) : operation.output(answer);
}

function throughSnapshot(own: OwnSystem, machine: StateMachine): StateMachine {
  const chunks = [...iterated(machine.snapshot())];
  for (const chunk of chunks) encodeChecked('a chunk of the snapshot', chunk);
  const restored = own.machine();
  restored.restore(chunks);
  return restored;
}

function* iterated(chunks: Iterator<unknown>): Iterable<unknown> {
  for (let next = chunks.next(); !next.done; next = chunks.next())
    yield structuredClone(next.value);
}

/** Encodes a value as the cluster would. Throws SimulationFailure if that is impossible. */
function encodeChecked(what: string, value: unknown): Uint8Array {
  const encoded = tryEncode(value);
  if (encoded.ok) return encoded.bytes;
  throw new SimulationFailure(`${what} cannot be encoded: ${encoded.code}: ${encoded.reason}`);
}

/** Fails if the machine mutated its command, which other code reads afterwards. */
function assertUnchanged(what: string, before: Uint8Array, given: unknown): void {
  const after = tryEncode(given);
  if (after.ok && hexOf(after.bytes) === hexOf(before)) return;
  const asked = canonical(decodeOrThrow(before));
  const left = after.ok ? canonical(given) : `something that cannot be encoded (${after.reason})`;
  throw new SimulationFailure(
    `the machine changed ${what}: it was given ${asked}, and left ${left}. Copy it before changing it.`,
  );
}

const hexOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

const UNITS = 0x1_0000;
const KEYS = 3;

/**
 * Draws from a list of numbers, and draws 0 once it is used up. So shrinking the list simplifies
 * the operation.
 */
class ListDraw implements OwnDraw {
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
