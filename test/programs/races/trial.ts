/** Builds the record of a trial, for the tests of the functions that judge and describe one. */
import { toFacts } from '../../../packages/programs/src/run/races/facts.ts';
import { EPOCH_MS } from '../../../packages/programs/src/shims/realm/date.ts';

export const added = (table, after, ids = {}) => ({ table, before: null, after, ids });
export const updated = (table, before, after) => ({ table, before, after, ids: {} });
export const removed = (table, before) => ({ table, before, after: null, ids: {} });

/** Each trial takes the first two seconds of the simulated clock. */
export const PERIOD = { from: EPOCH_MS, to: EPOCH_MS + 2000 };

/**
 * An answer is an outcome, which may have a detail: `ok:deleted`, `refused:busy`, `refused:500`.
 */
const reply = (gist) => ({
  outcome: gist.split(':')[0],
  gist,
  reason: '',
  isServerError: gist.endsWith(':500'),
  isDeletion: gist.endsWith(':deleted'),
});

export const trial = (answers, changes = [], statements = []) => ({
  schedule: { order: answers.split(' ').map(() => 0), isConcurrent: true },
  start: 1,
  period: PERIOD,
  replies: answers.split(' ').map(reply),
  changes,
  facts: toFacts(changes, PERIOD, () => false),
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
      sender: 'request',
      lines: [],
      hasWaited: false,
      ...more,
    };
  });
