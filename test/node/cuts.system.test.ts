/**
 * Real partitions, by packet filters between network namespaces: members as shipped write on, and
 * find each other again. A short form of `npm run soak -- cuts`; a machine without namespaces skips
 * it and says why, SEEDRAFT_REQUIRE=netns makes that a failure.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { whyNoHosts } from '../soak/hosts.ts';

const PROGRAM = fileURLToPath(new URL('../dist/soak/cuts.js', import.meta.url));

const missing = whyNoHosts();
if (missing !== null) {
  if ((process.env.SEEDRAFT_REQUIRE ?? '').split(',').includes('netns')) throw new Error(missing);
  console.warn(`SKIPPED, real partitions: ${missing}`);
}

test.skipIf(missing !== null)(
  'a partitioned leader is replaced, and all members follow one leader after the partition heals',
  async () => {
    // On a busy machine it takes longer than there.
    const args = [PROGRAM, '--seconds', '4', '--within', '60', '--only', 'cut from', '--json'];
    const child = spawn(process.execPath, args);
    let out = '';
    child.stdout.on('data', (bytes) => (out += bytes));
    const [code] = await once(child, 'close');
    expect(JSON.parse(out)).toMatchObject({ verdict: 'pass', lost: 0, wrong: [] });
    expect(code).toBe(0);
  },
);
