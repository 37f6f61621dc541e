/**
 * The JSON Schema for scenario files, with which editors complete and check them. It is generated
 * from the schemas that the runner uses, and committed as scenarios/schema.json; a test keeps it
 * current.
 */

import { z } from 'zod';
import { unmet } from '../engine/needs.ts';
import { FAULTS, faultNamed } from '../faults/index.ts';
import { PROTOCOL } from '../faults/offers.ts';
import { memberName, target } from '../faults/target.ts';
import { range } from '../time/range.ts';
import { duration } from '../time/units.ts';
import { isStep, type Kind, STEPS, takesList, triggerSchema } from './fault-line.ts';
import { scenarioSchema } from './schema.ts';
import { ISOLATE } from './short-forms.ts';

type Json = Record<string, unknown>;

/** The whole schema as plain JSON, with keys in a fixed order. */
export function scenarioJsonSchema(): Json {
  const lines = [
    ...[...FAULTS, ...STEPS].map((kind) => lineSchemaOf(kind)),
    ...FAULTS.flatMap((fault) => fault.aliases?.map((alias) => lineSchemaOf(fault, alias)) ?? []),
    lineSchemaOf({ ...faultNamed('partition')!, main: 'target' }, ISOLATE),
  ];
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

/** A line of `faults:` with this fault or step, under the key `name`. */
function lineSchemaOf(kind: Kind, name = kind.name): Json {
  const single = inputSchema(kind.schema);
  const fields = Object.fromEntries(
    Object.entries(single.properties as Record<string, Json>).map(([key, field]) => {
      if (takesList(kind, key)) return [key, { anyOf: [field, listOf(field)] }];
      return [
        key,
        field.unit === 'duration' ? { ...timeOrRange(), default: field.default } : field,
      ];
    }),
  );
  const whole = { ...single, properties: fields };
  const ways = [whole, ...(kind.main === undefined ? [] : [fields[kind.main]])];
  if (kind.main === undefined || isStep(name)) ways.push({ const: true });
  if (name === 'partition') {
    const member = inputSchema(target());
    ways.push(member, listOf({ anyOf: [member, listOf(inputSchema(memberName()))] }));
  }
  const time = timeOrRange();
  return {
    type: 'object',
    description: kind.summary,
    properties: {
      at: time,
      for: time,
      every: time,
      until: inputSchema(duration()),
      times: { type: 'integer', minimum: 1 },
      id: { type: 'integer', minimum: 0 },
      ...(takesTrigger(kind.name) && {
        trigger: { $ref: '#/$defs/trigger' },
      }),
      [name]: { anyOf: ways },
      ...fields,
      from: fields.from ? { anyOf: [fields.from, time] } : time,
    },
    required: [name],
    additionalProperties: false,
  };
}

const takesTrigger = (name: string): boolean =>
  !isStep(name) && unmet(PROTOCOL, faultNamed(name)!) === undefined;

const listOf = (items: Json): Json => ({ type: 'array', minItems: 1, items });

const timeOrRange = (): Json => ({
  unit: 'duration-or-range',
  anyOf: [inputSchema(duration()), inputSchema(range())],
});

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
  for (const [key, item] of Object.entries(value))
    if (item !== undefined && !(key === 'list' && item === true))
      kept[key] = withReferences(item, definitions);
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
