/**
 * Checks S30.emit: an effect is stored with the owner, the key for `cancel` and the bounds that its
 * definition gives it. They are computed here from the handler's input, never read from the row.
 */
import { BrokenRule, FIRST_DATE, msg, ref, withSubstitutes } from '../../../../../sim/src/index.ts';
import {
  decodeWritten,
  type EffectRow,
  type EffectSpec,
  handleOf,
  namedOwner,
  type Owner,
  parseInput,
  SHARED_OWNER,
  storedOwner,
  type Task,
} from '../../../../machine/src/index.ts';
import { clocksAt, seeded } from './seeded.ts';

export interface Emission {
  readonly spec: EffectSpec;
  readonly task: Task;
  /** The owner of the effect whose outcome the task receives, if it is such a command. */
  readonly inherited: Owner | undefined;
  readonly index: number;
}

type Labels = { readonly owner: Owner | undefined; readonly handle: string | undefined };

/** Returns the effect's owner. */
export function checkEmission(row: EffectRow, emission: Emission, shown: () => string): Owner {
  const { spec, task, inherited, index } = emission;
  const canEnd = spec.onAbandoned !== undefined;
  const labels = labelsOf(row, spec);
  const owner = labels === null ? row.owner : (labels.owner ?? inherited ?? callerOf(task));
  const expiresAt = spec.maxAge === undefined ? undefined : task.time + spec.maxAge;
  const faults = {
    owner: owner === undefined || row.owner !== owner,
    'key for cancel': labels !== null && row.handle !== labels.handle,
    'count of attempts': canEnd && row.attempts !== 0,
    maxAttempts: row.maxAttempts !== spec.maxAttempts,
    maxAge: row.expiresAt !== expiresAt,
  };
  const lacks = Object.entries(faults).flatMap(([what, isWrong]) => (isWrong ? what : []));
  if (lacks.length === 0) return owner!;
  throw new BrokenRule(
    'S30.emit',
    msg`${shown()}, is stored at index ${ref.index(index)} without its ${lacks.join(', ')}`,
  );
}

function callerOf({ call }: Task): Owner {
  if (call?.caller === undefined) return SHARED_OWNER;
  return storedOwner((decodeWritten(call.caller) as { readonly id: Owner }).id);
}

/** Null if they cannot be computed again, because they depend on the clock or on randomness. */
function labelsOf({ name, input }: EffectRow, spec: EffectSpec): Labels | null {
  if (spec.owner === undefined && spec.cancelBy === undefined)
    return { owner: undefined, handle: undefined };
  let isRepeatable = true;
  const substitutes = seeded(
    [0, 0],
    () => clocksAt(FIRST_DATE),
    () => {
      isRepeatable = false;
    },
  );
  try {
    const labels = withSubstitutes(substitutes, () => {
      const parsed = parseInput(spec.input, decodeWritten(input));
      if (!parsed.ok) return null;
      const key = spec.cancelBy?.(parsed.value) ?? undefined;
      const handle = key === undefined ? undefined : handleOf(key, `effects.${name}.cancelBy`);
      return { owner: namedOwner(name, spec, parsed.value), handle };
    });
    return isRepeatable ? labels : null;
  } catch {
    // The function has worked for the handler, so it depends on more than its input.
    return null;
  }
}
