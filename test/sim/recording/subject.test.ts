/**
 * Proves: the sentence of a user's rule leads to the operations and messages behind a planted bug.
 */

import { expect, test } from 'vitest';
import { relevantPast } from '../../../sim/src/index.ts';
import { fieldsIn, mentionedFields, mentions } from '../../../sim/src/recording/subject/matcher.ts';
import { soundProtocol } from '../../testbed/hasty.ts';
import { hasty } from '../counter-protocol.ts';
import { recordingOf } from './mistakes.ts';

const stepsOf = (recording) =>
  relevantPast(recording)
    .steps.map(({ why }) => why)
    .join('\n');

test.each([
  ['k3 is v61', 'v6', false],
  ['order 1-23 is lost', '1-2', false],
  ['note-2-1 is gone', '1', false],
  ['POST /orders/1-2', '1-2', true],
  ['"guest 5" has it', 'guest 5', true],
  ['anything', '', false],
])('%s mentions %s: %s', (text, phrase, expected) => {
  expect(mentions(text, phrase)).toBe(expected);
});

test('a number stands for the field that the sentence names, or that the failing step has', () => {
  const fields = fieldsIn({ version: 210, value: 210, tx: 2, retries: [2] }, 'message');
  expect(mentionedFields('n3 has version 210', fields, [])).toEqual(['version=210']);
  expect(mentionedFields('transaction 2 is lost', fields, ['tx=2'])).toEqual(['tx=2']);
  expect(mentionedFields('they hold 210', fields, [])).toEqual(['version=210', 'value=210']);
});

test('a number that was given twice leads to both answers, and to the write that was lost', () => {
  const crash = { target: 'n1', disk: 'dropped', when: 'persist-pending', restart: '10ms' };
  const recording = recordingOf(
    { protocol: hasty() },
    { workload: { for: '1s', rate: 40 }, faults: [{ at: '300ms', crash }], liveness: false },
  );
  const [number] = recording.header.sentence.split(' ');
  const answer = `n1 answers operation \\d+: ${number};`;
  expect(stepsOf(recording)).toMatch(
    new RegExp(
      `${answer}.* lost when the member went down[^]*n1 starts from its disk[^]*${answer}`,
    ),
  );
});

test('a guest leads to the votes on their booking, which have only its transaction', () => {
  // Participants vote without writing their promise.
  const member = (ports) => {
    const sound = soundProtocol.member(ports);
    const step = (input) => {
      const effects = sound.step(input);
      if (input.message?.type !== 'Prepare' || input.message.tx < 3 || !effects?.persist)
        return effects;
      return { send: effects.persist.send };
    };
    return { state: () => sound.state(), step };
  };
  const recording = recordingOf(
    { protocol: { ...soundProtocol, member } },
    { cluster: { voters: 3 }, workload: { for: '2s', clients: 1 }, liveness: false },
  );
  expect(recording.header.sentence).toMatch(/^guest \d+ was told that seat \d+ is booked/);
  const steps = stepsOf(recording);
  expect(steps).toMatch(/n2 first hears of .*guest \d+.*, by Prepare from n1; n2 sends Vote to n1/);
  expect(steps).toMatch(/n1 receives Vote \{"tx":\d+,"vote":"yes"\} from n2/);
  expect(new Set(steps.match(/"tx":\d+/g)).size).toBe(1);
});
