/** Proves that a recording distinguishes a message from its duplicate, which has the same key. */
import { expect, test } from 'vitest';
import { MessageLog } from '../../../sim/src/recording/recorder/message-log.ts';

test.each([
  [
    'the original',
    5,
    [
      [false, null, 'down'],
      [true, 7, undefined],
    ],
  ],
  [
    'the copy',
    20,
    [
      [false, 7, undefined],
      [true, null, 'down'],
    ],
  ],
])('if %s is lost and the other arrives, each has its own row', (_, lostAt, expected) => {
  const moment = { event: 0, now: 0 };
  const log = new MessageLog(moment, { types: ['Ping'], member: () => ({}) });
  const flight = { link: { from: 1, to: 2 }, type: 0, ordinal: 0, key: 0, copy: false };
  log.onSend(flight, 5);
  moment.now = lostAt;
  log.onLost(flight, 'down');
  log.take(1, 2, flight.key, 7, 10);
  const fates = log.rows.map(({ isCopy, deliveredAt, lost }) => [
    isCopy,
    deliveredAt,
    lost?.reason,
  ]);
  expect(fates).toEqual(expected);
});
