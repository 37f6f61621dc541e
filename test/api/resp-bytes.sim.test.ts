/**
 * Proves that the RESP parser gives the same result however its input is split into chunks, and
 * runs in linear time.
 */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { type Parsed, RequestParser } from '../../packages/api/src/resp/codec/request-parser.ts';
import { encoded } from './redis-peer.ts';

const LIMITS = { maxRequestBytes: 4096, maxArguments: 100 };
const argument = fc.uint8Array({ maxLength: 40 }).map((bytes) => Buffer.from(bytes));
const command = fc.array(argument, { minLength: 1, maxLength: 5 });
const line = fc.stringMatching(/^[a-z][a-z "']{0,20}\r?\n$/).map((text) => Buffer.from(text));
const tooLarge = fc
  .integer({ min: 4000, max: 9000 })
  .map((length) => encoded(['x', 'y'.repeat(length), 'z']));
/** Well-formed commands, inline commands and arbitrary bytes; some cause a protocol error. */
const stream = fc
  .array(fc.oneof(command.map(encoded), tooLarge, line, fc.uint8Array({ maxLength: 8 })), {
    maxLength: 12,
  })
  .map((pieces) => Buffer.concat(pieces));

function parsed(pieces: readonly Uint8Array[]): Parsed[] {
  const parser = new RequestParser(LIMITS);
  const all: Parsed[] = [];
  for (const piece of pieces) {
    parser.append(piece);
    for (let one = parser.next(); one.at !== 'more'; one = parser.next()) {
      all.push(one);
      if (one.at === 'invalid') return all;
    }
  }
  return all;
}

test('commands and protocol errors are the same however the input is split', async () => {
  await fc.assert(
    fc.property(stream, fc.array(fc.nat({ max: 7 })), (bytes, cuts) => {
      const pieces: Buffer[] = [];
      let at = 0;
      for (const length of cuts) {
        pieces.push(bytes.subarray(at, at + length));
        at += length;
      }
      pieces.push(bytes.subarray(at));
      const whole = parsed([bytes]);
      expect(parsed(pieces)).toEqual(whole);
      expect(parsed(Array.from(bytes, (byte) => Uint8Array.of(byte)))).toEqual(whole);
    }),
  );
});

test('encoded commands parse back unchanged, in linear time even byte by byte', async () => {
  await fc.assert(
    fc.property(fc.array(command, { maxLength: 20 }), (commands) => {
      const bytes = Buffer.concat(commands.map(encoded));
      expect(parsed([bytes])).toEqual(commands.map((one) => ({ at: 'command', command: one })));
    }),
  );
  const large = { maxRequestBytes: 1024 * 1024, maxArguments: 100 };
  const parser = new RequestParser(large);
  const bytes = Buffer.concat([
    encoded(['SET', 'k', 'x'.repeat(300_000)]),
    Buffer.from('x'.repeat(60_000)),
  ]);
  let commands = 0;
  for (const byte of bytes) {
    parser.append(Uint8Array.of(byte));
    if (parser.next().at === 'command') commands += 1;
  }
  expect(commands).toBe(1);
});
