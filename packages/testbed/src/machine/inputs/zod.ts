/** Draws values for a schema of zod 4, including the types that JSON Schema lacks. */

import { z } from 'zod';
import { isDate } from '../../../../codec/src/index.ts';
import { fromPool, type Generate, generatorOf, type JsonSchema, listOf } from './json-schema.ts';
import { datePool, LOCAL_TIMES, numberPool } from './pools.ts';

/** The part of zod's internals that it documents for other libraries. */
export interface ZodSchema {
  readonly _zod: { readonly def: Definition };
  readonly '~standard': { readonly jsonSchema?: { input(options: object): unknown } };
}

interface Definition {
  readonly type: string;
  readonly coerce?: boolean;
  readonly keyType?: ZodSchema;
  readonly valueType?: ZodSchema;
  readonly values?: readonly unknown[];
  readonly checks?: readonly { readonly _zod: { readonly def: Check } }[];
}

interface Check {
  readonly check: string;
  readonly value?: unknown;
  readonly inclusive?: boolean;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly size?: number;
}

/** The candidates for `z.instanceof` and `z.custom`. Validation discards those that do not fit. */
const INSTANCES = [
  ...[[1], [2, 3], [], [0, 255]].map((bytes) => Uint8Array.from(bytes)),
  ...[Float64Array, Float32Array, Int32Array, Uint32Array, Int16Array, Uint16Array, Int8Array].map(
    (type) => new type([1, 2]),
  ),
  new Date(0),
  'a',
  1,
];

export function zodGenerator(schema: ZodSchema): Generate {
  const generators: Generate[] = [];
  const options = {
    unrepresentable: 'any',
    override({ zodSchema, jsonSchema }: { zodSchema: unknown; jsonSchema: object }): void {
      const generate = richGenerator((zodSchema as ZodSchema)._zod.def);
      if (generate !== null)
        Object.assign(jsonSchema, { generator: generators.push(generate) - 1 });
    },
  } as const;

  // Schemas of zod/mini, and of zod before 4.2, cannot convert themselves.
  const json =
    schema['~standard'].jsonSchema?.input({ target: 'draft-2020-12', libraryOptions: options }) ??
    z.toJSONSchema(schema as unknown as z.ZodType, { ...options, io: 'input' });
  return generatorOf(json as JsonSchema, generators);
}

function richGenerator(definition: Definition): Generate | null {
  const { type, coerce, keyType, valueType, values, checks } = definition;
  const all = checks?.map(({ _zod }) => _zod.def) ?? [];
  const find = (name: string): Check | undefined => all.findLast(({ check }) => check === name);
  const bound = (name: string, inwards: number): number | undefined => {
    const found = find(name);
    return found && Number(found.value) + (found.inclusive ? 0 : inwards);
  };
  const [minimum, maximum] = [bound('greater_than', 1), bound('less_than', -1)];
  const isWithin = (value: unknown): boolean =>
    Number(value) >= (minimum ?? -Infinity) && Number(value) <= (maximum ?? Infinity);
  const size = find('size_equals')?.size;
  const sizes = {
    minItems: size ?? find('min_size')?.minimum,
    maxItems: size ?? find('max_size')?.maximum,
  };

  switch (type) {
    case 'undefined':
    case 'void':
      return () => undefined;
    case 'nan':
      return () => Number.NaN;
    case 'literal':
      return (dice) => values![dice.below(values!.length)];
    case 'custom':
      return (dice) => INSTANCES[dice.below(INSTANCES.length)];
    case 'date':
      return fromPool(
        datePool(minimum, maximum),
        { type, fits: (one) => isDate(one) && isWithin(one) },
        coerce ? LOCAL_TIMES : [],
      );
    case 'bigint': {
      // The bounds are also added as bigints, since a number may not hold them exactly.
      const bounds = [find('greater_than'), find('less_than')].flatMap((one) => one?.value ?? []);
      const small = numberPool({ minimum, maximum }, true).map(BigInt);
      return fromPool([...new Set([...small.slice(0, 2), ...bounds, ...small])], {
        type,
        fits: (one) => typeof one === 'bigint' && isWithin(one),
      });
    }
    case 'set': {
      const element = lazily(valueType!);
      const elements = listOf(() => element, sizes);
      return (dice, depth) => new Set(elements(dice, depth));
    }
    case 'map': {
      const parts = [lazily(keyType!), lazily(valueType!)];
      const entry: Generate = (dice, depth) => parts.map((part) => part(dice, depth));
      const entries = listOf(() => entry, sizes);
      return (dice, depth) => new Map(entries(dice, depth) as [0, 0][]);
    }
    default:
      return null;
  }
}

/** One generator for each schema, or a recursive set would have new branches at every depth. */
const ofItems = new WeakMap<ZodSchema, Generate>();

/** The generator is built on first use, since a schema may be recursive. */
function lazily(schema: ZodSchema): Generate {
  return (dice, depth) => {
    if (!ofItems.has(schema)) ofItems.set(schema, zodGenerator(schema));
    return ofItems.get(schema)!(dice, depth);
  };
}
