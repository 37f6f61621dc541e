/**
 * Makes the inputs that prefill the page's form. They meet the bounds, formats and patterns of a
 * schema. Only `examples` can meet a check that is a function.
 */
import { jsonSchemaOf } from '../../../api/src/dev.ts';
import { type Schema, toJson } from '../../../machine/src/index.ts';
import {
  type NumberConstraints,
  numberPool,
  type StringConstraints,
  stringDomain,
  stringPool,
} from '../../../testbed/src/index.ts';

interface Shape extends NumberConstraints, StringConstraints {
  readonly type?: string | readonly string[];
  readonly default?: unknown;
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly anyOf?: readonly Shape[];
  readonly oneOf?: readonly Shape[];
  readonly properties?: Readonly<Record<string, Shape>>;
  readonly prefixItems?: readonly Shape[];
  readonly items?: Shape;
  readonly minItems?: number;
}

/** The first of these that fits is easier to read than a string that the fuzzer would make. */
const TEXTS = ['text', 'https://example.com', 'ada@example.com'];

/** Returns the text of the first example, or of a value that is derived from the schema. */
export function sampleInput(schema: Schema, examples: readonly unknown[] | undefined): string {
  return JSON.stringify(examples ? toJson(examples[0]) : sample(jsonSchemaOf(schema)), null, 2);
}

function sample(shape: Shape): unknown {
  const given = shape.default ?? shape.const ?? shape.enum?.[0];
  if (given !== undefined) return given;
  const [first] = shape.anyOf ?? shape.oneOf ?? [];
  if (first !== undefined) return sample(first);
  switch ([shape.type].flat()[0]) {
    case 'object':
      return Object.fromEntries(
        Object.entries(shape.properties ?? {}).map(([name, one]) => [name, sample(one)]),
      );
    case 'array':
      return Array.from(
        { length: Math.max(shape.prefixItems?.length ?? 0, shape.minItems ?? 0) },
        (_, at) => sample(shape.prefixItems?.[at] ?? shape.items ?? {}),
      );
    case 'string':
      return sampleText(shape);
    case 'integer':
    case 'number':
      return sampleNumber(shape);
    case 'boolean':
      return false;
    default:
      return null;
  }
}

function sampleText(shape: Shape): string {
  const readable = shape.format === undefined ? TEXTS.find(stringDomain(shape).fits) : undefined;
  return readable ?? stringPool(shape)[0] ?? 'text';
}

function sampleNumber(shape: Shape): number {
  const pool = numberPool(shape, shape.type === 'integer');
  return pool.includes(1) ? 1 : (pool[0] ?? 1);
}
