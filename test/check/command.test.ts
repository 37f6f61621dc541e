/**
 * Proves: `seedraft check` never passes a history because of an assumption about the order of
 * events, the clients, the values, the keys or the initial state. Each case was once a wrong
 * verdict or the refusal of an ordinary file.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { checkLinearizability, defineModel, register } from 'seedraft/check';
import { afterAll, describe, expect, test, vi } from 'vitest';
import { checkHistory } from '../../packages/testbed/src/histories/check.ts';
import { findHistory } from '../../packages/testbed/src/histories/find.ts';
import { chooseModel } from '../../packages/testbed/src/histories/models.ts';
import { readHistory } from '../../packages/testbed/src/histories/read.ts';

const place = mkdtempSync(path.join(tmpdir(), 'seedraft-check-'));
afterAll(() => rmSync(place, { recursive: true }));

let files = 0;
function fileOf(text) {
  files += 1;
  const file = path.join(place, `history-${files}`);
  writeFileSync(file, text);
  return file;
}

async function check(text, model, assumed = {}) {
  const parsed = readHistory(fileOf(text));
  const { verdict, ...result } = checkHistory(parsed, await chooseModel(model), assumed);
  const notes = [...result.notes, ...(result.findHints?.() ?? [])];
  const explanation = verdict.verdict === 'unknown' ? [verdict.reason, ...notes] : notes;
  return { verdict: verdict.verdict, explanation: explanation.join('\n'), leftOut: parsed.leftOut };
}

/** `process f input output [begun ended]`, one after the other, as JSON lines. */
function operations(...all) {
  return all
    .flatMap(([process, f, input, output, times]) => [
      { process, type: 'invoke', f, value: input, ...(times && { time: times[0] }) },
      { process, type: 'ok', f, value: output, ...(times && { time: times[1] }) },
    ])
    .map((event) => JSON.stringify(event))
    .join('\n');
}

const edn = (...events) =>
  events
    .map(
      ([process, type, f, value]) =>
        `{:process ${process} :type :${type} :f :${f} :value ${value}}`,
    )
    .join('\n');

