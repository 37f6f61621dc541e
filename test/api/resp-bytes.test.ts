/** Proves the byte level of RESP: parsing, key encoding, glob patterns and replies. */
import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { matches } from '../../packages/api/src/resp/codec/glob.ts';
import { wordsOf } from '../../packages/api/src/resp/codec/inline-command.ts';
import { bytesOf, textOf } from '../../packages/api/src/resp/codec/redis-key.ts';
import { NULL_ARRAY, ReplyWriter } from '../../packages/api/src/resp/codec/reply.ts';
import { COMMANDS } from '../../packages/api/src/resp/commands/table.ts';
import { isWellFormed } from '../../packages/codec/src/index.ts';
import { anyCharacter } from '../tools/any-character.ts';

test('inline commands are split at spaces, with quotes and escapes', () => {
  const words = (text: string) => wordsOf(Buffer.from(text))?.map((one) => one.toString('latin1'));
  expect(words('  set  k\tv ')).toEqual(['set', 'k', 'v']);
  expect(words("\"a b\" 'c d' \"\\x41\\n\\q\" '\\'\\n'")).toEqual(['a b', 'c d', 'A\nq', "'\\n"]);
  expect(words('""')).toEqual(['']);
  for (const problem of ['"', "a 'b", '"a"b', '"\\"']) expect(words(problem)).toBeUndefined();
});

test('any bytes round-trip as a key through a unique text, and UTF-8 is unchanged', async () => {
  const nearly = fc.oneof(
    fc.uint8Array({ maxLength: 12 }),
    fc.string({ unit: anyCharacter, maxLength: 6 }).map((text) => Buffer.from(text)),
    fc
      .constantFrom(
        'f48fbeff',
        'f48fbfbf',
        'edA080',
        'c0af',
        'efbfbd',
        'efbbbf41',
        'e282',
        'f48fbe80',
      )
      .map((hex) => Buffer.from(hex, 'hex')),
  );
  await fc.assert(
    fc.property(fc.array(nearly, { maxLength: 5 }), (pieces) => {
      const bytes = Buffer.concat(pieces);
      const text = textOf(bytes);
      expect(isWellFormed(text)).toBe(true);
      expect(bytesOf(text).equals(bytes)).toBe(true);
    }),
    { numRuns: 500 },
  );
  for (const text of ['', 'plain', 'é😀\ufffd', '\ufeffmark'])
    expect(textOf(Buffer.from(text))).toBe(text);
});

/** Reference matcher: tries every length for each star. */
function slow(pattern: string, text: string): boolean {
  if (pattern === '') return text === '';
  const [mark] = pattern;
  if (mark === '*')
    return slow(pattern.slice(1), text) || (text !== '' && slow(pattern, text.slice(1)));
  if (text === '') return false;
  if (mark === '?') return slow(pattern.slice(1), text.slice(1));
  if (mark === '[') {
    const end = pattern.indexOf(']');
    const inside = pattern.slice(1, end);
    const isNegated = inside.startsWith('^');
    const members = isNegated ? inside.slice(1) : inside;
    return members.includes(text[0]!) !== isNegated && slow(pattern.slice(end + 1), text.slice(1));
  }
  const literal = mark === '\\' ? pattern[1]! : mark!;
  return text[0] === literal && slow(pattern.slice(mark === '\\' ? 2 : 1), text.slice(1));
}

test('patterns agree with the reference matcher, in time bounded by pattern times text', async () => {
  const piece = fc.constantFrom('*', '?', 'a', 'b', '[ab]', '[^a]', '\\*', '**');
  const text = fc.string({ unit: fc.constantFrom('a', 'b', '*'), maxLength: 8 });
  await fc.assert(
    fc.property(fc.array(piece, { maxLength: 6 }), text, (pieces, against) => {
      const pattern = pieces.join('');
      expect(matches(Buffer.from(pattern), Buffer.from(against))).toBe(slow(pattern, against));
    }),
    { numRuns: 1000 },
  );
  const is = (pattern: string, against: string) =>
    matches(Buffer.from(pattern), Buffer.from(against));
  expect([is('[a-c]', 'b'), is('[c-a]', 'b'), is('[a-c]', 'd'), is('[^a-c]', 'd')]).toEqual([
    true,
    true,
    false,
    true,
  ]);
  expect([is('[', ''), is('[a', 'a'), is('\\', '\\'), is('a\\', 'a\\')]).toEqual([
    false,
    true,
    true,
    true,
  ]);
  expect(is('*a'.repeat(50), 'a'.repeat(4000))).toBe(true);
  expect(is(`${'*a'.repeat(50)}b`, 'a'.repeat(4000))).toBe(false);
});

test('every command is in the manual', () => {
  const page = readFileSync(new URL('../../docs/key-value/redis.md', import.meta.url), 'utf8');
  const missing = Object.keys(COMMANDS).filter(
    (name) => !page.includes(`\`${name.toUpperCase()}\``),
  );
  expect(missing).toEqual([]);
});

test('replies are encoded correctly in RESP2 and RESP3', () => {
  const reply = new Map([['k', [1, 'é', null, true, NULL_ARRAY, new Uint8Array([0])] as const]]);
  const written = ([2, 3] as const).map((version) => {
    const writer = new ReplyWriter();
    writer.write(reply, version);
    return Buffer.concat(writer.take()).toString();
  });
  expect(written).toEqual([
    '*2\r\n$1\r\nk\r\n*6\r\n:1\r\n$2\r\né\r\n$-1\r\n:1\r\n*-1\r\n$1\r\n\0\r\n',
    '%1\r\n$1\r\nk\r\n*6\r\n:1\r\n$2\r\né\r\n_\r\n#t\r\n_\r\n$1\r\n\0\r\n',
  ]);
});

test('a large value is sent uncopied, in its place among the replies', () => {
  const large = Buffer.alloc(20_000, 'x');
  const writer = new ReplyWriter();
  for (const reply of [1, [large, 'a', large]]) writer.write(reply, 2);
  const expected = `:1\r\n*3\r\n$20000\r\n${large}\r\n$1\r\na\r\n$20000\r\n${large}\r\n`;
  expect(writer.length).toBe(expected.length);
  const parts = writer.take();
  expect(Buffer.concat(parts).toString()).toBe(expected);
  expect(parts.filter((part) => part === large)).toHaveLength(2);
  expect(writer.length).toBe(0);
});
