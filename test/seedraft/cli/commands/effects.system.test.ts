/** Proves that `effects` lists, retries and drops exactly the effects that its flags select. */
import { defineMachine, table } from 'seedraft';
import { expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { Client } from '../../../../packages/client/src/client.ts';
import { encodeAnswer } from '../../../../packages/machine/src/protocol.ts';
import { until } from '../../../tools/until.ts';
import { spyOn, terminalWithMember } from './terminal.ts';

/** An effect with the input `bad` fails once. Any other run lasts until the test ends. */
async function withEffects(...emitted) {
  const failed = new Set();
  let release;
  const released = new Promise((resolve) => (release = resolve));
  const run = async (input, { key }) => {
    if (input !== 'bad' || failed.has(key)) return released;
    failed.add(key);
    throw new Error('no route');
  };
  const machine = defineMachine({
    state: () => ({ rows: table() }),
    effects: { mail: { input: z.string(), run }, charge: { input: z.string(), run } },
    commands: {
      emit: {
        input: z.array(z.string()),
        run: (_, [name, input], { emit }) => void emit[name](input),
      },
    },
  });
  const shell = await terminalWithMember({ machine });
  onTestFinished(() => release());
  const { node, json } = shell;
  await Promise.all(emitted.map((one) => node.commands.emit(one.split(' '))));
  const failing = emitted.filter((one) => one.endsWith('bad')).length;
  const waiting = async () => (await json('effects list --json')).effects;
  await until(
    'the failures',
    async () => (await waiting()).filter(({ error }) => error).length === failing,
  );
  return { ...shell, waiting };
}

const ALL = ['charge bad', 'charge good', 'mail bad', 'mail good'];
const labels = (effects) => effects.map(({ name, input }) => `${name} ${input}`).sort();

test.each([
  ['effects drop --name mail', ['charge bad', 'charge good'], 'Dropped 2 effects.\n'],
  ['effects drop --name other', ALL, 'Dropped 0 effects.\n'],
  ['effects drop --failing', ['charge good', 'mail good'], 'Dropped 2 effects.\n'],
  ['effects drop --failing --name charge', ALL.slice(1), 'Dropped 1 effect.\n'],
  ['effects drop --all', [], 'Dropped 4 effects.\n'],
])('%s leaves %j', async (line, left, printed) => {
  const { text, waiting } = await withEffects(...ALL);
  expect(await text(line)).toBe(printed);
  expect(labels(await waiting())).toEqual(left);
});

test('list and retry select in the same way, and remove nothing', async () => {
  const { json, text, waiting } = await withEffects(...ALL);
  const all = await waiting();
  const listed = async (line) => labels((await json(line)).effects);
  expect(await listed('effects list --name mail --json')).toEqual(['mail bad', 'mail good']);
  expect(await listed('effects list --failing --json')).toEqual(['charge bad', 'mail bad']);
  expect(await text('effects list --name other')).toBe(
    'No waiting effect matches these options.\n',
  );

  const { keys } = await json('effects retry --failing --name mail --json');
  expect(labels(all.filter(({ key }) => keys.includes(key)))).toEqual(['mail bad']);
  expect(await text('effects retry --all')).toBe('Retrying 4 effects.\n');
  expect(labels(await waiting())).toEqual(ALL);
  expect(await json('effects resume --json')).toEqual({ isPaused: false });
  expect(await text('effects resume')).toBe('Effects run.\n');
});

test('the list shows the owner of an effect, and that it is abandoned', async () => {
  const machine = defineMachine({
    state: () => ({ rows: table() }),
    effects: {
      mail: { run() {}, owner: () => 'acme', cancelBy: () => 1, maxAge: 1, onAbandoned: 'gone' },
    },
    commands: {
      regret: (_, __, { emit, cancel }) => emit.mail() ?? cancel.mail(1),
      gone: { internal: true, input: z.any(), run() {} },
    },
  });
  const { node, json, text } = await terminalWithMember({ machine });
  // A pause keeps the effect from ending.
  await text('pause effects');
  await node.commands.regret();
  expect(await text('effects list')).toContain(
    'mail()  for acme\n  abandoned (cancelled), has not run, and waits for its onAbandoned command',
  );
  expect((await json('effects list --json')).effects).toMatchObject([
    { owner: 'acme', attempts: 0, expiresAt: expect.stringMatching(/Z$/) },
  ]);
  expect(await text('effects list --owner other')).toContain('No waiting effect matches');
  expect(await text('effects retry --owner acme')).toBe('Retrying 1 effect.\n');
  expect(await text('effects drop --owner other')).toBe('Dropped 0 effects.\n');
  expect(await text('effects drop --owner acme')).toBe('Dropped 1 effect.\n');
});

test('an unknown key is an error, and the other keys are still dropped', async () => {
  const { seedraft, text, waiting } = await withEffects(...ALL);
  const [first, second, ...rest] = await waiting();
  expect(await text(`effects drop ${first.key}`)).toBe('Dropped 1 effect.\n');
  expect(await seedraft(`effects drop ${first.key} ${second.key} --json`)).toEqual({
    code: 1,
    stdout: `{"keys":["${second.key}"]}\n`,
    stderr: `error: no effect with the key ${first.key} waits.\n`,
  });
  expect(labels(await waiting())).toEqual(labels(rest));
});

test('many effects are listed in pages, and dropped ten at a time', async () => {
  const { text, waiting } = await withEffects(...Array(520).fill(`mail ${'x'.repeat(3000)}`));
  const commands = spyOn(Client.prototype, 'command');
  expect(await text('effects drop --all')).toBe('Dropped 520 effects.\n');
  const batches = new Set(commands.mock.calls.map(([{ effects }]) => effects[1]));
  expect([...batches].map(({ length }) => length)).toEqual(Array(52).fill(10));
  expect(await waiting()).toEqual([]);
});

test('the list has the oldest first, and an effect that has ended since is no error', async () => {
  const { seedraft, text, waiting } = await withEffects('mail good');
  const effect = (key, emittedAt, more) => ({
    key,
    name: 'mail',
    emittedAt,
    dueAt: 9000,
    failures: 0,
    error: null,
    ...more,
  });
  const pages = {
    '': [effect('a', 3000, { input: 'x'.repeat(198) }), effect('b', 1000)],
    b: [effect('c', 4000, { input: 'x'.repeat(199), failures: 1, error: 'one' })],
    c: [effect('d', 2000, { input: 7n, failures: 2, error: 'two\nlines' })],
    d: [],
  };
  spyOn(Client.prototype, 'query').mockImplementation(async ({ effects: [, after] }, mode) => {
    expect(mode).toBe('linearizable');
    return encodeAnswer(pages[after]);
  });
  const at = (second) => `1970-01-01T00:00:0${second}.000Z`;
  expect((await text('effects list')).trimEnd().split('\n')).toEqual([
    `b  ${at(1)}  mail()`,
    `d  ${at(2)}  mail({"$bigint":"7"})`,
    `  failed 2 times, next at ${at(9)}: two\\nlines`,
    `a  ${at(3)}  mail("${'x'.repeat(198)}")`,
    `c  ${at(4)}  mail("${'x'.repeat(199)}…)`,
    `  failed once, next at ${at(9)}: one`,
  ]);
  const [first, second] = await waiting();
  expect(first).toEqual(effect('b', at(1), { dueAt: at(9) }));
  expect(second.input).toEqual({ $bigint: '7' });
  expect(await seedraft('effects drop --all')).toEqual({
    code: 0,
    stdout: 'Dropped 0 effects.\n',
    stderr: '',
  });
});

test('a change needs either keys or a selection, and a machine with tables', async () => {
  const { refuses } = await terminalWithMember();
  await refuses('effects drop', 'give either the keys of effects, or --all');
  await refuses('effects retry some-key --name mail', 'give either the keys');
  await refuses('effects list', /effects .*table/);
});