describe('order', () => {
  const [a, read, b] = [
    [0, 'write', 'a', 'a', [100, 200]],
    [0, 'read', null, 'a', [500, 600]],
    [1, 'write', 'b', 'b', [300, 400]],
  ];

  test('concatenated logs are undecided if line order and time order give different verdicts', async () => {
    const joined = operations(a, read, b);
    const { verdict, explanation } = await check(joined, 'register');
    expect([verdict, explanation]).toEqual(['unknown', expect.stringMatching(/line 4 .* line 5/)]);
    expect(await check(joined, 'register', { order: 'time' })).toMatchObject({
      verdict: 'illegal',
    });
    expect(await check(joined, 'register', { order: 'lines' })).toMatchObject({ verdict: 'ok' });
    expect(await check(operations(b, a, read), 'register')).toMatchObject({ verdict: 'unknown' });
  });

  test('a contradiction that does not affect the verdict is only reported', async () => {
    const { verdict, explanation } = await check(
      operations(a, b, [2, 'read', null, 'b', [350, 390]]),
      'register',
    );
    expect([verdict, explanation]).toEqual(['ok', expect.stringContaining('same in both orders')]);
  });

  test('the newest line may come first', async () => {
    const lines = operations(a, b).split('\n').reverse().join('\n');
    expect(await check(lines, 'register')).toMatchObject({
      verdict: 'ok',
      explanation: expect.stringContaining('order of the times was used'),
    });
  });

  test.each([
    ['nanoseconds', '1700000000123456789', '1700000000123456788'],
    ['dates', '"2026-01-01T00:00:00.123456789Z"', '"2026-01-01T01:00:00.123456788+01:00"'],
    ['seconds with nine decimals', '1700000000.123456789', '"1700000000.123446789"'],
    ['times of day', '"14:03:07.123456789"', '"14:03:07.123456788"'],
    ['times of day around midnight', '"00:00:01"', '"23:59:59"'],
  ])('%s are compared exactly', async (_, later, earlier) => {
    const text = operations([0, 'write', 1, 1, ['A', 'A']], [1, 'read', null, null, ['B', 'B']]);
    const timed = text.replaceAll('"A"', later).replaceAll('"B"', earlier);
    expect(await check(timed, 'register', { order: 'lines' })).toMatchObject({
      verdict: 'illegal',
    });
    expect(await check(timed, 'register')).toMatchObject({ verdict: 'unknown' });
  });

  test.each([
    '2026-03-04T10:00:02+0000',
    '2026-03-04T11:30:02+0130',
    '2026-03-04 08:00:02-02',
    '2026-03-04t10:00:02z',
    '2026-03-04 10:00:02 UTC',
    '2026-03-04 11:00:02.000000001 +0100 CET m=+0.001',
    '2026-03-04T11:00:02+01:00[Europe/Paris]',
    '2026/03/04 10:00:02',
    '20260304T100002Z',
    '04/Mar/2026:10:00:02 +0000',
    'Wed, 04 Mar 2026 10:00:02 GMT',
    'Wed Mar 04 2026 11:00:02 GMT+0100 (Central European Standard Time)',
  ])('the timestamp %s is parsed correctly', async (time) => {
    const [before, after] = ['2026-03-04T10:00:01.9Z', '2026-03-04T10:00:02.1Z'];
    const text = operations(
      [0, 'write', 1, 1, [before, before]],
      [0, 'read', null, 1, [time, time]],
      [0, 'write', 2, 2, [after, after]],
    );
    expect(await check(text, 'register')).toMatchObject({ verdict: 'ok', explanation: '' });
  });

  test('events may lack timestamps only if the other timestamps follow line order', async () => {
    const withTimes = (first, second) =>
      operations([0, 'write', 1, 1, [first, undefined]], [0, 'read', null, 1, [second, null]]);
    expect(await check(withTimes(1, 2), 'register')).toMatchObject({ verdict: 'ok' });
    await expect(check(withTimes(2, 1), 'register')).rejects.toThrow('line 2 has no time');
    await expect(check(withTimes(1, 2), 'register', { order: 'time' })).rejects.toThrow('no time');
  });

  test.each([
    ['has a time that cannot be read', '14h03'],
    ['has a time that cannot be read', '03/04/2026 10:00:02'],
    ['has a time that cannot be read', '2026-02-30T10:00:02Z'],
    ['has a time that cannot be read', '2026-13-03T10:00:02Z'],
    ['has a time that cannot be read', '2026-03-04 10:00:02 CST'],
    ['has another form of time', '10:00:02'],
  ])('a history is refused without --order lines if an event %s: %s', async (cause, time) => {
    const text = operations([0, 'write', 1, 1, ['2026-03-04T10:00:01Z', time]]);
    for (const assumed of [{}, { order: 'time' }])
      await expect(check(text, 'register', assumed)).rejects.toThrow(`line 2 ${cause}`);
    expect(await check(text, 'register', { order: 'lines' })).toMatchObject({ verdict: 'ok' });
  });
});

describe('clients', () => {
  test.each([
    ['texts', operations([0, 'write', 'a', 'a'], ['worker-2', 'read', null, 'z'])],
    ['numbers as text', operations(['0', 'write', 'a', 'a'], ['1', 'read', null, 'z'])],
    ['keywords', edn([':one', 'invoke', 'read', 'nil'], [':one', 'ok', 'read', '5'])],
    [
      'numbers beyond 2^53',
      operations([0, 'read', null, 'z']).replaceAll(':0', ':140234234234234234234'),
    ],
  ])('may be %s', async (_, text) => {
    expect(await check(text, 'register')).toMatchObject({ verdict: 'illegal', leftOut: {} });
  });

  test('a process with only info events is skipped and counted', async () => {
    const text = edn(
      [':nemesis', 'info', 'start', 'nil'],
      [':killer', 'info', 'kill', '"n1"'],
      ['0', 'invoke', 'write', '1'],
      ['0', 'fail', 'write', '1'],
      ['0', 'invoke', 'read', 'nil'],
      ['0', 'ok', 'read', 'nil'],
    );
    expect(await check(text, 'register')).toMatchObject({
      verdict: 'ok',
      leftOut: { 'operations that failed': 1, 'events of nemesis': 1, 'events of killer': 1 },
    });
  });
});

