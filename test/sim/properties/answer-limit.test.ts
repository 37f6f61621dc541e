/** S22: the simulated clients notice an answer above the store's limit. */
import { expect, it } from 'vitest';
import { ANSWER_BYTES } from '../../../sim/src/workloads/any-command.ts';
import { kvSubject } from '../../../sim/src/workloads/kv.ts';

function answer(...sizes: number[]): void {
  const items = sizes.map((size) => ({ key: '', value: 'x'.repeat(size) }));
  const intent = {
    f: 'any',
    input: null,
    readOnly: true,
    mode: 'stale',
    isChecked: false,
  } as const;
  kvSubject.outputOf(intent, { status: 'items', items });
}

it('an answer may hold one item of any size, and several only within the limit', () => {
  answer(2 * ANSWER_BYTES);
  answer(ANSWER_BYTES / 4, ANSWER_BYTES / 4);
  expect(() => answer(ANSWER_BYTES / 2, ANSWER_BYTES / 2)).toThrow(
    `above the limit of ${ANSWER_BYTES}`,
  );
});
