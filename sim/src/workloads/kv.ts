/**
 * The workload of the key-value store. Operations are drawn from the plan's mix. Each written value
 * is distinct, so that a read identifies the write that it saw. Keys that expire are separate, and
 * no client reads them, since the model has no clock.
 */

import type { Operation } from '../../../packages/check/src/index.ts';
import type { Ask } from '../../../packages/client/src/engine/index.ts';
import type { Entry } from '../../../packages/core/src/index.ts';
import {
  atomic,
  cas,
  get,
  increment,
  type KvCommand,
  KvMachine,
  type KvQuery,
  type KvResult,
  put,
  remove,
} from '../../../packages/kv/src/index.ts';
import type { ReadMode, StateMachine } from '../../../packages/replica/src/index.ts';
import type { CheckedRun, WithTime } from '../machine/system.ts';
import { addressOf } from '../plan/addresses.ts';
import type { Plan, WorkloadPlan } from '../plan/plan.ts';
import { assertHistory, type HistoryVerdict } from '../properties/history.ts';
import type { Randomness, Stream } from '../time/random.ts';
import { msg } from '../violations/text.ts';
import { Violation, violated } from '../violations/violation.ts';
import {
  ANSWER_BYTES,
  anyBatch,
  anyCommand,
  anyQuery,
  bytesOfItem,
  isolatedCommand,
  malformedCommand,
  malformedQuery,
  type Written,
} from './any-command.ts';
import { entryContaining, type Invocation } from './history.ts';

/** An operation before its invocation. */
export interface Intent {
  readonly f: string;
  readonly input: unknown;
  readonly readOnly: boolean;
  readonly mode: ReadMode | 'write';
  /** False if the operation is not part of the model, or not a command of the state machine. */
  readonly isChecked: boolean;
}

export interface ClientTraits {
  readonly hasSession: boolean;
  readonly isReader: boolean;
  readonly isWatcher?: boolean;
}

/** Chooses the operations of one client, and keeps its state. */
export interface ClientWorkload {
  /** Returns the operation with the number `id`, or null if the mix is empty. */
  next(id: number): Intent | null;
  /**
   * If the scenario lists the calls to send: when the next is due, or Infinity after the last.
   * Otherwise it returns undefined, and calls are sent at random times.
   */
  nextAt?(): number | undefined;
  /** Called with the result of an operation. */
  learn(f: string, input: unknown, output: unknown): void;
}

/** The request that a client sends for an operation. */
export type OperationAsk = Extract<Ask, { type: 'command' | 'batch' | 'query' | 'status' }>;

/**
 * The operations of a run's clients, the state machine that executes them, and how their results
 * are checked. For users' state machines see user-workload.ts.
 */
export interface Subject {
  readonly machine: () => StateMachine;
  /** Checks a history. Null if there is no model. */
  readonly check: ((history: readonly Operation[], blackBox: boolean) => HistoryVerdict) | null;
  client(plan: Plan, randomness: Randomness, index: number, traits: ClientTraits): ClientWorkload;
  askFor(intent: Intent): OperationAsk;
  outputOf(intent: Intent, answer: unknown): unknown;
  /** A write that no other client makes, and that can safely be repeated outside a session. */
  fresh(id: number): Intent;
  /**
   * Linearizable reads that show the results of a run's writes, by name, in the order of first use.
   */
  readsBack(operations: readonly Invocation[]): ReadonlyMap<string, Intent>;
  /**
   * The index at which each write with an unknown outcome outside a session took effect, by id;
   * without an entry it had no effect.
   */
  claimsOf(writes: readonly Invocation[], applied: readonly Entry[]): ReadonlyMap<number, number>;
  /** Whether clients can watch keys. */
  readonly canWatch?: boolean;
  /** Null unless inputs in the history contain the cluster time at which they took effect. */
  readonly withTime: WithTime | null;
  /** Takes the place of `withTime`. */
  readonly inputAt?: CheckedRun['inputAt'];
  readonly application?: CheckedRun['application'];
}

