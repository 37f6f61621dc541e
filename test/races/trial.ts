/** Builds the record of a trial, for the tests of the functions that judge and describe one. */
import { factsOf } from '../../packages/programs/src/run/races/state.ts';

export const added = (table, after, ids = {}) => ({ table, before: null, after, ids });
export const updated = (table, before, after) => ({ table, before, after, ids: {} });
export const removed = (table, before) => ({ table, before, after: null, ids: {} });

export const trial = (outcomes, changes, statements = []) => ({
  order: [0, 0],
  replies: outcomes.split(' ').map((outcome) => ({ outcome, status: null, reason: '' })),
  changes,
  facts: factsOf(changes, () => false),
  statements,
  crash: null,
});

/**
 * Each statement is a text, or an object with a text and other fields. They were answered in this
 * order. A text that begins with `2: ` belongs to the second request.
 */
export const executed = (...statements) =>
  statements.map((given, event) => {
    const {
      text: written,
      result = 'OK',
      isError = false,
      ...more
    } = given.text ? given : { text: given };
    const text = written.replace(/^2: /, '');
    return {
      request: Number(text !== written),
      statement: { text, commits: text === 'COMMIT' },
      answer: { text: result, isError, event },
      lines: [],
      hasWaited: false,
      ...more,
    };
  });
