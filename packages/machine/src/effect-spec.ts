/** An effect as a definition declares it, and after its validation. */
import type { Schema } from '../../codec/src/index.ts';
import { anyFunctionOf, fail, fieldsOf, functionOf, schemaOf } from './spec-checks.ts';
import type { Key } from './tables/rows/keys.ts';
import type { HandlerContext, InputOf, OutputOf } from './types.ts';

/** What a timer gets. */
export interface TimerContext<Effects = unknown> extends HandlerContext {
  /** Emits an effect, which runs only if this transaction commits. */
  readonly emit: {
    readonly [Name in keyof Effects]: undefined extends InputOf<Effects[Name]>
      ? (input?: InputOf<Effects[Name]>) => void
      : (input: InputOf<Effects[Name]>) => void;
  };
  /**
   * Cancels the pending effects whose `cancelBy` has returned this key, and returns their number.
   * That too happens only if this transaction commits. `limit` is the most effects to cancel.
   */
  readonly cancel: {
    readonly [Name in keyof Effects]: (key: Key, options?: { readonly limit?: number }) => number;
  };
}

/** Why an effect has ended without a result. */
export type AbandonReason = 'cancelled' | 'maxAttempts' | 'maxAge' | 'final';

/** The context that an effect's `run` receives. */
export interface EffectContext {
  /** The same in every run of this effect. Pass it on, so that the other side can skip a repeat. */
  readonly key: string;
  /** Aborted at the timeout, when the effect is abandoned, and when the member stops. */
  readonly signal: AbortSignal;
  /** Counts from 1. Only with `onAbandoned` does a new leader never repeat a number. */
  readonly attempt: number;
}

/** Work outside the cluster, which the leader does after a commit, at least once. */
export interface Effect<S = unknown, Command = string> {
  /** Any Standard Schema. Default: the effect takes no input. */
  readonly input?: S;
  /** If it throws, it is run again after a back-off, or as an `EffectError` says. */
  readonly run: (input: OutputOf<S>, context: EffectContext) => unknown;
  /** Owners take turns. Default, also for undefined: the caller on whose behalf it is emitted. */
  readonly owner?: (input: OutputOf<S>) => string | number | undefined;
  /** The internal command that gets `{ input, result }`, exactly once. */
  readonly onResult?: Command;
  /** The effect is abandoned once this many attempts have failed. Default: no bound. */
  readonly maxAttempts?: number;
  /** The effect is abandoned this many milliseconds after it was emitted. Default: no bound. */
  readonly maxAge?: number;
  /** Returns the key under which `cancel` finds the effect, or undefined for none. */
  readonly cancelBy?: (input: OutputOf<S>) => Key | undefined;
  /**
   * The internal command that gets `{ input, reason, mayHaveRun }` in place of a result. An effect
   * with a bound or `cancelBy` needs one.
   */
  readonly onAbandoned?: Command;
  /** The timeout of one run, in milliseconds. Default 30,000. */
  readonly timeout?: number;
  /** The most runs at a time. Default: 16, and up to 16 more for owners that have no other run. */
  readonly concurrency?: number;
  /** The most runs of one owner at a time. Default: as many as `concurrency` allows. */
  readonly concurrencyPerOwner?: number;
  /** A second run does no harm, even though `run` does not use `key`. */
  readonly idempotent?: boolean;
}

export type Effects<Schemas, Command> = {
  readonly [Name in keyof Schemas]: Effect<Schemas[Name], Command>;
};

export interface EffectSpec {
  readonly input: Schema | undefined;
  readonly run: (input: unknown, context: EffectContext) => unknown;
  readonly owner: ((input: unknown) => unknown) | undefined;
  readonly onResult: string | undefined;
  readonly maxAttempts: number | undefined;
  readonly maxAge: number | undefined;
  readonly cancelBy: ((input: unknown) => unknown) | undefined;
  readonly onAbandoned: string | undefined;
  readonly timeout: number;
  readonly concurrency: number;
  readonly concurrencyPerOwner: number;
  /** The further runs that owners without another run may start. */
  readonly spareSlots: number;
  readonly isIdempotent: boolean;
}

