/** Proves with scripted members that a temporarily refused request does not delay other calls. */
import { expect, test } from 'vitest';
import { Script } from './script.ts';

const VALUE = 'x'.repeat(100_000);

/** Sends `count` writes. The leader queues the first `taken`, and refuses the rest. */
function overloading(count, taken) {
  const s = new Script();
  const connection = s.withSession(64);
  const calls = Array.from({ length: count }, () => s.command(VALUE));
  const sent = s.news();
  for (const refused of sent.slice(taken)) s.refuse(refused, 'UNCOMMITTED_LIMIT');
  return { s, calls, sent, connection };
}

test('refused values are uploaded again only as earlier ones succeed, and small writes go on', () => {
  const { s, calls, sent } = overloading(20, 1);
  s.command('small');
  s.ok(s.next(), null);
  s.wait(2000);
  expect(s.news()).toEqual([]);

  const rounds = [];
  for (let open = [sent[0]]; open.length > 0; open = s.news()) {
    rounds.push(open.length);
    for (const request of open) s.ok(request, null);
  }
  expect(rounds).toEqual([1, 2, 4, 8, 5]);
  expect(calls.every(({ outcome }) => outcome.ok)).toBe(true);
});

const keyOf = ({ request }) => request.command.slice(0, request.command.indexOf(' '));
const valueFor = (key, bytes = 100_000) => `${key} `.padEnd(bytes, 'x');

/** The leader queues the value `open`, and refuses those with these keys. */
function refusing(...keys) {
  const s = new Script();
  s.withSession(64);
  for (const key of ['open', ...keys]) s.command(valueFor(key));
  const [open, ...refused] = s.news();
  for (const one of refused) s.refuse(one, 'UNCOMMITTED_LIMIT');
  return { s, open };
}

test('a new value waits behind refused ones of its size, and one of another size does not', () => {
  const { s, open } = refusing('a', 'b');
  s.command(valueFor('new'));
  s.command(valueFor('medium', 2000));
  expect(s.news().map(keyOf)).toEqual(['medium']);
  s.ok(open, null);
  const retries = s.news();
  expect(retries.map(keyOf)).toEqual(['a', 'b']);
  s.ok(retries[0], null);
  expect(s.news().map(keyOf)).toEqual(['new']);
});

test('a value that is refused again keeps its place', () => {
  const { s, open } = refusing('a', 'b', 'c', 'd');
  s.ok(open, null);
  const [a, b] = s.news();
  s.refuse(b, 'UNCOMMITTED_LIMIT');
  s.ok(a, null);
  expect(s.news().map(keyOf)).toEqual(['b', 'c']);
});

test('refused values go on if the write that they wait for fails', () => {
  const { s, sent } = overloading(3, 1);
  s.refuse(sent[0], 'STATE_LIMIT');
  expect(s.next().request.sequence).toBe(sent[1].request.sequence);
});

test('refused values do not wait for a large query', () => {
  const { s, sent } = overloading(2, 1);
  s.ask({ type: 'query', mode: 'linearizable', query: VALUE });
  expect(s.next().request.type).toBe('Query');
  s.refuse(sent[0], 'STATE_LIMIT');
  expect(s.next().request.sequence).toBe(sent[1].request.sequence);
});

test("a renewal does not wait while the client waits for room in the leader's queue", () => {
  const { s } = overloading(1, 0);
  s.wait(20);
  expect(s.next().request).toMatchObject({ type: 'Batch', commands: [] });
  s.ask({ type: 'command', command: 'renew', apart: null, isUrgent: true });
  expect(s.next().request.command).toBe('renew');
});

test("a watch beyond the member's limit holds up no write", () => {
  const s = new Script();
  s.withSession();
  s.ask({ type: 'watch', query: 'all', onEvent: () => {} });
  s.refuse(s.next(), 'OVERLOADED');
  s.command('small');
  expect(s.next().request.command).toBe('small');
});

test('a repeated write does not wait behind reads that have no credit', () => {
  const s = new Script();
  s.withSession(64);
  s.command('repeated');
  const write = s.next();
  for (let n = 0; n < 90; n += 1) s.ask({ type: 'query', mode: 'linearizable', query: n });
  const [read] = s.news();
  s.refuse(write, 'TRANSFERRING');
  s.ok(read, null);
  s.wait(20);
  expect(s.news().map(({ request }) => request.type)).toEqual(['Query', 'Command']);
});
