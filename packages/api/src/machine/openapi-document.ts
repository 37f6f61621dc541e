/** The OpenAPI 3.1 document of a definition. Results have no schemas, so it leaves them open. */
import {
  MAX_IDEMPOTENCY_KEY_LENGTH,
  parseInput,
  publicNames,
  type Schema,
  type Spec,
  toJson,
} from '../../../machine/src/index.ts';

type Json = Record<string, unknown>;

/** Standard JSON Schema (standardschema.dev). */
interface Convertible {
  readonly jsonSchema?: { input(options: { target: string; libraryOptions: Json }): Json };
}

const ref = (kind: string, name: string): Json => ({ $ref: `#/components/${kind}/${name}` });
const asJson = (schema: Json): Json => ({ 'application/json': { schema } });
const objectOf = (properties: Json, required = Object.keys(properties)): Json => ({
  type: 'object',
  properties,
  required,
});

/** zod's types that have a JSON form of ours. */
const FORMS: Readonly<Record<string, Json>> = {
  date: objectOf({ $date: { type: 'string', format: 'date-time' } }),
  bigint: objectOf({ $bigint: { type: 'string', pattern: '^-?\\d+$' } }),
  map: objectOf({ $map: { type: 'array', items: { type: 'array', minItems: 2, maxItems: 2 } } }),
  set: objectOf({ $set: { type: 'array' } }),
};

const ERROR = objectOf({
  error: objectOf(
    {
      code: { type: 'string' },
      message: { type: 'string' },
      outcome: { enum: ['not applied', 'unknown', 'applied'] },
      details: {},
      issues: {
        type: 'array',
        items: objectOf({
          path: { type: 'array', items: { type: ['string', 'number'] } },
          message: { type: 'string' },
        }),
      },
      table: { type: 'string' },
      index: { type: 'string' },
    },
    ['code', 'message', 'outcome'],
  ),
});

const RESPONSES = {
  Result: {
    description: 'The result. It is absent if the handler returned nothing.',
    content: asJson(objectOf({ result: {} }, [])),
  },
  Events: {
    description:
      'Server-sent events: the result as {"result": ...}, and then each new result. An event named error ends the stream.',
    content: { 'text/event-stream': { schema: { type: 'string' } } },
  },
  Rejected: {
    description: 'The state machine rejected the call, and nothing was changed.',
    content: asJson(ERROR),
  },
  Error: {
    description: 'Another error. If its outcome is unknown, a command may have taken effect.',
    content: asJson(ERROR),
  },
};

const PARAMETERS = {
  IdempotencyKey: {
    name: 'Idempotency-Key',
    in: 'header',
    description:
      'For 24 hours, a repeated request gets the first answer. Another body under the same key is refused with 422. Without a token, use a random key, such as a UUID.',
    schema: { type: 'string', minLength: 1, maxLength: MAX_IDEMPOTENCY_KEY_LENGTH },
  },
  Mode: {
    name: 'mode',
    in: 'query',
    schema: { type: 'string', enum: ['linearizable', 'lease', 'stale'], default: 'linearizable' },
  },
};

const ACCESS = {
  public: { security: [{}, { token: [] }] },
  server: { security: [{ token: [] }], description: "This operation needs an operator's token." },
};