const DEFAULT_EFFECT = { timeout: 30_000, concurrency: 16, spareSlots: 16 };
const MAX_EFFECT = {
  timeout: 86_400_000,
  concurrency: 1000,
  concurrencyPerOwner: 1000,
  maxAttempts: 1_000_000,
  maxAge: 1_000_000_000_000,
};
/** The keys with which an effect can end without a result. */
const ABANDONING = ['maxAttempts', 'maxAge', 'cancelBy'];
const KEYS = [
  ...['input', 'run', 'owner', 'onResult', 'timeout', 'concurrency', 'idempotent'],
  'concurrencyPerOwner',
  ...ABANDONING,
  'onAbandoned',
];

export function effectOf(path: string, value: unknown): EffectSpec {
  const fields = fieldsOf(path, value, KEYS);
  const limit = (key: keyof typeof MAX_EFFECT): number | undefined => {
    const given = (fields[key] ?? undefined) as number | undefined;
    if (given === undefined) return undefined;
    if (Number.isInteger(given) && given >= 1 && given <= MAX_EFFECT[key]) return given;
    return fail(`${path}.${key} must be an integer from 1 to ${MAX_EFFECT[key]}`);
  };
  const ofInput = (key: string): EffectSpec['owner'] =>
    fields[key] === undefined ? undefined : functionOf(`${path}.${key}`, fields[key]);
  const stated = limit('concurrency');
  const concurrency = stated ?? DEFAULT_EFFECT.concurrency;
  const concurrencyPerOwner = limit('concurrencyPerOwner') ?? concurrency;
  if (concurrencyPerOwner > concurrency)
    fail(
      `${path}.concurrencyPerOwner is ${concurrencyPerOwner}, but all owners together have a concurrency of ${concurrency}: lower it, or raise ${path}.concurrency`,
    );
  const effect: EffectSpec = {
    input: fields.input === undefined ? undefined : schemaOf(`${path}.input`, fields.input),
    run: anyFunctionOf(`${path}.run`, fields.run),
    owner: ofInput('owner'),
    onResult: fields.onResult as string | undefined,
    maxAttempts: limit('maxAttempts'),
    maxAge: limit('maxAge'),
    cancelBy: ofInput('cancelBy'),
    onAbandoned: fields.onAbandoned as string | undefined,
    timeout: limit('timeout') ?? DEFAULT_EFFECT.timeout,
    concurrency,
    concurrencyPerOwner,
    spareSlots: stated === undefined ? DEFAULT_EFFECT.spareSlots : 0,
    isIdempotent: fields.idempotent === true,
  };
  const abandoning = ABANDONING.find((key) => fields[key] !== undefined);
  if (abandoning !== undefined && effect.onAbandoned === undefined)
    fail(
      `${path} has ${abandoning}, so it can end without a result: add onAbandoned, the name of an internal command that gets { input, reason, mayHaveRun }`,
    );
  return effect;
}

const OUTCOMES = [
  { key: 'onResult', noun: 'results', input: 'result: ...' },
  {
    key: 'onAbandoned',
    noun: 'abandonments',
    input: 'reason: z.string(), mayHaveRun: z.boolean()',
  },
] as const;

/** A client that could call a command of an effect could forge its outcome. */
export function assertResultCommands(
  effects: ReadonlyMap<string, EffectSpec>,
  commands: ReadonlyMap<string, { readonly isInternal: boolean; readonly input: unknown }>,
): void {
  for (const [name, effect] of effects) {
    for (const { key, noun, input } of OUTCOMES) {
      const named = effect[key];
      if (named === undefined) continue;
      const command = commands.get(named);
      if (command === undefined) fail(`effects.${name}.${key} must be the name of a command`);
      if (!command.isInternal)
        fail(
          `commands.${named} takes the ${noun} of the effect ${name}, so no client may call it: add internal: true`,
        );
      if (command.input === undefined)
        fail(`commands.${named} needs an input, such as z.object({ input: ..., ${input} })`);
    }
  }
}