describe('values', () => {
  const written = (format, wrote, read) =>
    format === 'edn'
      ? edn(
          ['0', 'invoke', 'write', wrote],
          ['0', 'ok', 'write', wrote],
          ['1', 'invoke', 'read', 'nil'],
          ['1', 'ok', 'read', read],
        )
      : operations([0, 'write', 'W', 'W'], [1, 'read', null, 'R'])
          .replaceAll('"W"', wrote)
          .replaceAll('"R"', read);

  test.each([
    ['json', '1e400', '2e400'],
    ['json', '0.1', '0.10000000000000000001'],
    ['json', '5577006791947779410', '5577006791947779411'],
    ['json', '5577006791947779410', '"5577006791947779410"'],
    ['edn', ':a', '"a"'],
    ['edn', ':a', '\\a'],
    ['edn', '1/3', '"1/3"'],
    ['edn', '{:a 1}', '{"a" 1}'],
    ['edn', '{1 2}', '{"1" 2}'],
    ['edn', '#{1 2}', '[1 2]'],
    ['edn', '#inst "2026-01-01"', '"2026-01-01"'],
  ])('%s: %s is not %s', async (format, wrote, read) => {
    expect(await check(written(format, wrote, read), 'register')).toMatchObject({
      verdict: 'illegal',
    });
    expect(await check(written(format, wrote, wrote), 'register')).toMatchObject({ verdict: 'ok' });
  });

  test.each([
    ['json', '1e2', '100'],
    ['json', '1e30', '1000000000000000000000000000000'],
    ['json', '0.1', '0.10000000000000001'],
    ['edn', '#{1 #{2 3}}', '#{#{3 2} 1}'],
    ['edn', '{#{1 2} 3}', '{#{2 1} 3}'],
    ['edn', '(1 2)', '[1 2]'],
  ])('%s: %s is %s', async (format, wrote, read) => {
    expect(await check(written(format, wrote, read), 'register')).toMatchObject({ verdict: 'ok' });
  });

  test('fields that are not checked may hold anything', async () => {
    const text = `{:process 0 :type :invoke :f :read :value nil :index 99999999999999999999 :latency 1/3 :error {:a 1 :a 2}}
{:process 0 :type :ok :f :read :value nil}`;
    expect(await check(text, 'register')).toMatchObject({ verdict: 'ok' });
    const json = operations([0, 'read', null, null]).replaceAll('"f"', '"latency":NaN,"f"');
    expect(await check(json, 'register')).toMatchObject({ verdict: 'ok' });
  });

  test('UTF-16 with a byte-order mark reads like UTF-8', () => {
    const text = operations([0, 'write', 'päte', 'päte']);
    const utf16 = () => Buffer.from(`\ufeff${text}`, 'utf16le');
    for (const bytes of [utf16(), utf16().swap16()])
      expect(readHistory(fileOf(bytes))).toEqual(readHistory(fileOf(text)));
  });

  test('invalid UTF-8 is refused', () => {
    const file = fileOf(Buffer.from(operations([0, 'write', 'päte', 'päte']), 'latin1'));
    expect(() => readHistory(file)).toThrow('is not UTF-8 text. Save it as UTF-8.');
  });
});

describe('keys', () => {
  const pairs = edn(
    ['0', 'invoke', 'write', '[10 1]'],
    ['0', 'ok', 'write', '[10 1]'],
    ['1', 'invoke', 'write', '["k" 5]'],
    ['1', 'ok', 'write', '["k" 5]'],
    ['0', 'invoke', 'cas', '[10 [1 2]]'],
    ['0', 'ok', 'cas', '[10 [1 2]]'],
  );
  const read = edn(['1', 'invoke', 'read', '[10 nil]'], ['1', 'ok', 'read', '[10 2]']);

  test('in [key value] are seen by the reads', async () => {
    expect(await check(`${pairs}\n${read}`, 'cas-register')).toMatchObject({
      verdict: 'ok',
      explanation: expect.stringContaining('checked by key (2)'),
    });
  });

  test('without reads: the message says what --keyed would give', async () => {
    expect(await check(pairs, 'cas-register')).toMatchObject({
      verdict: 'illegal',
      explanation: expect.stringContaining('give --keyed'),
    });
    expect(await check(pairs, 'cas-register', { keyed: true })).toMatchObject({ verdict: 'ok' });
    await expect(
      check(operations([0, 'write', 1, 1]), 'register', { keyed: true }),
    ).rejects.toThrow(/--keyed/);
  });

  test.each(['register', 'kv'])('beside the value: %s', async (model) => {
    const [get, put] = model === 'kv' ? ['get', 'put'] : ['read', 'write'];
    const event = (key, process, type, f, value) =>
      JSON.stringify({ process, type, f, key, value });
    const text = [
      event('a', 0, 'invoke', put, 1),
      event('a', 0, 'ok', put, 1),
      event('b', 0, 'invoke', put, 2),
      event('b', 0, 'ok', put, 2),
      event('a', 0, 'invoke', get, null),
    ].join('\n');
    expect(await check(`${text}\n${event('a', 0, 'ok', get, 1)}`, model)).toMatchObject({
      verdict: 'ok',
    });
    expect(await check(`${text}\n${event('a', 0, 'ok', get, 2)}`, model)).toMatchObject({
      verdict: 'illegal',
    });
  });
});

