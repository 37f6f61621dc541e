/**
 * Proves that every protocol withstands the same attacks: requests to a follower, the leader's
 * process killed during requests, malformed, oversized and random input, hundreds of idle
 * connections, and clients that do not read. Answers are correct and timely, nothing is applied
 * twice, and nothing leaks. `npm run soak -- protocols` is the long version.
 */
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { beforeAll, expect, test } from 'vitest';

const PROGRAM = fileURLToPath(new URL('../dist/soak/protocols.js', import.meta.url));
const PROTOCOLS = ['raftnode', 'distraft', 'uring', 'uring socket', 'raftify', 'redis'];

interface Found {
  readonly attack: string;
  readonly protocol: string;
  readonly wrong: readonly string[];
}

let found: readonly Found[];
let output: string;

beforeAll(async () => {
  const stdout = await new Promise<string>((resolve) => {
    execFile(process.execPath, [PROGRAM, '--short', '--json'], (_, out, errors) => {
      output = errors;
      resolve(out);
    });
  });
  found = (JSON.parse(stdout || '{"found":[]}') as { found: Found[] }).found;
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
  expect(names, output).toEqual([...protocols].sort());
  for (const { protocol, wrong } of verdicts) expect(wrong, protocol).toEqual([]);
});
