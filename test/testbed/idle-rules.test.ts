/** Proves: a rule gets a note only if it can neither return nor throw. */
import assert from 'node:assert';
import { violation } from 'seedraft';
import { expect, test } from 'vitest';
import { ruleWarnings } from '../../packages/testbed/src/config/idle-rules.ts';

const named = async (config) => (await ruleWarnings(config)).map((text) => /"(.*)"/.exec(text)[1]);
const helper = (all) => assert.ok(all);

test('of programs', async () => {
  const always = {
    forgotten({ operations }) {
      operations.every((one) => {
        return one.output > 0;
      });
    },
    empty: () => {},
    returns({ operations }) {
      return operations.length > 0;
    },
    expression: ({ operations }) => operations.length > 0,
    asserts({ operations }) {
      assert.match(operations[0].output, /ok/);
    },
    delegates({ operations }) {
      helper(operations);
    },
    bound: helper.bind(null),
  };
  expect(await named({ programs: {}, always })).toEqual(['forgotten', 'empty']);
});

test('of a protocol', async () => {
  const rules = [
    { name: 'returns', watch: () => ({ check: ({ members }) => members.length > 0 }) },
    {
      name: 'throws',
      watch: () => ({
        end() {
          throw violation('throws', 'always');
        },
      }),
    },
    { name: 'delegates', watch: () => ({ check: helper }) },
  ];
  expect(await named({ protocol: { rules } })).toEqual(['returns']);
});