describe('the initial state', () => {
  test.each([
    ['cas-register', operations([0, 'cas', [0, 5], true]), '--initial 0.'],
    ['register', operations([0, 'read', null, 0]), '--initial 0.'],
    [
      'kv',
      operations([0, 'get', { key: 'a' }, 1], [0, 'get', { key: 'b' }, 2]),
      `--initial '{"a":1,"b":2}'.`,
    ],
    ['queue', operations([0, 'dequeue', null, 7], [0, 'dequeue', null, 8]), "--initial '[7,8]'."],
    ['mutex', operations([0, 'release', null, null]), '--initial true.'],
    [
      'multi-register',
      operations([0, 'txn', [['r', 'x', null]], [['r', 'x', 3]]]),
      `--initial '{"x":3}'.`,
    ],
  ])('%s: an illegal history that another initial state explains', async (model, text, flag) => {
    const { verdict, explanation } = await check(text, model);
    expect([verdict, explanation]).toEqual(['illegal', expect.stringContaining(flag)]);
    const initial = JSON.parse(flag.slice(10, -1).replaceAll("'", ''));
    expect(await check(text, model, { initial })).toMatchObject({ verdict: 'ok' });
  });

  test('a read of null may have learned nothing', async () => {
    const text = operations([0, 'write', 1, 1], [0, 'read', null, null]);
    const { verdict, explanation } = await check(text, 'register');
    expect([verdict, explanation]).toEqual([
      'illegal',
      expect.stringContaining('record such reads as info'),
    ]);
  });

  test('keys in the values and another initial state explain it together', async () => {
    const text = operations(
      [0, 'write', ['a', 1], null],
      [0, 'cas', ['b', [0, 5]], true],
      [0, 'cas', ['a', [1, 2]], true],
    );
    const { verdict, explanation } = await check(text, 'cas-register');
    const expectedMessage =
      'It is linearizable if each value is [key value] and the cas register began as 0. If so, give --keyed --initial 0.';
    expect([verdict, explanation]).toEqual(['illegal', expect.stringContaining(expectedMessage)]);
    const assumed = { keyed: true, initial: 0 };
    expect(await check(text, 'cas-register', assumed)).toMatchObject({ verdict: 'ok' });
  });

  test('a violation that no initial state explains', async () => {
    const { verdict, explanation } = await check(
      operations([0, 'write', 1, 1], [0, 'read', null, 2]),
      'register',
    );
    expect([verdict, explanation]).toEqual([
      'illegal',
      expect.stringContaining('No other initial state'),
    ]);
  });
});

