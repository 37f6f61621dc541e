/**
 * Proves with three real processes, whose leader is killed with SIGKILL under load: each
 * acknowledged write was applied exactly once, each failed write reports its true outcome, and a
 * watcher ends with the exact state.
 */
import { connect, type Kv, SeedraftError } from 'seedraft/client';
import { afterAll, expect, test } from 'vitest';
import { ProcessCluster } from '../tools/members.ts';

let cluster: ProcessCluster | null = null;
afterAll(() => cluster?.end());

class Workload {
  readonly stored = new Set<string>();
  readonly lost = new Set<string>();
  readonly unknown = new Set<string>();
  isOver = false;

  /** A writer that finds its own key taken has been applied twice. */
  async run(kv: Kv, worker: number): Promise<void> {
    for (let i = 0; !this.isOver; i += 1) {
      const key = `w${worker}/${String(i).padStart(6, '0')}`;
      try {
        expect(await kv.put(key, i, { ifAbsent: true })).toMatchObject({ status: 'stored' });
        this.stored.add(key);
      } catch (error) {
        if (!(error instanceof SeedraftError)) throw error;
        (error.outcome === 'unknown' ? this.unknown : this.lost).add(key);
      }
    }
  }
}

/** Returns a watcher's view, updated until the key `end` arrives. */
async function follow(kv: Kv): Promise<Set<string>> {
  const known = new Set<string>();
  for await (const event of kv.watch('')) {
    if (event.type === 'reset') {
      known.clear();
      for (const { key } of event.items) known.add(key);
    } else if (event.type === 'put') {
      expect(known.has(event.item.key)).toBe(false);
      known.add(event.item.key);
    }
    if (known.has('end')) break;
  }
  return known;
}

test('a client under load survives repeated kills of the leader', async () => {
  const raft = { electionTimeoutMin: 250, electionTimeoutMax: 500, heartbeatInterval: 50 };
  cluster = await ProcessCluster.start({ size: 3, options: { raft } });
  // One address: the others are learned.
  const client = await connect({ endpoints: [cluster.endpoints[0]!], timeouts: { call: 60_000 } });
  const kv = client.kv('work');
  const workload = new Workload();
  const workers = Array.from({ length: 16 }, (_, i) => workload.run(kv, i));
  const watcher = follow(kv);
  for (let cycle = 0; cycle < 2; cycle += 1) {
    const goal = workload.stored.size + 200;
    await expect.poll(() => workload.stored.size).toBeGreaterThan(goal);
    const member = await cluster.leader();
    await member.killed();
    const after = workload.stored.size + 100;
    await expect.poll(() => workload.stored.size).toBeGreaterThan(after);
    await member.start();
  }
  workload.isOver = true;
  await Promise.all(workers);
  await kv.put('end', 0);
  const there = new Set<string>();
  for (let after = ''; ;) {
    const page = await kv.scan('', { limit: 1000, ...(after !== '' && { after }) });
    for (const { key } of page.items) there.add(key);
    if (!page.more) break;
    after = page.items.at(-1)!.key;
  }
  for (const key of workload.stored) expect(there).toContain(key);
  for (const key of workload.lost) expect(there).not.toContain(key);
  // Sessions survive elections, so no write had to be abandoned.
  expect([workload.unknown.size, workload.lost.size]).toEqual([0, 0]);
  expect(await watcher).toEqual(there);
  await client.close();
});