export function openApiDocument(spec: Spec, hasTables: boolean): Json {
  const paths: Record<string, Json> = {};
  const schemas: Json = {};
  const ids = new Set<string>();
  /** Generators of clients turn these into names. */
  const idOf = (wanted: string): string => {
    let id = wanted.replace(/[^\w.-]/g, '_');
    while (ids.has(id)) id += '_';
    ids.add(id);
    return id;
  };

  for (const group of ['commands', 'queries'] as const) {
    for (const name of publicNames(spec[group])) {
      const { input, access } = spec[group].get(name)!;
      const id = idOf(name);
      const content = input && asJson(addSchema(schemas, idOf(`${id}Input`), input));
      const responses = (success: string): Json => ({
        200: ref('responses', success),
        409: ref('responses', 'Rejected'),
        default: ref('responses', 'Error'),
      });
      const parameters = group === 'queries' ? ['Mode'] : hasTables ? ['IdempotencyKey'] : [];
      const post = {
        operationId: id,
        tags: [group],
        ...(access && ACCESS[access]),
        parameters: parameters.map((one) => ref('parameters', one)),
        ...(content && { requestBody: { required: !parseInput(input, undefined).ok, content } }),
        responses: responses('Result'),
      };
      const segment = encodeURIComponent(name.replace(/\p{Cs}/gu, '?'));
      paths[`/${group}/${segment}`] = { post };
      if (group === 'commands' || !hasTables) continue;
      // Not GET: generated clients do not write a parameter as JSON.
      const live = { operationId: idOf(`${id}Live`), tags: ['live'], parameters: [] };
      paths[`/live/${segment}`] = { post: { ...post, ...live, responses: responses('Events') } };
    }
  }

  return {
    openapi: '3.1.0',
    info: { title: spec.name ?? 'machine', version: String(spec.version) },
    // The URL is relative to the document, so that it also works behind a proxy's path prefix.
    servers: [{ url: '.' }],
    security: spec.restrictsVisitors ? [{ token: [] }] : [{}, { token: [] }],
    paths,
    components: {
      schemas,
      responses: RESPONSES,
      parameters: PARAMETERS,
      securitySchemes: { token: { type: 'http', scheme: 'bearer' } },
    },
  };
}

/** Adds a schema and its `$defs` as components, since references are relative to the document. */
function addSchema(schemas: Json, id: string, schema: Schema): Json {
  const { $schema: _, $defs = {}, ...root } = jsonSchemaOf(schema);
  const names = Object.keys($defs as Json);
  const idOfDefinition = (name: string): string => `${id}.${names.indexOf(name)}`;
  const moved = (value: unknown): unknown =>
    JSON.parse(JSON.stringify(value), (key, target: unknown) => {
      if (key !== '$ref' || typeof target !== 'string' || !target.startsWith('#')) return target;
      const name = names.find((one) => target === `#/$defs/${one}`);
      return name === undefined
        ? `#/components/schemas/${id}${target.slice(1)}`
        : `#/components/schemas/${idOfDefinition(name)}`;
    });
  schemas[id] = moved(root);
  for (const name of names) schemas[idOfDefinition(name)] = moved(($defs as Json)[name]);
  return ref('schemas', id);
}

interface ZodNode {
  readonly zodSchema: {
    _zod: { def: { type: string; defaultValue?: unknown; catchValue?: () => unknown } };
  };
  readonly jsonSchema: Json;
}

/**
 * Describes types and defaults in our JSON encoding. By itself, zod would write a date as a string,
 * and a set as {}.
 */
function override({ zodSchema, jsonSchema }: ZodNode): void {
  const { def } = zodSchema._zod;
  Object.assign(jsonSchema, FORMS[def.type]);
  if (!('default' in jsonSchema)) return;
  try {
    if ('defaultValue' in def) jsonSchema.default = toJson(def.defaultValue);
    else if (def.catchValue) jsonSchema.default = toJson(def.catchValue());
  } catch {
    // A default of `Temporal` has no form in our encoding, and keeps the text that zod gave it.
  }
}

export function jsonSchemaOf(schema: Schema): Json {
  const libraryOptions =
    '_zod' in schema ? { unrepresentable: 'any', override } : { errorMode: 'ignore' };
  try {
    const converted = (schema['~standard'] as Convertible).jsonSchema?.input({
      target: 'draft-2020-12',
      libraryOptions,
    });
    // A default may be a bigint.
    if (converted !== undefined) return JSON.parse(JSON.stringify(converted)) as Json;
  } catch {
    // The description below says so.
  }
  return {
    description:
      'The shape of this input is not described, because its validation library gives no JSON Schema for it.',
  };
}
