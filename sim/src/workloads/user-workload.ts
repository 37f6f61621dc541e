/**
 * The clients of a user's workload, which create the same intents as other clients. Random values
 * come from the run's keyed randomness, so a workload without other sources of randomness is the
 * same in every run of a plan.
 */

import {
  checkClaimedOrder,
  type Model,
  type Operation,
} from '../../../packages/check/src/index.ts';
import { encode } from '../../../packages/codec/src/index.ts';
import type { Entry } from '../../../packages/core/src/index.ts';
import {
  COMMAND,
  checkInput,
  isThenable,
  type ReadMode,
  type StateMachine,
} from '../../../packages/replica/src/index.ts';
import { UserMistake } from '../engine/stop-reason.ts';
import {
  type CheckedRun,
  runUserCode,
  type UserClient,
  type UserDraw,
  type UserOperation,
  type UserSystem,
  withTimeOf,
} from '../machine/system.ts';
import { NO_CALL } from '../machine/written-calls.ts';
import { readEnvelope } from '../plan/envelope.ts';
import type { Plan, WorkloadPlan } from '../plan/plan.ts';
import { assertHistory } from '../properties/history.ts';
import type { Randomness, Stream } from '../time/random.ts';
import { encodedOr, frozen } from '../values/copy.ts';
import { shown } from '../values/show.ts';
import type { Invocation } from './history.ts';
import type { ClientTraits, ClientWorkload, Intent, OperationAsk, Subject } from './kv.ts';
import { drawKey, pick, readModes } from './kv.ts';

/**
 * Bounds the search for a linearization, since each step calls the user's model. The order of the
 * log has already been checked in full, so this search is only a second check.
 */
const SEARCH_STEPS = 20_000;

/**
 * A read-only client asks its workload this many times for a query before it accepts any operation.
 */
const QUERY_TRIES = 32;

/** An intent with its own request. */
interface UserIntent extends Intent {
  readonly ask: OperationAsk;
  readonly output: (answer: unknown) => unknown;
  readonly logged?: unknown;
}

const emptyWrite = (): UserIntent => ({
  f: 'write nothing',
  input: null,
  readOnly: false,
  mode: 'write',
  isChecked: false,
  ask: { type: 'batch', commands: [] },
  output: (answer) => answer,
});

/** The operations of clients for a user's state machine. */
export function userSubject(
  user: UserSystem & Pick<CheckedRun, 'inputAt' | 'application' | 'inputSchemas'>,
  isSampled = false,
): Subject {
  const { machine, model } = user;
  // The search would only confirm the order of the log, and each of its steps copies a whole state.
  const searches = user.forRun === undefined;
  return {
    machine,
    // An error thrown by the model is a bug in the model, not a verdict.
    check: (history, blackBox) =>
      runUserCode(`the model ${model.name}`, () => {
        const options = { blackBox: blackBox && searches, model, maxSteps: SEARCH_STEPS };
        const triesLog = isSampled || user.inPlaceModel !== undefined;
        return triesLog && !options.blackBox && fitsLog(user, history)
          ? { outcome: 'linearizable', operations: history.length, steps: 0 }
          : assertHistory(history, options);
      }),
    client: (plan, randomness, index, traits) =>
      new UserWorkload(user, plan, randomness, index, traits),
    askFor: (intent) => (intent as UserIntent).ask,
    outputOf: (intent, answer) => {
      const { f, output } = intent as UserIntent;
      return frozen(runUserCode(`output of ${f}`, () => output(answer)));
    },
    // The user's commands may not tolerate being repeated outside a session, so this is a write
    // that the state machine never sees.
    fresh: emptyWrite,
    readsBack,
    claimsOf: (writes, applied) => claimsOf(writes, applied, user.inputSchemas?.()),
    withTime: withTimeOf(user),
    inputAt: user.inputAt,
    application: user.application,
  };
}

