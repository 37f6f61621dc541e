/** An effect as a definition declares it, and after its validation. */
import type { Schema } from '#codec';
import { anyFunctionOf, fail, fieldsOf, functionOf, schemaOf } from './spec-checks.ts';
import type { HandlerContext, InputOf, OutputOf } from './types.ts';

/** What a timer gets. */
export interface TimerContext<Effects = unknown> extends HandlerContext {
  /** Emits an effect, which runs only if this transaction commits. */
  readonly emit: {
    readonly [Name in keyof Effects]: undefined extends InputOf<Effects[Name]>
      ? (input?: InputOf<Effects[Name]>) => void
      : (input: InputOf<Effects[Name]>) => void;
  };
}

/** The context that an effect's `run` receives. */
export interface EffectContext {
  /** The same in every run of this effect. Pass it on, so that the other side can skip a repeat. */
  readonly key: string;
  /** Aborted at the timeout, and when the member stops. */
  readonly signal: AbortSignal;
}

/** Work outside the cluster, which the leader does after a commit, at least once. */
export interface Effect<S = unknown, Command = string> {
  /** Any Standard Schema. Default: the effect takes no input. */
  readonly input?: S;
  /** If it throws, it is run again after a back-off. */
  readonly run: (input: OutputOf<S>, context: EffectContext) => unknown;
  /** Owners take turns. Default, also for undefined: the caller on whose behalf it is emitted. */
  readonly owner?: (input: OutputOf<S>) => string | number | undefined;
  /** The internal command that gets `{ input, result }`, exactly once. */
  readonly onResult?: Command;
  /** The timeout of one run, in milliseconds. Default 30,000. */
  readonly timeout?: number;
  /** The most runs at a time. Default 16. */
  readonly concurrency?: number;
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
  readonly timeout: number;
  readonly concurrency: number;
  readonly isIdempotent: boolean;
}

const DEFAULT_EFFECT = { timeout: 30_000, concurrency: 16 };
const MAX_EFFECT = { timeout: 86_400_000, concurrency: 1000 };

export function effectOf(path: string, value: unknown): EffectSpec {
  const keys = ['input', 'run', 'owner', 'onResult', 'timeout', 'concurrency', 'idempotent'];
  const fields = fieldsOf(path, value, keys);
  const limit = (key: keyof typeof MAX_EFFECT): number => {
    const given = (fields[key] ?? DEFAULT_EFFECT[key]) as number;
    if (Number.isInteger(given) && given >= 1 && given <= MAX_EFFECT[key]) return given;
    return fail(`${path}.${key} must be an integer from 1 to ${MAX_EFFECT[key]}`);
  };
  return {
    input: fields.input === undefined ? undefined : schemaOf(`${path}.input`, fields.input),
    run: anyFunctionOf(`${path}.run`, fields.run),
    owner: fields.owner === undefined ? undefined : functionOf(`${path}.owner`, fields.owner),
    onResult: fields.onResult as string | undefined,
    timeout: limit('timeout'),
    concurrency: limit('concurrency'),
    isIdempotent: fields.idempotent === true,
  };
}

/** A client that could call the command of an effect could forge its result. */
export function assertResultCommands(
  effects: ReadonlyMap<string, EffectSpec>,
  commands: ReadonlyMap<string, { readonly isInternal: boolean; readonly input: unknown }>,
): void {
  for (const [name, { onResult }] of effects) {
    if (onResult === undefined) continue;
    const command = commands.get(onResult);
    if (command === undefined) fail(`effects.${name}.onResult must be the name of a command`);
    if (!command.isInternal)
      fail(
        `commands.${onResult} takes the results of the effect ${name}, so no client may call it: add internal: true`,
      );
    if (command.input === undefined)
      fail(`commands.${onResult} needs an input, such as z.object({ input: ..., result: ... })`);
  }
}
