/** Proves that a server which answers in two ways is reported with the stream and the byte. */
import { expect, test } from 'vitest';
import { frame } from '../../../packages/programs/src/servers/frames.ts';
import { Transcript } from '../../../packages/programs/src/servers/transcript.ts';

test.each([
  ['data', 'byte 1 of what it sent on its connection 4 was 0x62'],
  ['output', 'byte 1 of its log was 0x62'],
  ['deadline', 'byte 1 of its event "deadline" was 0x62'],
])('a difference in %s is located', (type, message) => {
  const replies = ['ab', 'ac'].map((text) => frame(type, 4, Buffer.from(text)));
  const transcript = new Transcript({ exchange: () => replies.shift() });
  transcript.exchange(frame('run'));
  expect(transcript.repeat(() => {})).toContain(message);
});
