/**
 * Property tests of a state machine without a cluster: a fast-check arbitrary for commands, which
 * shrinks to fewer commands on fewer keys, and a runner that checks them against the model.
 */
import * as fc from 'fast-check';
import { canonical, checkLinearizability, explain, type Operation } from 'seedraft/check';
import { decodeOrThrow, tryEncode } from 'seedraft/codec';
import type { ApplyContext, StateMachine } from 'seedraft/replica';
import type { OwnClient, OwnDraw, OwnOperation } from 'seedraft/sim';
import type { MachineConfig } from '../config/define.ts';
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
  return fc.array(one, { maxLength, size: 'max' });
}

/**
 * Runs commands one after another on a single state machine, and passes its state through
 * snapshots. Compares every answer with the model, and checks that all commands and answers are
 * plain data that nobody changes. Returns the operations. Throws SimulationFailure.
 */
export function runCommands(
  config: MachineConfig,
  commands: readonly MachineCommand[],
): Operation[] {
  const clients = new Map<number, OwnClient>();
  const history: Operation[] = [];
  let machine = config.machine();

  commands.forEach((command, number) => {
    if ('snapshot' in command) {
      machine = throughSnapshot(config, machine);
      return;
    }

    const client = clients.get(command.ask) ?? config.workload(command.ask);
    clients.set(command.ask, client);
    const operation = client.next(new ListDraw(number + 1, command.ask, command.draws));
    const { input, output } = execute(machine, operation, number + 1, command.ask);
    const times = { invoked: 2 * number, returned: 2 * number + 1 };
    history.push({ process: command.ask, f: operation.f, input, output, ...times });
    client.learn?.({ f: operation.f, input }, output);
  });

  const verdict = checkLinearizability(history, config.model);
  if (verdict.verdict !== 'ok') throw new SimulationFailure(explain(verdict, config.model));
  return history;
}

function execute(machine: StateMachine, operation: OwnOperation, index: number, client: number) {
  const { f, command, query } = operation;
  const what = `the ${command === undefined ? 'query' : 'command'} of ${f}`;
  const bytes = encodeChecked(what, command ?? query);

  // As in a cluster, the machine gets a decoded copy, so it cannot change the history.
  const given = decodeOrThrow(bytes);
  const context: ApplyContext = { index, time: index, sessionId: 1 + client };
  const answer =
    command === undefined ? machine.query(given, context) : machine.apply(given, context);
  assertUnchanged(what, bytes, given);

  // A client receives undefined as null.
  encodeChecked(`the answer to ${f}`, answer ?? null);
  const input = operation.input === undefined ? (query ?? command) : operation.input;
  const output = operation.output === undefined ? (answer ?? null) : operation.output(answer);
  return { input, output };
}

function throughSnapshot(config: MachineConfig, machine: StateMachine): StateMachine {
  const chunks = [...iterated(machine.snapshot())];
  for (const chunk of chunks) encodeChecked('a chunk of the snapshot', chunk);
  const restored = config.machine();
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
