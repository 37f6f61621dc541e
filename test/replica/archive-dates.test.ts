/** Proves that a segment which 0.6.0 has named does not make later entries look too early. */
import { expect, test } from 'vitest';
import { crc32c } from '../../packages/codec/src/index.ts';
import { defaultConfig } from '../../packages/core/src/index.ts';
import { Upload } from '../../packages/replica/src/archive/upload.ts';
import { COMMAND, encodeEnvelope } from '../../packages/replica/src/contract/envelope.ts';

const NOW = 1_000_000;

/** Archives two commands that ran no handler, 10 ms apart, and returns the second one's date. */
function dateAfterSegmentOf(machine, date) {
  const state = { index: 3, time: { now: 0 }, isSkipped: () => false };
  const raft = { currentTerm: 1, leader: 1, log: { lastIndex: 3 } };
  const member = { raft, state, config: defaultConfig, now: 0, isLeader: false };
  const upload = new Upload(
    member,
    machine,
    { id: 'h', firstIndex: 0 },
    { kept: [], lastIndex: 3 },
  );
  const add = (index) => {
    state.time.now = 10 * index;
    const data = encodeEnvelope(COMMAND, state.time.now, 0, 0, 0, ['noop']);
    upload.addApplied({
      index,
      term: 1,
      kind: 'command',
      data,
      checksum: crc32c(data),
      configuration: null,
    });
    upload.pending.mark(index, NOW);
  };
  add(1);
  const { name } = upload.nextSegment(undefined, undefined);
  add(2);
  upload.note({ ...name, date });
  return upload.nextSegment(name, undefined).name.date;
}

test("a segment's date is carried on to the next command", () => {
  expect(dateAfterSegmentOf({ isKeyValueStore: true }, 500)).toBe(510);
});

test('with tables it is not, since 0.6.0 gave the date of the last command that ran a handler', () => {
  expect(dateAfterSegmentOf({ evaluation: {} }, 500)).toBe(NOW + 20);
});
