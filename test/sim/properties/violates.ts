/**
 * Asserts which rule a test breaks, with which message, and that the violation's fields match that
 * message.
 */

import { expect } from 'vitest';
import { Violation } from '../../../sim/src/index.ts';

/** Runs `act`, and expects a violation of `id` (a rule or a sub-id) whose message has `words`. */
export function expectViolation(id: string, words: string, act: () => void): void {
  let thrown: unknown = null;
  try {
    act();
  } catch (error) {
    thrown = error;
  }
  if (!(thrown instanceof Violation)) throw new Error(`nothing violated ${id}: ${thrown}`);

  const { rule, check, message, summary, subject } = thrown;
  expect(`${rule}: ${message}`).toContain(words);
  expect(id.includes('.') ? check : rule).toBe(id);
  if (['S22', 'S23', 'S25'].includes(rule)) expect(check).not.toBeNull();

  // A member, term or index that was written into the message without `ref` is missing here.
  const numbers = (pattern: RegExp): number[] =>
    (summary.match(pattern) ?? []).map(Number).filter((number) => number > 0);
  const members = numbers(/(?<=\bn)\d+\b/g).map((number) => `n${number}`);
  const terms = numbers(/(?<=\bterm |\d@)\d+\b/g);
  const indexes = numbers(/(?<=\b(index|entry) )\d+\b|\b\d+(?=@\d)/g);
  expect(subject, message).toMatchObject({
    members: expect.arrayContaining(members),
    terms: expect.arrayContaining(terms),
    indexes: expect.arrayContaining(indexes),
  });
}
