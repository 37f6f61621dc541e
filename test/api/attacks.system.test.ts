/**
 * Proves that every protocol withstands the same attacks: requests to a follower, the leader's
 * process killed during requests, malformed, oversized and random input, hundreds of idle
 * connections, and clients that do not read. Answers are correct and timely, nothing is applied
 * twice, and nothing leaks. `npm run soak -- protocols` is the long version.
 */
import { beforeAll, expect, test } from 'vitest';
import { smoke } from '../tools/smoke.ts';

const PROTOCOLS = ['raftnode', 'distraft', 'uring', 'uring socket', 'raftify', 'redis'];

interface Found {
  readonly attack: string;
  readonly protocol: string;
  readonly wrong: readonly string[];
}

let found: readonly Found[];

beforeAll(async () => {
  ({ found } = (await smoke('protocols', '--json')).json());
});

test.each([
  ['at a non-leader', PROTOCOLS],
  ['leader killed', PROTOCOLS],
  ['malformed', PROTOCOLS],
  ['malformed input', PROTOCOLS],
  // A WebSocket ends with a close frame, not with a half-close.
  ['sends no more', PROTOCOLS.filter((name) => name !== 'uring socket')],
  ['too large', PROTOCOLS],
  ['idle connections', PROTOCOLS],
  ['slow readers', PROTOCOLS],
])('%s', (attack, protocols) => {
  const verdicts = found.filter((one) => one.attack === attack);
  const names = verdicts.map(({ protocol }) => protocol).sort();
  expect(names).toEqual([...protocols].sort());
  for (const { protocol, wrong } of verdicts) expect(wrong, protocol).toEqual([]);
});
