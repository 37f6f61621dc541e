/**
 * Proves that a third-party validator accepts the OpenAPI document, and that the document's schemas
 * accept and reject the same inputs as a member does.
 */
import { Validator } from '@seriousme/openapi-schema-validator';
import Ajv from 'ajv/dist/2020.js';
import { defineMachine, table } from 'seedraft';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { openApiDocument } from '../../packages/api/src/machine/openapi-document.ts';

const tree = z.object({
  name: z.string(),
  get children() {
    return z.array(tree);
  },
});
const run = () => {};
const { spec } = defineMachine({
  name: 'odd',
  state: () => ({ rows: table() }),
  commands: {
    none: run,
    tree: { input: tree, run },
    'a/b {c}': {
      input: z.object({ forest: z.array(tree), at: z.date(), big: z.bigint().optional() }),
      run,
    },
    a_b__c_: { input: { '~standard': { validate: (value) => ({ value }) } }, run },
    hidden: { internal: true, input: z.int(), run },
  },
  queries: { page: { input: z.int().min(1), run }, pageLive: run },
});
const document = JSON.parse(JSON.stringify(openApiDocument(spec, true)));

test('the document is valid, and leaves out internal commands', async () => {
  expect(await new Validator().validate(structuredClone(document))).toEqual({ valid: true });
  expect(await new Validator().validate({ ...document, info: {} })).toMatchObject({ valid: false });
  expect(Object.keys(document.paths)).not.toContain('/commands/hidden');
  const ids = Object.values(document.paths).flatMap((path) =>
    Object.values(path).map((one) => one.operationId),
  );
  expect(new Set(ids).size).toBe(8);
  const [query, live] = ['queries', 'live'].map((group) => document.paths[`/${group}/page`].post);
  expect(live.requestBody).toEqual(query.requestBody);
});

test('recursive schemas and JSON forms keep their meaning', () => {
  const ajv = new Ajv({ strict: false, validateFormats: false }).addSchema(document, 'document');
  const accepts = (path, input) =>
    ajv.validate(
      `document${document.paths[path].post.requestBody.content['application/json'].schema.$ref}`,
      input,
    );
  const leaf = { name: 'a', children: [] };
  const odd = '/commands/a%2Fb%20%7Bc%7D';
  const at = { $date: '2030-01-01T00:00:00.000Z' };
  expect(accepts('/commands/tree', { name: 'b', children: [leaf] })).toBe(true);
  expect(accepts('/commands/tree', { name: 'b', children: [{ name: 1, children: [] }] })).toBe(
    false,
  );
  expect(accepts(odd, { forest: [leaf], at, big: { $bigint: '5' } })).toBe(true);
  expect(accepts(odd, { forest: [{}], at })).toBe(false);
  expect(accepts(odd, { forest: [], at: '2030-01-01' })).toBe(false);
  expect(accepts('/queries/page', 0)).toBe(false);
});