/** Whether the order of the log is legal. Keys of states cost much, and only explain a failure. */
export function fitsLog(
  { model, inPlaceModel }: UserSystem,
  history: readonly Operation[],
): boolean {
  const keyless: Model = {
    name: model.name,
    initial: (partition) => model.initial(partition),
    step: (state, operation) => model.step(state, operation),
    key: () => '',
    isReadOnly: (operation) => model.isReadOnly(operation),
    refuses: (operation) => model.refuses?.(operation) ?? null,
    ...(model.partition && { partition: (operation) => model.partition!(operation) }),
  };
  try {
    return checkClaimedOrder(history, inPlaceModel ?? keyless).verdict === 'ok';
  } catch {
    // The full check reports it.
    return false;
  }
}

/** Only the workload knows the valid queries, so this repeats each query of the run once. */
function readsBack(operations: readonly Invocation[]): Map<string, Intent> {
  const reads = new Map<string, Intent>();
  for (const { intent } of operations) {
    const { ask } = intent as UserIntent;
    if (ask.type !== 'query') continue;
    const again: UserIntent = {
      ...(intent as UserIntent),
      mode: 'linearizable',
      ask: { ...ask, mode: 'linearizable' },
    };
    reads.set(`${intent.f} ${encode(ask.query).join()}`, again);
  }
  return reads;
}

/**
 * Two equal commands cannot be distinguished in a log, and do not have to be. Entries with a
 * command outside a session that were not reported to any client belong to the writes of that
 * command with an unknown outcome; the earliest entry is assigned to the earliest write. If any
 * assignment respects real time, this one does.
 */
function claimsOf(
  writes: readonly Invocation[],
  applied: readonly Entry[],
  inputSchemas: StateMachine['inputSchemas'],
): Map<number, number> {
  const lost = new Map<string, Invocation[]>();
  const acknowledged = new Set<number>();
  for (const write of writes) {
    if (write.outcome === 'ok') acknowledged.add(write.told);
    else listOf(lost, keyOf(write.intent as UserIntent, inputSchemas)).push(write);
  }

  const claims = new Map<number, number>();
  if (lost.size === 0) return claims;
  for (const entry of applied) {
    if (entry.kind !== 'command' || acknowledged.has(entry.index)) continue;
    const { kind, sessionId, body } = readEnvelope(entry);
    if (kind !== COMMAND || sessionId !== 0) continue;
    const write = lost.get(encode(body).join())?.shift();
    if (write !== undefined) claims.set(write.id, entry.index);
  }
  return claims;
}

function keyOf({ ask, logged }: UserIntent, inputSchemas: StateMachine['inputSchemas']): string {
  if (ask.type !== 'command') return '';
  // The log holds the output of a class's schema.
  const checked = checkInput({ inputSchemas }, 'command', logged ?? ask.command);
  return checked.ok ? encode(checked.value).join() : '';
}

function listOf<T>(lists: Map<string, T[]>, key: string): T[] {
  const known = lists.get(key);
  if (known !== undefined) return known;
  const list: T[] = [];
  lists.set(key, list);
  return list;
}

class UserWorkload implements ClientWorkload {
  readonly #create: () => UserClient;
  readonly #draw: WorkloadDraw;
  readonly #modes: ReturnType<typeof readModes>;
  readonly #mode: Stream;
  readonly #onlyReads: boolean;
  readonly #isWritten: boolean;
  #client: UserClient | null = null;

  constructor(
    user: UserSystem,
    plan: Plan,
    randomness: Randomness,
    index: number,
    { isReader }: ClientTraits,
  ) {
    this.#isWritten = plan.workload.calls !== undefined;
    this.#onlyReads = isReader && !this.#isWritten;
    this.#create = () => user.workload(index);
    this.#draw = new WorkloadDraw(randomness.stream('client.own', index), index, plan.workload);
    this.#modes = readModes(plan.workload);
    this.#mode = randomness.stream('client.mode', index);
  }