describe('a long history', () => {
  const writesAndReads = (count) =>
    Array.from({ length: count }, (_, n) => [
      [0, 'write', n + 1, n + 1],
      [1, 'read', null, n + 1],
    ]).flat();
  const addsAndReads = (count, initial) =>
    Array.from({ length: count }, (_, n) => [
      [0, 'add', 1, 1],
      [1, 'read', null, initial + n + 1],
    ]).flat();

  /** The hints, and how often they ask the model about an operation. */
  async function hintsOf(name, all) {
    const choice = await chooseModel(name);
    let calls = 0;
    const make = (initial) => {
      const model = choice.make(initial);
      const refuses = (operation) => {
        calls += 1;
        return model.refuses(operation);
      };
      return { ...model, refuses };
    };
    const parsed = readHistory(fileOf(operations(...all)));
    const { verdict, findHints } = checkHistory(parsed, { ...choice, make }, {});
    expect(verdict.verdict).toBe('illegal');
    calls = 0;
    return { hints: findHints().join(), searches: calls / all.length };
  }

  test('is not searched again for a wrong read after writes', async () => {
    const all = [[1, 'read', null, null], ...writesAndReads(1000), [1, 'read', null, 1]];
    const { hints, searches } = await hintsOf('register', all);
    expect(hints).toContain('No other initial state');
    expect(searches).toBeLessThan(0.5);
  });

  test('is not searched for each initial state that its beginning refutes', async () => {
    const all = [...addsAndReads(2000, 0), [1, 'read', null, 1]];
    const { hints, searches } = await hintsOf('counter', all);
    expect(hints).toContain('No other initial state');
    expect(searches).toBeLessThan(3);
  });

  test('still gets the hint that explains it', async () => {
    const early = await hintsOf('register', [[1, 'read', null, 0], ...writesAndReads(1000)]);
    expect(early.hints).toContain('--initial 0.');
    const late = await hintsOf('register', [...writesAndReads(1000), [1, 'read', null, null]]);
    expect(late.hints).toContain('record such reads as info');
  });

  test('without a budget for its window is not copied for each operation', () => {
    let reads = 0;
    const all = Array.from({ length: 2000 }, (_, n) => ({
      process: 0,
      f: n < 1999 ? 'write' : 'read',
      input: n,
      output: n < 1999 ? n : -1,
      invoked: 2 * n,
      returned: 2 * n + 1,
    }));
    const { filter } = Array.prototype;
    const spy = vi.spyOn(Array.prototype, 'filter').mockImplementation(function (...given) {
      reads += this.length;
      return filter.apply(this, given);
    });
    const { verdict } = checkLinearizability(all, register(), { windowSteps: 0 });
    spy.mockRestore();
    expect(verdict).toBe('illegal');
    expect(reads).toBeLessThan(20 * all.length);
  });
});

describe('models', () => {
  test('a model that throws in a guessed initial state keeps its verdict', () => {
    const rules = {
      push: { apply: (state, item) => ({ state: [...state, item], output: item }) },
      top: { apply: (state) => ({ state, output: state.at(-1) }) },
    };
    const make = (initial = []) => defineModel({ name: 'stack', initial, operations: rules });
    const parsed = readHistory(fileOf(operations([0, 'push', 1, 1], [0, 'top', null, 2])));
    const { verdict, findHints } = checkHistory(
      parsed,
      { make, takes: () => true, keys: 'own' },
      {},
    );
    expect([verdict.verdict, findHints().join()]).toEqual([
      'illegal',
      expect.stringContaining('No other initial state'),
    ]);
  });

  test('a custom model is loaded from a file', async () => {
    const file = path.join(place, 'lock.ts');
    writeFileSync(
      file,
      `import { defineModel } from 'seedraft/check';
export default defineModel<boolean>({
  name: 'lock',
  initial: false,
  operations: { take: { apply: (held) => (held ? null : { state: true, output: null }) } },
});`,
    );
    const text = operations([0, 'take', null, null], [1, 'take', null, null]);
    expect(await check(text, file)).toMatchObject({ verdict: 'illegal' });
    writeFileSync(file, 'export default { name: 1 };');
    await expect(check(text, file)).rejects.toThrow(/not a model.*defineModel/);
  });

  test('operations of another model: names the models that fit', async () => {
    const { verdict, explanation } = await check(operations([0, 'enqueue', 1, 1]), 'kv');
    expect([verdict, explanation]).toEqual([
      'unknown',
      expect.stringContaining('operations: queue.'),
    ]);
    await expect(chooseModel('serializable')).rejects.toThrow(/Elle/);
  });
});

