/**
 * Real partitions, by packet filters between network namespaces: members as shipped write on, and
 * find each other again. A short form of `npm run soak -- cuts`; a machine without namespaces skips
 * it and says why, SEEDRAFT_REQUIRE=netns makes that a failure.
 */
import { expect, test } from 'vitest';
import { whyNoHosts } from '../soak/hosts.ts';
import { smoke } from '../tools/smoke.ts';

const missing = whyNoHosts();
if (missing !== null) {
  if ((process.env.SEEDRAFT_REQUIRE ?? '').split(',').includes('netns')) throw new Error(missing);
  console.warn(`SKIPPED, real partitions: ${missing}`);
}

test.skipIf(missing !== null)(
  'a partitioned leader is replaced, and all members follow one leader after the partition heals',
  async () => {
    const report = (await smoke('cuts', '--json')).json();
    expect(report).toMatchObject({ verdict: 'pass', lost: 0, wrong: [] });
    expect(report.results).toHaveLength(1);
  },
);