export interface Weighted<T> {
  readonly of: T;
  readonly weight: number;
}

const NAMESPACE = 'default';
/** If entries are limited to this many bytes or fewer, some values exceed the limit. */
const SMALL_ENTRIES = 1_024;
/** The share of such values, in ppm. */
const TOO_LARGE = 20_000;
/**
 * The share (ppm) of operations that ask one member for its status, even if it is down. Watchers
 * ask any member, and more often.
 */
const STATUS = 10_000;
const STATUS_OF_WATCHERS = 100_000;

const READ = { f: 'get', readOnly: true, mode: 'linearizable', isChecked: true } as const;

/** The key-value store, and the register, which is one of its keys. */
export const kvSubject: Subject = {
  machine: () => new KvMachine(),
  check: (history, blackBox) => assertHistory(history, { blackBox }),
  withTime: null,
  canWatch: true,
  client: (plan, randomness, index, traits) => new KvWorkload(plan, randomness, index, traits),
  askFor,
  outputOf: ({ f }, answer) => outputOf(f, answer),
  // It has its own key, so writing it twice is harmless.
  fresh: (id) => {
    const input = { key: `fresh ${id}`, value: distinctValue(id, 8) };
    return write('put', input);
  },
  // Keys that expire are not part of the model.
  readsBack: (operations) => {
    const reads = new Map<string, Intent>();
    for (const { f, input, intent, readOnly } of operations) {
      if (readOnly || !intent.isChecked) continue;
      for (const { key } of (f === 'batch' ? input : [input]) as readonly Input[]) {
        if (!reads.has(key)) reads.set(key, { input: { key }, ...READ });
      }
    }
    return reads;
  },
  claimsOf: (writes, applied) => {
    const claims = new Map<number, number>();
    for (const operation of writes) {
      const entry = operation.outcome === 'ok' ? null : entryContaining(applied, operation);
      if (entry !== null) claims.set(operation.id, entry.index);
    }
    return claims;
  },
};

/** Replaces `fresh` if the state may be at its size limit. */
export function freshDeletion(id: number): Intent {
  return write('delete', { key: `fresh ${id}` });
}

function write(f: string, input: unknown): Intent {
  return { f, input, readOnly: false, mode: 'write', isChecked: true };
}

type OperationName = Exclude<keyof WorkloadPlan['mix'], 'touch' | 'add' | 'remove' | 'merge'>;

/** A client first does this many small operations, so that it has a leader and a session. */
const OPERATIONS_BEFORE_LARGE = 3;

/** Draws the operations of one client of the key-value store. */
class KvWorkload implements ClientWorkload {
  readonly #plan: WorkloadPlan;
  readonly #mix: readonly Weighted<OperationName>[];
  readonly #modes: readonly Weighted<ReadMode>[];
  readonly #kind: Stream;
  readonly #key: Stream;
  readonly #mode: Stream;
  readonly #guess: Stream;
  readonly #other: Stream;
  readonly #size: Stream;
  readonly #members: number;
  readonly #isWatcher: boolean;
  /** The size in bytes of a value that is too large, or 0 if none is drawn. */
  readonly #tooLarge: number;
  readonly #keys: number;
  /** The last known value of each key, which a cas expects. */
  readonly #known = new Map<string, unknown>();
  #written: Written | undefined;
  /**
   * The indexes in `largeValues` that this client has yet to write, and the key to read back next.
   */
  readonly #large: number[];
  #largeKey: string | null = null;
  #operations = 0;

