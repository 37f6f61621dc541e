/** Proves that an explanation keeps the message of a log line, whatever precedes it. */
import { expect, test } from 'vitest';
import { logPreview } from '../../packages/programs/src/run/recording/log-preview.ts';

const [TIME, HOST] = ['2024-01-01T00:00:03.000Z', 'broker-7f9c6d5b4-x2x9q.eu-west-1.internal'];

test.each([
  [
    JSON.stringify({
      name: 'app',
      hostname: HOST,
      pid: 1,
      level: 40,
      term: 3,
      msg: 'lost',
      time: TIME,
      v: 0,
    }),
    'warn: lost term=3',
  ],
  [
    JSON.stringify({ level: 'info', host: HOST, message: 'won', timestamp: TIME }),
    `info: won host="${HOST}"`,
  ],
  [`time=${TIME} level=info host=${HOST} msg="I lead"`, `"I lead" level=info host=${HOST}`],
  [`[${TIME}] INFO  ${HOST}/TRANSIT: node left`, `INFO ${HOST}/TRANSIT: node left`],
  [
    `[Nest] 1 - 01/01/2024, 12:00:03 AM LOG [${HOST}] up at 10:00:00`,
    `[Nest] 1 - LOG [${HOST}] up at 10:00:00`,
  ],
  [`${HOST.repeat(9)} the end`, expect.stringMatching(/^broker.{94}….{92} the end$/)],
  ['{ short and no JSON', '{ short and no JSON'],
])('%s', (line, shown) => {
  expect(logPreview(line)).toEqual(shown);
});
