/**
 * Converts the built-in state machine's results to the return values of `Kv` methods. Refusals and
 * unexpected results are thrown.
 */
import type { KvCommand, KvResult, KvTransact } from '../../kv/src/index.ts';
import type { Answered } from './engine/index.ts';
import { failure, type SeedraftError } from './error.ts';

type Status = KvResult['status'];
type ResultOf<S extends Status> = Extract<KvResult, { readonly status: S }>;

export type KvStored = ResultOf<'stored'>;
export type KvConflict = ResultOf<'conflict'>;
/** The remaining time to live, or null if the key does not expire. */
export type KvLives = ResultOf<'lives'>;
/** The current ring, and the vnodes that moved from one node to another. */
export type KvRinged = ResultOf<'ring'>;
/** All guards were true: a result for each step. */
export type KvDone = ResultOf<'done'>;
/** No step was executed: guard number `guard` (from 0) found `current`. */
export type KvUnmet = ResultOf<'unmet'>;

type WithoutNamespace<Command> = Command extends readonly [
  infer Name extends string,
  string,
  ...infer Rest,
]
  ? readonly [Name, ...Rest]
  : never;

/**
 * One step of a batch or transaction: any command except a transaction, without the namespace,
 * which is that of the `Kv`: `['put', 'k', 1]`.
 */
export type KvStep = WithoutNamespace<Exclude<KvCommand, KvTransact>>;

/** Returns a reader that accepts results with one of these statuses. */
export function answeredAs<S extends Status>(...wanted: readonly S[]) {
  return (answer: Answered): ResultOf<S> => {
    const result = resultOf(answer);
    if (!(wanted as readonly Status[]).includes(result.status)) throw badReply(result);
    return result as ResultOf<S>;
  };
}

/** Like `answeredAs`, but the reader returns null if the key does not exist. */
export function unlessMissing<S extends Status>(...wanted: readonly S[]) {
  const read = answeredAs<S | 'missing'>(...wanted, 'missing');
  return (answer: Answered): Exclude<ResultOf<S>, ResultOf<'missing'>> | null => {
    const result = read(answer) as KvResult;
    if (result.status === 'missing') return null;
    return result as Exclude<ResultOf<S>, ResultOf<'missing'>>;
  };
}

/** The results of a batch, including refusals. */
export function resultsOf({ value }: Answered): KvResult[] {
  return (value as unknown[]).map(asKvResult);
}

function resultOf({ value }: Answered): KvResult {
  const result = asKvResult(value);
  if (result.status !== 'refused') return result;
  throw failure(result.code, result.reason);
}

function asKvResult(value: unknown): KvResult {
  if (typeof (value as KvResult | null)?.status === 'string') return value as KvResult;
  throw failure(
    'BAD_REPLY',
    'this call needs the key-value store, but the cluster runs another state machine',
  );
}

function badReply({ status }: KvResult): SeedraftError {
  return failure(
    'BAD_REPLY',
    `the state machine gave the unexpected result ${status}; check that the cluster runs the built-in key-value store`,
  );
}