  next(id: number): Intent {
    this.#draw.id = id;
    let operation = this.#ask();
    for (let n = 1; n < QUERY_TRIES && this.#onlyReads && operation.query === undefined; n += 1) {
      operation = this.#ask();
    }
    return operation === NO_CALL ? emptyWrite() : this.#intentFor(operation);
  }

  nextAt(): number | undefined {
    if (!this.#isWritten) return undefined;
    this.#client ??= this.#create();
    return this.#client.nextAt?.();
  }

  learn(f: string, input: unknown, output: unknown): void {
    runUserCode("the workload's learn()", () => this.#client?.learn?.({ f, input }, output));
  }

  #ask(): UserOperation {
    return runUserCode("the workload's next()", () => {
      this.#client ??= this.#create();
      const operation = this.#client.next(this.#draw);
      assertOperation(operation);
      return operation;
    });
  }

  #intentFor(operation: UserOperation): UserIntent {
    const { f, command, query } = operation;
    const isQuery = query !== undefined;
    const mode = isQuery
      ? (operation.mode ?? pick(this.#modes, this.#mode) ?? 'linearizable')
      : 'write';
    return {
      f,
      input: frozen(operation.input === undefined ? (query ?? command) : operation.input),
      readOnly: isQuery,
      mode,
      isChecked: operation.isChecked ?? true,
      logged: operation.logged,
      ask: isQuery
        ? { type: 'query', mode: mode as ReadMode, query: frozen(query) }
        : { type: 'command', command: frozen(command), apart: null },
      output: (answer) => (operation.output === undefined ? answer : operation.output(answer)),
    };
  }
}

function assertOperation(operation: UserOperation): void {
  const { f, command, query } = (operation ?? {}) as Partial<UserOperation>;
  if (typeof f !== 'string' || f === '' || (command === undefined) === (query === undefined)) {
    const given = isThenable(operation) ? 'a promise' : shown(operation);
    throw new UserMistake(
      `the workload's next() must return { f, command } or { f, query }, not ${given}`,
    );
  }
  encodedOr(`the workload's ${f}`, command ?? query, (problem) => new UserMistake(problem));
}

/** The random values that users' code may ask for. */
export class StreamDraw {
  readonly #stream: Stream;

  constructor(stream: Stream) {
    this.#stream = stream;
  }

  integer(lowest: number, highest: number): number {
    if (!Number.isSafeInteger(lowest) || !(highest >= lowest) || highest - lowest > 0xffff_fffe) {
      throw new RangeError(
        `draw.integer(${lowest}, ${highest}): give two integers, the lowest first`,
      );
    }
    return this.#stream.between(lowest, Math.floor(highest));
  }

  chance(probability: number): boolean {
    return this.#stream.chance(Math.round(probability * 1_000_000));
  }

  pick<T>(from: readonly T[]): T {
    if (from.length === 0) throw new RangeError('draw.pick cannot pick from an empty list');
    return from[this.#stream.below(from.length)] as T;
  }

  weighted<Name extends string>(weights: Readonly<Record<Name, number>>): Name {
    const all = Object.entries<number>(weights).map(([of, weight]) => ({ of: of as Name, weight }));
    const drawn = pick(all, this.#stream);
    if (drawn === null)
      throw new RangeError(
        'draw.weighted: every weight is 0; give at least one name a weight above 0',
      );
    return drawn;
  }
}

/** Adds what only a workload needs. */
export class WorkloadDraw extends StreamDraw implements UserDraw {
  id = 0;
  /** @internal Whether the workload has read `client`, and so may depend on which client it is. */
  isIdentified = false;
  readonly #client: number;
  readonly #stream: Stream;
  readonly #plan: WorkloadPlan;

  constructor(stream: Stream, client: number, plan: WorkloadPlan) {
    super(stream);
    this.#stream = stream;
    this.#client = client;
    this.#plan = plan;
  }

  get client(): number {
    this.isIdentified = true;
    return this.#client;
  }

  /** @internal */
  get mix(): UserDraw['mix'] {
    return this.#plan.operations;
  }

  key(): string {
    return drawKey(this.#plan, this.#stream);
  }
}
