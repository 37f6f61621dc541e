/** Makes sample inputs for forms. They have a schema's shape, but may violate its constraints. */
import { type Schema, toJson } from '#machine';
import { jsonSchemaOf } from './openapi-document.ts';

interface Shape {
  readonly type?: string | readonly string[];
  readonly default?: unknown;
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly anyOf?: readonly Shape[];
  readonly oneOf?: readonly Shape[];
  readonly properties?: Readonly<Record<string, Shape>>;
  readonly prefixItems?: readonly Shape[];
  readonly format?: string;
  readonly minimum?: number;
}

const TEXTS: Readonly<Record<string, string>> = {
  'date-time': '2030-01-01T00:00:00Z',
  email: 'ada@example.com',
};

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
      return (shape.prefixItems ?? []).map(sample);
    case 'string':
      return TEXTS[shape.format ?? ''] ?? 'text';
    case 'integer':
    case 'number':
      return Math.max(1, shape.minimum ?? 1);
    case 'boolean':
      return false;
    default:
      return null;
  }
}