describe('a field under another name', () => {
  const history = (...events) =>
    events
      .map(([process, type, f, fields]) => JSON.stringify({ process, type, f, ...fields }))
      .join('\n');
  const readOfNothing = (fields) => history([0, 'invoke', 'read'], [0, 'ok', 'read', fields]);
  const writeThenRead = (ofWrite, ofRead) =>
    history(
      [0, 'invoke', 'write', { value: 1 }],
      [0, 'ok', 'write', ofWrite],
      [0, 'invoke', 'read'],
      [0, 'ok', 'read', ofRead],
    );
  const readThenWrite = (name, ...times) =>
    history(
      [0, 'invoke', 'read', { time: null, [name]: times[0] }],
      [0, 'ok', 'read', { value: null, [name]: times[1] }],
      [1, 'invoke', 'write', { value: 1, [name]: times[2] }],
      [1, 'ok', 'write', { [name]: times[3] }],
    );

  test.each(['output', 'result', 'val', 'Value'])(
    'a wrong output in %s is no pass',
    async (name) => {
      for (const fields of [{ [name]: 7 }, { value: null, [name]: 7 }])
        expect(await check(readOfNothing(fields), 'register', { order: 'lines' })).toMatchObject({
          verdict: 'unknown',
          explanation: expect.stringMatching(
            `field ${name} is ignored.*record it in the field value; otherwise remove it`,
          ),
        });
    },
  );

  test.each(['timestamp', 'Time', 'ts'])('a read that is stale by %s is no pass', async (name) => {
    const text = readThenWrite(name, 30, 40, 10, 20);
    expect(await check(text, 'register')).toMatchObject({
      verdict: 'unknown',
      explanation: expect.stringMatching(`field ${name} is ignored.*give --order lines`),
    });
    expect(await check(text, 'register', { order: 'lines' })).toMatchObject({ verdict: 'ok' });
  });

  test('leaves the parsed history cloneable', () => {
    const parsed = readHistory(fileOf(readOfNothing({ result: 7 })));
    expect(parsed.aliases).toHaveLength(1);
    expect(structuredClone(parsed)).toEqual(parsed);
  });

  test('is named if it would explain a violation', async () => {
    expect(await check(writeThenRead({}, { result: 1 }), 'register')).toMatchObject({
      verdict: 'illegal',
      explanation: expect.stringContaining('read as the value, the history is linearizable'),
    });
  });

  test.each([
    ['beside a value', writeThenRead({}, { value: 1, result: 'found' })],
    ['as an output that the model ignores', writeThenRead({ result: 'OK' }, { value: 1 })],
    ['as times that give the same verdict', readThenWrite('ts', 15, 40, 10, 20)],
    ['as times of only some events', readThenWrite('ts', undefined, 40, undefined, 20)],
  ])('does no harm %s', async (_, text) => {
    expect(await check(text, 'register')).toMatchObject({ verdict: 'ok' });
  });
});

describe('files', () => {
  test.each([
    ['', /holds no operations/],
    [
      edn(['0', 'invoke', 'write', '1'], ['0', 'fail', 'write', '1']),
      /1 operation, and it failed: .*nothing to check/,
    ],
    [edn([':nemesis', 'info', 'start', 'nil']), /nothing but events of nemesis \(1\)/],
    [edn(['0', 'invoke', 'write', '1']), /no event of the type ok: .*nothing to check/],
    [edn(['0', 'invoke', 'write', '1'], ['0', 'info', 'write', '1']), /no event of the type ok/],
    ['0\t:invoke\t:read\tnil\n', /:1:\d+: /],
    [
      '2026-01-01 00:00:00,000{GMT}\tINFO\t[jepsen worker 0] jepsen.util: 0\t:invoke\t:read\tnil',
      /:1:\d+: /,
    ],
    ['{:valid? true, :count 3}', /:1:\d+: /],
    ['process,type,f,value\n0,invoke,read,\n', /:1:\d+: /],
  ])('%j', (text, expectedMessage) => {
    expect(() => readHistory(fileOf(text))).toThrow(expectedMessage);
  });

  test('the newest run in a Jepsen store is used', () => {
    const store = path.join(place, 'store');
    for (const run of [
      'etcd/20260101T000000.000Z',
      'etcd/20260201T000000.000Z',
      'raft/20251231T000000.000Z',
    ]) {
      mkdirSync(path.join(store, run), { recursive: true });
      writeFileSync(path.join(store, run, 'history.edn'), '[]');
    }
    const newest = path.join(store, 'etcd/20260201T000000.000Z/history.edn');
    expect([findHistory(store), findHistory(path.join(store, 'etcd'))]).toEqual([newest, newest]);
    expect(findHistory(path.dirname(newest))).toBe(newest);
    expect(() => findHistory(mkdtempSync(path.join(place, 'empty')))).toThrow(/history\.edn/);
  });
});
