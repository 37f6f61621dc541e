/** Builds the commands that tell the state machine how an attempt or an effect has ended. */
import { adviceOf, EffectError } from '../../effect-error.ts';
import { formatBytes } from '../../format-limit.ts';
import { encodeRequest, type Request } from '../../protocol.ts';
import type { Spec } from '../../spec.ts';
import { decodeWritten } from '../../values/cbor.ts';
import { abandonmentOf } from '../built-in/abandonment.ts';
import type { EffectRow } from '../built-in/effects.ts';
import { describeThrown } from '../evaluation/answers.ts';
import { shortened } from '../evaluation/bookkeeping.ts';
import type { Call, EndOfRun } from '../operations.ts';

/** An `EndOfRun` with a failure may stand for an outcome that cannot be sent at all. */
export type Delivery = Call | EndOfRun;

const MAX_RESULT_BYTES = 1 << 20;

const callFor = (key: string, { computed }: EffectRow, call: Request): Call => ({
  call,
  effect: key,
  ...(computed && { computed }),
});

/** Throws if the result cannot be sent. */
export function resultDelivery(spec: Spec, key: string, row: EffectRow, result: unknown): Delivery {
  const onResult = spec.effects.get(row.name)?.onResult;
  if (onResult === undefined) return { effect: key };
  const call = encodeRequest(onResult, { input: decodeWritten(row.input), result });
  if (call[1]!.length > MAX_RESULT_BYTES)
    throw new RangeError(`its result has more than ${formatBytes(MAX_RESULT_BYTES)}`);
  return callFor(key, row, call);
}

export function failureDelivery(key: string, row: EffectRow, thrown: unknown): EndOfRun {
  const { failures, attempts, abandoned } = row;
  const failure = [failures, shortened(describeThrown(thrown) + describeCause(thrown))] as const;
  const isCounted = attempts !== undefined && abandoned === undefined;
  return { effect: key, failure, ...(isCounted && { attempt: attempts }), ...adviceOf(thrown) };
}

const describeCause = (thrown: unknown): string =>
  thrown instanceof EffectError && thrown.cause !== undefined
    ? ` (${describeThrown(thrown.cause)})`
    : '';

export function abandonmentDelivery(spec: Spec, key: string, row: EffectRow): Delivery {
  const { name, input } = row;
  const onAbandoned = spec.effects.get(name)?.onAbandoned;
  if (onAbandoned === undefined)
    return failureDelivery(
      key,
      row,
      `this version has no effects.${name}.onAbandoned: add it again`,
    );
  try {
    return callFor(
      key,
      row,
      encodeRequest(onAbandoned, { input: decodeWritten(input), ...abandonmentOf(row) }),
    );
  } catch (thrown) {
    // An effect that was emitted without `onAbandoned` may have an input that is nested too deeply.
    return failureDelivery(key, row, thrown);
  }
}

export const isFailure = (delivery: Delivery): delivery is Required<EndOfRun> =>
  'failure' in delivery && delivery.failure !== undefined;

/** A failure counts only if it names the row's current numbers of failures and attempts. */
export const repeated = (delivery: Delivery, row: EffectRow): Delivery =>
  isFailure(delivery) ? failureDelivery(delivery.effect, row, delivery.failure[1]) : delivery;