  constructor(
    plan: Plan,
    randomness: Randomness,
    client: number,
    { hasSession, isReader, isWatcher = false }: ClientTraits,
  ) {
    const { mix } = plan.workload;
    this.#plan = plan.workload;

    // A register is one key that can be read, written and swapped.
    const isStore = plan.workload.kind === 'kv' ? 1 : 0;
    this.#keys = isStore === 1 ? Math.max(1, plan.workload.keys) : 1;
    const all: Weighted<OperationName>[] = [
      { of: 'get', weight: mix.get },
      { of: 'put', weight: mix.put },
      { of: 'cas', weight: mix.cas },
      // A delete leaves no value by which it could be identified, so if its outcome is unknown,
      // only a session can tell where it took effect.
      { of: hasSession ? 'delete' : 'put', weight: mix.delete * isStore },
      { of: 'expire', weight: mix.expire * isStore },
      { of: 'batch', weight: mix.batch * isStore },
      // The same is true of two equal increments.
      { of: hasSession ? 'increment' : 'put', weight: (mix.increment ?? 0) * isStore },
      { of: 'transact', weight: mix.transact ?? 0 },
      { of: 'any', weight: (mix.any ?? 0) * isStore },
    ];
    this.#mix = isReader ? all.slice(0, 1) : all;
    this.#modes = readModes(plan.workload);

    this.#kind = randomness.stream('client.kind', client);
    this.#key = randomness.stream('client.key', client);
    this.#mode = randomness.stream('client.mode', client);
    this.#guess = randomness.stream('client.guess', client);
    this.#other = randomness.stream('client.any', client);
    this.#size = randomness.stream('client.size', client);

    this.#members = plan.members.length;
    this.#isWatcher = isWatcher;
    const { largeValues = [], clients } = plan.workload;
    this.#large = isReader ? [] : [...largeValues.keys()].filter((n) => n % clients === client);
    const { maxEntryBytes } = plan.raft;
    this.#tooLarge = maxEntryBytes <= SMALL_ENTRIES ? maxEntryBytes : 0;
  }

