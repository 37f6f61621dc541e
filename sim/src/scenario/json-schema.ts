/**
 * The JSON Schema for scenario files, with which editors complete and check them. It is generated
 * from the schemas that the runner uses, and committed as scenarios/schema.json; a test keeps it
 * current.
 */
import { z } from 'zod';
import type { Fault } from '../engine/fault.ts';
import { NAMED_FAULTS } from '../faults/index.ts';
import { duration } from '../time/units.ts';
import { triggerSchema } from './fault-line.ts';
import { scenarioSchema } from './schema.ts';
import { fieldOf } from './schema-walk.ts';

type Json = Record<string, unknown>;

/** The whole schema as plain JSON, with keys in a fixed order. */
export function scenarioJsonSchema(): Json {
  const lines = NAMED_FAULTS.map(lineSchemaOf);
  const schema = z.toJSONSchema(scenarioSchema, {
    io: 'input',
    override: ({ zodSchema, jsonSchema }) => {
      // The schema of a fault line accepts any record; the JSON Schema lists the union of all
      // faults.
      if (zodSchema._zod.def.type !== 'pipe') return;
      if (z.globalRegistry.get(zodSchema as unknown as z.ZodType)?.faultLine !== true) return;
      for (const key of Object.keys(jsonSchema)) delete (jsonSchema as Json)[key];
      (jsonSchema as Json).anyOf = lines;
    },
  });
  const $defs: Json = {};
  const referring = withReferences(schema, $defs) as Json;
  $defs.trigger = withReferences(inputSchema(triggerSchema), $defs);
  return { title: 'A seedraft scenario', ...referring, $defs };
}

/** A line of `faults:` with this fault. */
function lineSchemaOf(fault: Fault): Json {
  const whole = inputSchema(fault.schema);
  const fields = (whole.properties ?? {}) as Json;
  const time = inputSchema(duration());
  const subject = fault.subject === undefined ? null : fieldOf(fault.schema, fault.subject);
  const ways = [whole, ...(subject === null ? [{ const: true }] : [inputSchema(subject)])];
  return {
    type: 'object',
    description: fault.summary,
    properties: {
      at: time,
      for: time,
      id: { type: 'integer', minimum: 0 },
      ...(fault.appliesTo?.includes('protocol') && { trigger: { $ref: '#/$defs/trigger' } }),
      [fault.name]: { anyOf: ways },
      ...fields,
    },
    required: [fault.name],
    additionalProperties: false,
  };
}

function inputSchema(schema: z.ZodType): Json {
  const { $schema: _, ...rest } = z.toJSONSchema(schema, { io: 'input' }) as Json;
  return rest;
}

/** The name under which a field is listed in `$defs`, from our own metadata. */
function markOf(value: Json): string | null {
  if (typeof value.unit === 'string') return value.unit;
  if (value.member === true) return 'member';
  if (value.target === true) return 'target';
  return value.newcomer === true ? 'newcomer' : null;
}

/** Replaces named fields by references, and collects their definitions. */
function withReferences(value: unknown, definitions: Json): unknown {
  if (Array.isArray(value)) return value.map((item) => withReferences(item, definitions));
  if (typeof value !== 'object' || value === null) return value;
  const kept: Json = {};
  for (const [key, item] of Object.entries(value)) kept[key] = withReferences(item, definitions);
  const mark = markOf(kept);
  if (mark === null) return kept;
  const {
    unit: _unit,
    target: _target,
    member: _member,
    newcomer: _newcomer,
    default: initial,
    ...plain
  } = kept;
  definitions[mark] ??= plain;
  const reference = { $ref: `#/$defs/${mark}` };
  return initial === undefined ? reference : { ...reference, default: initial };
}
