/**
 * Proves that `call` passes input, caller and consistency on, and tells each outcome by its exit
 * code.
 */
import { expect, test } from 'vitest';
import { Client } from '../../../../packages/client/src/client.ts';
import { ADA, notesOf, worldOf } from '../../../server/machines/applications.ts';
import { Counter } from '../../../server/machines/counter.ts';
import { spyOn, terminalWithMember } from './terminal.ts';

const withNotes = () => terminalWithMember({ machine: notesOf(worldOf()) });

test('commands and queries run for the given caller, with the given consistency', async () => {
  const { text, json } = await withNotes();
  expect(await text('call')).toMatch(/^machine .*notes.*\ncommands: add, .*\nqueries: .*count/);
  expect(await json('call add --json')).toEqual({ result: 1 });
  expect(await text(`call write "hello" --caller-token ${ADA}`)).toBe('');

  const queries = spyOn(Client.prototype, 'query');
  expect(await text(`call note --caller-token ${ADA}`)).toBe('"hello"\n');
  expect(await text('call note --consistency stale')).toBe('null\n');
  expect(queries.mock.calls.map(([, mode]) => mode)).toEqual(['linearizable', 'stale']);
});

test('a rejection exits with 1, and wrong input with 64 before any command is sent', async () => {
  const { json, refuses } = await withNotes();
  await refuses('call take 5', /TOO_FEW.* {"\$date":"1970/, 1);
  expect((await json('call write "a" --json', 1)).error).toMatchObject({
    code: 'WHO',
    outcome: 'not applied',
  });

  const commands = spyOn(Client.prototype, 'command');
  await refuses('call take "five"', 'INVALID_INPUT');
  await refuses('call take five', 'Text needs its own quotes');
  await refuses('call notify {to:1}', 'Keys and text need double quotes');
  await refuses('call take {"$date":"never"}', '$date');
  await refuses('call tak', /there is no operation tak; .*Did you mean take\?/);
  await refuses('kv put a b', 'another machine than the key-value store');
  expect(commands).not.toHaveBeenCalled();
});

test('a class has the operations command and query, and no callers', async () => {
  const { text, refuses } = await terminalWithMember({ machine: () => new Counter() });
  expect(await text('call')).toContain('use `call command JSON`');
  expect(await text('call command ["add",5]')).toBe('5\n');
  expect(await text('call query')).toBe('5\n');
  await refuses('call add', 'there is no operation add');
  await refuses('call query --caller-token ada', /--caller-token: callers .*table/);
});
