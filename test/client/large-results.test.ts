/** Proves with a scripted member that a client soon confirms a large result, and only that. */
import { expect, test } from 'vitest';
import { Script } from './script.ts';

function answeredWith(result) {
  const script = new Script({});
  script.withSession();
  script.command('read');
  const sent = script.next();
  script.ok(sent, result);
  return { script, sequence: sent.request.sequence };
}

test('an idle client confirms a large result with one keep-alive', () => {
  const { script, sequence } = answeredWith('x'.repeat(100_000));
  script.wait(100);
  const keepAlive = script.next();
  expect(keepAlive.request).toMatchObject({ commands: [], firstIncomplete: sequence + 1 });
  script.ok(keepAlive, []);
  script.wait(400);
  expect(script.news()).toEqual([]);
});

test('a large result needs none if a command follows', () => {
  const { script } = answeredWith('x'.repeat(100_000));
  script.command('next');
  script.ok(script.next(), null);
  script.wait(400);
  expect(script.news()).toEqual([]);
});

test('an idle client sends no keep-alive for a small result', () => {
  const { script } = answeredWith('x'.repeat(100));
  script.wait(400);
  expect(script.news()).toEqual([]);
});
