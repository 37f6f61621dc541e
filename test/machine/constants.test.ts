/**
 * Proves that an entry of a replayed machine gets a constant of its schema as it was defined,
 * whatever older entries have done to it on this member.
 */
import { defineMachine } from 'seedraft';
import { expect, test } from 'vitest';
import * as z from 'zod';
import { decodeAnswer, encodeRequest } from '../../packages/machine/src/index.ts';

/** Each command adds to the list that `listIn` finds in its input, and returns the length. */
function start(input, listIn, given?: unknown) {
  const { validate, apply } = defineMachine({
    state: () => ({}),
    commands: { add: { input, run: (_, parsed) => listIn(parsed).push('admin') } },
  })().definedMachine;
  const command = encodeRequest('add', given);
  return {
    validate: (mayCopy: boolean) => validate(command, () => null, mayCopy),
    apply: (validation: unknown) => decodeAnswer(apply(command, { index: 1, time: 0 }, validation)),
  };
}

const returning = (create: (list: string[]) => unknown, list: string[] = []) =>
  z
    .unknown()
    .optional()
    .transform(() => create(list));

test.each([
  ['a default', z.object({ roles: z.array(z.string()) }).default({ roles: [] }), (v) => v.roles],
  ['a part of a fallback', z.object({}).catch({ in: [[]] }), (v) => v.in[0]],
  ['a value of a new Map', returning((list) => new Map([[1, list]])), (v) => v.get(1)],
  ['a member of a new Set', returning((list) => new Set([list])), (v) => [...v][0]],
  ['a name in a new list', returning((list) => Object.assign([], { list })), (v) => v.list],
  ['a constant that equals the input', returning((list) => list), (v) => v, []],
])('only old entries share %s', (_, schema, listIn, given?: unknown) => {
  const { validate, apply } = start(schema, listIn, given);
  const [old, copy] = [validate(false), validate(true)];
  expect(copy).toBe('copy');
  expect([copy, old, copy, old, copy].map(apply)).toEqual([1, 1, 1, 2, 1]);
});

test('an entry below feature level 3 does not change later copies either', () => {
  const { apply } = start(
    returning((list) => ({ list })),
    ({ list }) => list,
  );
  expect([undefined, undefined, 'copy'].map(apply)).toEqual([1, 2, 1]);
});