  /** The number of the operation makes its values distinct. */
  next(id: number): Intent | null {
    this.#operations += 1;
    const large = this.#operations > OPERATIONS_BEFORE_LARGE ? this.#nextLarge(id) : null;
    if (large !== null) return large;
    const f = pick(this.#mix, this.#kind);
    if (f === null) return null;
    const key = drawKey({ keys: this.#keys, skew: this.#plan.skew }, this.#key);
    if (this.#size.chance(this.#isWatcher ? STATUS_OF_WATCHERS : STATUS)) {
      const input = { member: this.#isWatcher ? 0 : 1 + this.#size.below(this.#members) };
      return { f: 'status', input, readOnly: true, mode: 'stale', isChecked: false };
    }

    const isTooLarge = this.#tooLarge > 0 && this.#size.chance(TOO_LARGE);
    const value = distinctValue(id, isTooLarge ? this.#tooLarge : this.#plan.valueBytes);
    switch (f) {
      case 'get': {
        const mode = pick(this.#modes, this.#mode) ?? 'linearizable';
        return { f, input: { key }, readOnly: true, mode, isChecked: true };
      }
      case 'put':
        return write(f, { key, value });
      case 'cas':
      case 'transact':
        return write(f, { key, expected: this.#expected(key), value });
      case 'increment':
        return write(f, { key: `counter ${key}`, by: this.#guess.between(-2, 5) });
      case 'delete':
        return write(f, { key });
      case 'expire': {
        const ttl = this.#guess.between(1, 3000);
        return unchecked(f, { key: `expiring ${key}`, value, ttl });
      }
      case 'batch':
        return write(f, this.#batch(key, value));
      case 'any':
        return this.#any();
    }
  }

  /**
   * Writes or reads back a large value. Each has its own key, so that ordinary reads stay small.
   */
  #nextLarge(id: number): Intent | null {
    const key = this.#largeKey;
    this.#largeKey = null;
    if (key !== null)
      return { f: 'get', input: { key }, readOnly: true, mode: 'linearizable', isChecked: true };
    const position = this.#large.shift();
    if (position === undefined) return null;
    this.#largeKey = `large ${position}`;
    return write('put', {
      key: this.#largeKey,
      value: distinctValue(id, this.#plan.largeValues![position]!),
    });
  }

  /** Draws an arbitrary command. It is checked by S28, not for linearizability. */
  #any(): Intent {
    const { valueBytes } = this.#plan;
    if (this.#other.chance(100_000)) {
      const command = malformedCommand(this.#other);
      return unchecked('malformed', { command });
    }

    if (this.#other.chance(100_000)) {
      const command = isolatedCommand(this.#other, valueBytes, this.#written);
      return unchecked('any isolated', { command });
    }
    if (this.#other.chance(150_000)) {
      const commands = anyBatch(this.#other, valueBytes);
      return unchecked('any batch', { commands });
    }
    if (this.#other.chance(700_000)) {
      const command = anyCommand(this.#other, valueBytes, this.#written);
      return unchecked('any', { command });
    }

    const f = this.#other.chance(100_000) ? 'malformed' : 'any';
    const query = f === 'any' ? anyQuery(this.#other, valueBytes) : malformedQuery(this.#other);
    // A stale read takes a different path through a member.
    const mode = this.#other.chance(300_000)
      ? 'stale'
      : (pick(this.#modes, this.#mode) ?? 'linearizable');
    return { f, input: { query }, readOnly: true, mode, isChecked: false };
  }

  /** Remembers values for a later cas. */
  learn(f: string, input: unknown, output: unknown): void {
    const { key, value } = input as { key: string; value: unknown };
    if (f === 'get') this.#known.set(key, output);
    else if (f === 'put' || (isSwap(f) && output === true)) this.#known.set(key, value);
    else if (f === 'delete') this.#known.set(key, null);
    else if (f === 'any' && output !== null) {
      const [, namespace, written] = (input as { command: [string, string, string] }).command;
      this.#written = { namespace, key: written, revision: output as number };
    }
  }

  #expected(key: string): unknown {
    // Usually the last known value, so that many succeed; sometimes absence, so that cas also
    // creates keys.
    return this.#guess.chance(150_000) ? null : (this.#known.get(key) ?? null);
  }

  #batch(key: string, value: string): { key: string; value: string }[] {
    const other = drawKey({ keys: this.#keys, skew: this.#plan.skew }, this.#key);
    const writes = [{ key, value: `${value}a` }];
    if (other !== key) writes.push({ key: other, value: `${value}b` });
    return writes;
  }
}

/** The relative weights of the read modes in a plan. */
export function readModes({ reads }: WorkloadPlan): readonly Weighted<ReadMode>[] {
  return [
    { of: 'linearizable', weight: reads.linearizable },
    { of: 'lease', weight: reads.lease },
    { of: 'stale', weight: reads.stale },
  ];
}

export function drawKey(
  { keys, skew }: Pick<WorkloadPlan, 'keys' | 'skew'>,
  stream: Stream,
): string {
  if (skew > 0 && stream.chance(skew)) return 'k0';
  return `k${stream.below(keys)}`;
}

function isSwap(f: string): boolean {
  return f === 'cas' || f === 'transact';
}

/** No value is part of another, since entries are searched for them. */
function distinctValue(id: number, bytes: number): string {
  return `<${id}>`.padEnd(bytes, '.');
}

/** Reports an answer that this operation cannot have, so it must belong to another one. */
function unexpectedAnswer(f: string, answer: unknown): Violation {
  const shown =
    typeof answer === 'string' ? answer : Array.isArray(answer) ? 'a list' : `${answer}`;
  return new Violation(
    'LIN',
    msg`a client's ${f} received an answer of the wrong kind for that operation: ${shown}`,
  );
}

function askFor(intent: Intent): OperationAsk {
  const input = intent.input as Input;
  if (input.commands !== undefined) return { type: 'batch', commands: input.commands };
  if ('command' in input || 'query' in input) {
    if (!intent.readOnly) return { type: 'command', command: input.command, apart: null };
    return { type: 'query', mode: intent.mode as ReadMode, query: input.query };
  }
  if (intent.f === 'status') return { type: 'status', address: addressOf(input.member) || null };
  if (intent.readOnly) {
    return { type: 'query', mode: intent.mode as ReadMode, query: get(NAMESPACE, input.key) };
  }
  if (intent.f !== 'batch') {
    return { type: 'command', command: commandFor(intent.f, input), apart: input.key };
  }
  const writes = intent.input as readonly Input[];
  return { type: 'batch', commands: writes.map((one) => commandFor('put', one)) };
}

interface Input {
  readonly member: number;
  readonly key: string;
  readonly value: string;
  readonly expected: string | null;
  readonly ttl: number;
  readonly by: number;
  readonly command?: unknown;
  readonly commands?: readonly KvCommand[];
  readonly query?: KvQuery;
}

function commandFor(f: string, input: Input): KvCommand {
  const { key, value, expected, ttl, by } = input;
  const condition = expected === null ? (['absent'] as const) : (['value', expected] as const);
  switch (f) {
    case 'increment':
      return increment(NAMESPACE, key, by);
    case 'transact':
      return atomic([[NAMESPACE, key, condition]], [put(NAMESPACE, key, value)]);
    case 'delete':
      return remove(NAMESPACE, key);
    case 'expire':
      return put(NAMESPACE, key, value, { ttl });
    case 'cas':
      return cas(NAMESPACE, key, condition, value);
    default:
      return put(NAMESPACE, key, value);
  }
}

/**
 * Converts the state machine's answer to the output of the model in `check`. A refused command is a
 * bug in this file.
 */
function outputOf(f: string, answer: unknown): unknown {
  if (f === 'any' || f === 'malformed') return checkAnswerShape(f, answer as KvResult);
  if (f === 'status' || f === 'any isolated') return null;
  if (f === 'batch' || f === 'any batch') {
    if (!Array.isArray(answer)) throw unexpectedAnswer(f, answer);
    for (const one of answer) outputOf(f === 'batch' ? 'put' : 'any', one);
    return null;
  }

  if (typeof answer !== 'object' || answer === null || !('status' in answer)) {
    throw unexpectedAnswer(f, answer);
  }
  const result = answer as KvResult;
  // These clients send no command that the state machine refuses.
  if (result.status === 'refused') throw unexpectedAnswer(f, `a refusal: ${result.reason}`);

  switch (f) {
    case 'get':
      return result.status === 'found' ? result.item.value : null;
    case 'cas':
      return result.status === 'stored';
    case 'transact':
      return result.status === 'done';
    case 'increment':
      return result.status === 'incremented' ? Number(result.value) : null;
    case 'delete':
      return result.status === 'deleted';
    default:
      return null;
  }
}

/**
 * Checks that only malformed commands are refused as such, and that the answer is within its size
 * limit. Returns the revision of a stored value, or null.
 */
function checkAnswerShape(f: 'any' | 'malformed', answer: KvResult): number | null {
  const isMalformed = answer.status === 'refused' && answer.code === 'BAD_COMMAND';
  if (isMalformed !== (f === 'malformed')) {
    throw unexpectedAnswer(f, isMalformed ? answer.reason : answer.status);
  }

  if (answer.status === 'stored') return answer.revision;
  const items = (answer.status === 'done' ? answer.results : [answer])
    .flatMap((one) => (one.status === 'items' ? one.items : []))
    .filter((item) => item !== null);
  const bytes = items.reduce((sum, { key, value }) => sum + bytesOfItem(key, value), 0);
  if (items.length <= 1 || bytes <= ANSWER_BYTES) return null;
  throw violated(
    'S22.answer-size',
    msg`an answer has ${bytes} bytes of items, above the limit of ${ANSWER_BYTES}`,
  );
}

export function pick<T>(from: readonly Weighted<T>[], stream: Stream): T | null {
  let sum = 0;
  for (const { weight } of from) sum += weight;
  if (sum <= 0) return null;
  let point = stream.below(sum);
  for (const { of, weight } of from) {
    if (point < weight) return of;
    point -= weight;
  }
  return null;
}

/** A write that the history leaves out, since S28 checks it. */
function unchecked(f: string, input: unknown): Intent {
  return { f, input, readOnly: false, mode: 'write', isChecked: false };
}
