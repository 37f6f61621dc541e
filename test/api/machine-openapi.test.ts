/** Proves the parts of the OpenAPI document from which generators derive names and types. */
import { defineMachine } from 'seedraft';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { openApiDocument } from '../../packages/api/src/machine/openapi-document.ts';
import { anything } from '../machine/tables/alone.ts';

const run = () => {};
const documentFor = (parts, hasTables = true) =>
  openApiDocument(defineMachine({ state: () => ({}), ...parts }).spec, hasTables);
const schemasFor = (input) => documentFor({ commands: { put: { input, run } } }).components.schemas;
const convertedBy = (input) => ({
  '~standard': { ...anything['~standard'], jsonSchema: { input } },
});
const ref = (path) => ({ $ref: `#/components/${path}` });
const object = (properties, required) => ({ type: 'object', properties, required });

test.each([true, false])('each operation has a path (tables: %s)', (hasTables) => {
  const post = (operationId, tag, parameters, success = 'Result') => ({
    post: {
      operationId,
      tags: [tag],
      parameters: parameters.map((name) => ref(`parameters/${name}`)),
      responses: {
        200: ref(`responses/${success}`),
        409: ref('responses/Rejected'),
        default: ref('responses/Error'),
      },
    },
  });
  expect(documentFor({ commands: { 'a b': run }, queries: { a_b: run } }, hasTables).paths).toEqual(
    {
      '/commands/a%20b': post('a_b', 'commands', hasTables ? ['IdempotencyKey'] : []),
      '/queries/a_b': post('a_b_', 'queries', ['Mode']),
      ...(hasTables && { '/live/a_b': post('a_b_Live', 'live', [], 'Events') }),
    },
  );
});

test('the document names the machine, the optional token, the parameters and the answers', () => {
  const commands = { run };
  expect(documentFor({ commands }).info).toEqual({ title: 'machine', version: '1' });
  const json = (schema) => ({ content: { 'application/json': { schema } } });
  const text = { type: 'string' };
  const fields = {
    code: text,
    message: text,
    outcome: { enum: ['not applied', 'unknown', 'applied'] },
  };
  const error = json(object({ error: object(fields, Object.keys(fields)) }, ['error']));
  expect(documentFor({ commands, name: 'shop', version: 2 })).toMatchObject({
    info: { title: 'shop', version: '2' },
    servers: [{ url: '.' }],
    security: [{}, { token: [] }],
    components: {
      securitySchemes: { token: { type: 'http', scheme: 'bearer' } },
      parameters: {
        IdempotencyKey: {
          name: 'Idempotency-Key',
          in: 'header',
          schema: { minLength: 1, maxLength: 255 },
        },
        Mode: {
          name: 'mode',
          in: 'query',
          schema: { enum: ['linearizable', 'lease', 'stale'], default: 'linearizable' },
        },
      },
      responses: {
        Result: json(object({ result: {} }, [])),
        Events: { content: { 'text/event-stream': { schema: text } } },
        Rejected: error,
        Error: error,
      },
    },
  });
});

test.each([
  ['$date', z.date(), { type: 'string', format: 'date-time' }],
  ['$bigint', z.bigint(), { type: 'string', pattern: '^-?\\d+$' }],
  ['$set', z.set(z.int()), { type: 'array' }],
  [
    '$map',
    z.map(z.int(), z.int()),
    { type: 'array', items: { type: 'array', minItems: 2, maxItems: 2 } },
  ],
])('a type of zod is described by its JSON form %s', (tag, input, schema) => {
  expect(schemasFor(input)).toEqual({ putInput: object({ [tag]: schema }, [tag]) });
});

test.each([
  [z.object({}), true],
  [z.int().nullable(), true],
  [z.int().optional(), false],
  [z.int().default(1), false],
])('a body is required if the schema refuses undefined (%#)', (input, required) => {
  const { paths } = documentFor({ commands: { put: { input, run } } });
  expect(paths['/commands/put'].post.requestBody.required).toBe(required);
});

const EPOCH = { $date: '1970-01-01T00:00:00.000Z' };
test.each([
  [z.date().default(new Date(0)), EPOCH],
  [z.date().default(new Date(0)).describe('when').optional(), EPOCH],
  [z.date().prefault(new Date(0)), EPOCH],
  [z.date().catch(new Date(0)), EPOCH],
  [z.array(z.date()).default(() => [new Date(0)]), [EPOCH]],
  [z.set(z.int()).default(new Set([1])), { $set: [1] }],
])('a default has the JSON form that a member accepts (%#)', (field, json) => {
  expect(schemasFor(z.object({ field })).putInput.properties.field.default).toEqual(json);
});

test('only the local references of a schema are rewritten', () => {
  const unchanged = [{ $ref: 'other.json' }, { const: '#' }, { properties: { $ref: {} } }];
  const asked = [];
  const input = convertedBy((options) => {
    asked.push(options);
    return {
      anyOf: [{ $ref: '#/$defs/b' }, ...unchanged],
      $defs: { a: { $ref: '#' }, b: { $ref: '#/anyOf/1' } },
    };
  });
  expect(schemasFor(input)).toEqual({
    putInput: { anyOf: [ref('schemas/putInput.1'), ...unchanged] },
    'putInput.0': ref('schemas/putInput'),
    'putInput.1': ref('schemas/putInput/anyOf/1'),
  });
  expect(asked).toEqual([{ target: 'draft-2020-12', libraryOptions: { errorMode: 'ignore' } }]);
});

test.each([anything, convertedBy(() => ({ default: 1n }))])(
  'a schema that cannot be converted allows any input (%#)',
  (input) => {
    expect(schemasFor(input).putInput).toEqual({
      description: expect.stringContaining('no JSON Schema'),
    });
  },
);
