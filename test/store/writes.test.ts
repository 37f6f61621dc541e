/** Proves that the encodings for a user's driver keep what they get, and notice damage. */
import * as fc from 'fast-check';
import { firstConfiguration, newMember } from 'seedraft/core';
import { decodeWrites, encodeWrites } from 'seedraft/store';
import { decodeMessage, encodeMessage, MessageDecoder } from 'seedraft/wire';
import { expect, test } from 'vitest';
import { Storage } from '../../examples/core/member.ts';

const configuration = firstConfiguration([newMember(1, 'voter')]);
const write = fc.record({
  cut: fc.nat(3),
  jump: fc.oneof(fc.constant(0), fc.nat(2)),
  commands: fc.array(fc.uint8Array(), { maxLength: 3 }),
});
const syncs = fc.array(fc.array(write, { minLength: 1, maxLength: 3 }), {
  minLength: 2,
  maxLength: 5,
});

/** Returns a record for each sync, and what the storage of examples/core holds after it. */
function written(drawn) {
  const model = new Storage();
  const persistOf = ({ cut, jump, commands }) => {
    const term = model.hardState.term + 1;
    const last = model.entries.at(-1)?.index ?? model.snapshot?.lastIncludedIndex ?? 0;
    const truncateFrom = (!jump && cut && model.entries.at(-cut)?.index) || 0;
    const snapshot = jump
      ? {
          id: 's',
          lastIncludedIndex: last + jump,
          lastIncludedTerm: term,
          configuration,
          configurationIndex: 0,
          size: cut,
          checksum: 0,
        }
      : null;
    const entries = commands.map((data, at) => ({
      index: (truncateFrom || last + jump + 1) + at,
      term,
      kind: 'command',
      data,
      checksum: 0,
      configuration: null,
    }));
    const persist = { hardState: { term, votedFor: cut }, snapshot, truncateFrom, entries };
    model.write(persist);
    return persist;
  };
  return drawn.map((writes) => {
    const bytes = encodeWrites(writes.map(persistOf));
    const { files: _, ...stored } = structuredClone({ ...model });
    return { bytes, stored };
  });
}

test('a file gives the sum of its whole records, and only its last one may be damaged', async () => {
  await fc.assert(
    fc.property(syncs, fc.nat(), (drawn, position) => {
      const records = written(drawn);
      const file = Buffer.concat(records.map(({ bytes }) => bytes));
      const length = file.length - records.at(-1).bytes.length;
      const decoded = (bytes) => structuredClone(decodeWrites(bytes));
      const flipped = (at) => file.map((byte, n) => (n === at ? byte ^ 16 : byte));
      expect(decoded(file)).toEqual({ stored: records.at(-1).stored, length: file.length });

      const inLast = length + (position % (file.length - length));
      for (const torn of [file.subarray(0, inLast), flipped(inLast)])
        expect(decoded(torn)).toEqual({ stored: records.at(-2).stored, length });
      expect(() => decodeWrites(flipped(position % length))).toThrow('is damaged');
    }),
  );
});

test('a repair lasts until a write ends it, however long the log is', () => {
  const empty = {
    hardState: { term: 1, votedFor: 0 },
    snapshot: null,
    truncateFrom: 0,
    entries: [],
  };
  const entry = {
    index: 1,
    term: 1,
    kind: 'noop',
    data: new Uint8Array(),
    checksum: 0,
    configuration: null,
  };
  const file = [encodeWrites([{ ...empty, repairUntil: 1 }, empty]), encodeWrites([empty])];
  expect(decodeWrites(Buffer.concat(file)).stored.repairUntil).toBe(1);
  file.push(encodeWrites([{ ...empty, entries: [entry] }]));
  expect(decodeWrites(Buffer.concat(file)).stored.repairUntil).toBe(1);
  const end = encodeWrites([{ ...empty, repairUntil: 0 }, empty]);
  expect(decodeWrites(Buffer.concat([...file, end])).stored.repairUntil).toBe(0);

  // Version 0.8.0 wrote this start of a repair, and would never have recorded its end.
  const old = Buffer.from('d7535257000000138460915c699c7b5f018900000060010000018183000080', 'hex');
  expect(decodeWrites(old).stored.repairUntil).toBe(1);
  expect(decodeWrites(Buffer.concat([old, file[2]])).stored.repairUntil).toBe(0);
  expect(Buffer.from(file[2]).toString('hex')).toMatchInlineSnapshot(
    `"d75352570000001afcd24a90b6d6aab6018900000060010000008183000081860101014000f6"`,
  );
  expect(() => encodeWrites(empty)).toThrow('a list of writes');
  expect(() => decodeWrites(String(file[0]))).toThrow('bytes');
});

const command = (fields) => ({
  hardState: { term: 1, votedFor: 0 },
  entries: [
    { index: 1, term: 1, kind: 'command', data: Uint8Array.of(1), configuration: null, ...fields },
  ],
});

test('what could not be read back is not written', () => {
  expect(() => encodeWrites([command({ data: 'x' })])).toThrow('must be a Uint8Array');
  expect(() => encodeWrites([command({ checksum: -5 })])).toThrow('>>> 0');
});

test('a file of another format is not taken for an empty one', () => {
  for (const text of ['{"term":3}', '\0\0\0\x02{}', 'SQLite format 3'])
    expect(() => decodeWrites(Buffer.from(text))).toThrow('not written with encodeWrites');
  expect(decodeWrites(Buffer.alloc(40)).length).toBe(0);
});

test('a record is torn, and not damaged, although its command holds a record', () => {
  const file = encodeWrites([command({ data: encodeWrites([command()]) })]);
  for (let end = 0; end < file.length; end += 1)
    expect(decodeWrites(file.subarray(0, end)).length).toBe(0);
});

test('messages survive any split of their stream, and other bytes are refused', () => {
  const message = { type: 'ReadIndex', from: 1, to: 2, term: 3, id: 4 };
  const bytes = encodeMessage(message);
  expect(decodeMessage(bytes)).toEqual(message);
  expect(decodeMessage(Uint8Array.from(bytes).buffer)).toEqual(message);
  expect(() => decodeMessage('{}')).toThrow('not text');
  const decoder = new MessageDecoder();
  expect([...bytes, ...bytes].flatMap((byte) => decoder.push(Uint8Array.of(byte)))).toEqual([
    message,
    message,
  ]);
  expect(() => decoder.push(Buffer.from('GET / HTTP/1.1'))).toThrow(TypeError);
  expect(() => decodeMessage(bytes.subarray(0, -1))).toThrow('1 bytes are missing');
  expect(() => new MessageDecoder(1).push(bytes)).toThrow('exceeds');
});
