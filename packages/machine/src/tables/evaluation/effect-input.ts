/**
 * Ensures that every run of an effect gets the same input, even if the effect's schema uses
 * randomness or the clock.
 *
 * The schema's output cannot be stored in place of the input: a later version of the definition
 * and the `onResult` command both parse the input again, and would apply its
 * transforms twice. So random defaults are filled into the stored input. Other values that the
 * schema has computed are stored beside the input, and override the values of each later parse.
 */

import { isDeepStrictEqual } from 'node:util';
import { isRecord, parseInput, prototypeOf, type Schema } from '../../../../codec/src/index.ts';
import type { Spec } from '../../spec.ts';
import { decodeWritten, encodeRow, encodeValue } from '../../values/cbor.ts';
import { MAX_DEPTH } from '../../values/kinds.ts';
import { assertStorable } from '../../values/storable.ts';
import { type Emitted, MAX_EFFECT_BYTES } from '../built-in/effects.ts';

/** Either a replacement for a whole value, or the changes to some of its properties or elements. */
type Changes = readonly [value: unknown] | Map<string, Changes>;
type Container = Record<string, unknown>;

/** How many effects the transaction has emitted so far, and the size of their computed values. */
export interface EarlierEmits {
  readonly count: number;
  readonly bytes: number;
}

/** These limits keep a command that emits in bulk from exceeding its time limit or entry size. */
const MAX_FILLED_EMITS = 100;
const MAX_COMPUTED_BYTES = MAX_EFFECT_BYTES;
/**
 * Even beyond the limit, each effect may store this much, which suffices for a few ids and dates.
 */
const MIN_COMPUTED_BYTES = 256;

/** `output` is what the effect's schema has returned for `given`. Throws UnstorableError. */
export function pinInput(
  spec: Spec,
  name: string,
  given: unknown,
  output: unknown,
  earlier: EarlierEmits,
): Emitted {
  const root = `the input of emit.${name}`;
  const input = encodeValue(given, root);
  if (isDeepStrictEqual(given, output)) return { name, input };

  const filled =
    earlier.count < MAX_FILLED_EMITS ? withRandomDefaults(spec, name, given, output) : given;
  const emitted = { name, input: filled === given ? input : encodeValue(filled, root) };
  const changes = changesBetween(filled, output, []);
  const room = Math.max(MIN_COMPUTED_BYTES, MAX_COMPUTED_BYTES - earlier.bytes);
  const computed = changes && encodeRow(changes, room, () => root);
  return computed ? { computed, ...emitted } : emitted;
}

/**
 * Fills random defaults into `given`. Returns `given` unchanged if filling would change the output
 * of the effect's schema, or if the schema of one of the effect's commands would reject it.
 */
function withRandomDefaults(
  { effects, commands }: Spec,
  name: string,
  given: unknown,
  output: unknown,
): unknown {
  const { input: schema, onResult, onAbandoned } = effects.get(name)!;
  const filled = fill(given, output, parse(schema, given));
  if (filled === given || !isStorable(filled) || !isDeepStrictEqual(parse(schema, filled), output))
    return given;

  // The effect's input is later passed to one of its commands, whose schema may reject the keys
  // that `fill` has added. If it does, keep the input as given. Errors outside the field `input`
  // are ignored, since this trial leaves out the other fields.
  const accepts = (command: string | undefined): boolean => {
    if (command === undefined) return true;
    const parsed = parseInput(commands.get(command)!.input, { input: filled });
    return parsed.ok || !parsed.message.includes('input.input');
  };
  return accepts(onResult) && accepts(onAbandoned) ? filled : given;
}

/** Adds the parts of `output` that `given` lacks and that are random: `second` differs in them. */
function fill(given: unknown, output: unknown, second: unknown): unknown {
  if (isDeepStrictEqual(output, second)) return given;
  if (given === undefined) return output;
  if (!isContainer(given) || !isContainer(output)) return given;
  return withParts(given, Object.keys(output), (key) =>
    fill(part(given, key), output[key], part(second, key)),
  );
}

/** Returns how `output` differs from `given`, except for unstorable parts such as cycles. */
function changesBetween(
  given: unknown,
  output: unknown,
  parents: readonly unknown[],
): Changes | null {
  if (parents.includes(output) || parents.length >= MAX_DEPTH / 2) return null;
  if (isDeepStrictEqual(given, output)) return null;
  const isOtherList = Array.isArray(output) && output.length !== part(given, 'length');
  if ((isOtherList || !isContainer(output)) && isStorable(output)) return [output];
  if (!isContainer(output)) return null;

  const changes = new Map<string, Changes>();
  for (const [key, value] of Object.entries(output)) {
    const inner = changesBetween(part(given, key), value, [...parents, output]);
    if (inner !== null) changes.set(key, inner);
  }
  return changes.size > 0 ? changes : null;
}

/** Returns the input for a run of an effect. `output` comes from parsing the stored input again. */
export function inputOfRun(input: unknown, output: unknown, computed?: Uint8Array): unknown {
  return computed ? restore(decodeWritten(computed) as Changes, input, output) : output;
}

/** Returns the input for `onResult` or `onAbandoned`. `output` comes from that command's schema. */
export function inputOfResult(
  { effects }: Spec,
  { name, input, computed }: Emitted,
  output: unknown,
): unknown {
  if (computed === undefined || !isContainer(output)) return output;
  const given = decodeWritten(input);
  const ofEffect = parse(effects.get(name)?.input, given);
  return withParts(output, ['input'], () =>
    restore(decodeWritten(computed) as Changes, given, output.input, ofEffect),
  );
}

/**
 * Replaces the values that a schema has recomputed with the stored ones. The schema may differ from
 * the one that produced the stored values, so its output is kept wherever:
 * - it has left the given value unchanged;
 * - it has computed a value of another type;
 * - `ofEffect`, a fresh output of the effect's schema, shows that the transform is deterministic.
 */
function restore(changes: Changes, given: unknown, output: unknown, ofEffect?: unknown): unknown {
  if (isDeepStrictEqual(given, output)) return output;
  if (changes instanceof Map) {
    if (!isContainer(output)) return output;
    return withParts(output, changes.keys(), (key) =>
      restore(changes.get(key)!, part(given, key), part(output, key), part(ofEffect, key)),
    );
  }
  const [stored] = changes;
  const isRepeatable = given !== undefined && isDeepStrictEqual(stored, ofEffect);
  return isRepeatable || typeOf(stored) !== typeOf(output) ? output : stored;
}

/** Copies the container if a part changes, since a schema's output may be frozen or shared. */
function withParts(
  container: Container,
  keys: Iterable<string>,
  partAt: (key: string) => unknown,
): unknown {
  const changed = Array.from(keys, (key) => [key, partAt(key)] as const).filter(
    ([key, value]) => !Object.is(value, part(container, key)),
  );
  if (changed.length === 0) return container;
  const parts = Object.fromEntries(changed);
  return Array.isArray(container)
    ? Object.assign([...container], parts)
    : { ...container, ...parts };
}

const typeOf = (value: unknown): unknown => (value == null ? value : prototypeOf(Object(value)));

const isContainer = (value: unknown): value is Container => Array.isArray(value) || isRecord(value);

const part = (value: unknown, key: string): unknown =>
  isContainer(value) && Object.hasOwn(value, key) ? value[key] : undefined;

function parse(schema: Schema | undefined, input: unknown): unknown {
  const parsed = parseInput(schema, input);
  return parsed.ok ? parsed.value : undefined;
}

function isStorable(value: unknown): boolean {
  try {
    assertStorable(value, 'input');
    return true;
  } catch {
    return false;
  }
}
