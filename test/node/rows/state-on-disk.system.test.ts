/**
 * A custom state machine with its state on disk. Proves: kill -9 loses nothing acknowledged,
 * whatever the member was doing and whichever way its state moves at the next start; members of
 * both kinds agree; one that is far behind gets a snapshot; a damaged row is detected and
 * fetched from the others.
 */

import { spawn } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { NodeOptions, RunningNode } from '../../../packages/node/src/index.ts';
import {
  type Batch,
  MemberRows,
  type RowEngine,
  recoverRows,
  type StoreEvents,
} from '../../../packages/store/src/index.ts';
import { defineScenario, run, scenarioToPlan } from '../../../sim/src/index.ts';
import { clusterPlanner } from '../../../sim/src/scenario/draw-plan.ts';
import { startAgain } from '../../tools/members.ts';
import { withSomeSeed } from '../../tools/seeds.ts';
import { freePort } from '../free-ports.ts';
import { Counters } from './counters.mjs';
import { system } from './system.mjs';

const place = mkdtempSync(path.join(tmpdir(), 'seedraft-rows-'));
afterAll(() => rmSync(place, { recursive: true, force: true }));

describe('in the simulator, with crashes between any two steps', () => {
  it.each([
    ['disk', true, '9'],
    ['disk', false, '4'],
    ['mixed', true, '9'],
    ['mixed', false, '4'],
  ] as const)('%s, bytes: %s, seed %s', (state, bytes, pinned) => {
    const cluster = { state, snapshot: { everyEntries: 10, keep: 2 } };
    const workload = { for: '5s' };
    const scenario = defineScenario({ name: 'rows', swarm: 'all', cluster, bytes, workload });
    withSomeSeed('a crash', pinned, (seed) => {
      const result = run(scenarioToPlan(scenario, seed, clusterPlanner({})), { own: system });
      expect(result.verdict, result.sentence ?? result.reason ?? '').toBe('pass');
      return result.strikes.crash > 0 && result.rules.S20 > 50;
    });
  });
});

it('a member that is killed again and again finds every acknowledged value, on disk and in memory', async () => {
  const program = fileURLToPath(new URL('killed-member.mjs', import.meta.url));
  const data = path.join(place, 'killed');
  let acknowledged = 0;
  const kinds: string[] = [];
  for (const [state, last] of [
    ['disk', 40],
    ['disk', 5],
    ['memory', 20],
    ['disk', 30],
    ['memory', 1],
  ] as const) {
    const member = spawn(process.execPath, [program, data, state], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    let found = -1;
    for await (const line of createInterface({ input: member.stdout })) {
      if (found === -1) {
        found = Number(line);
        // The last command may have been applied without an answer.
        expect([acknowledged, acknowledged + 1]).toContain(found);
      }
      acknowledged = Number(line);
      if (acknowledged >= found + last) member.kill('SIGKILL');
    }
    expect(acknowledged).toBeGreaterThan(found);
    kinds.push(state);
  }
  expect(kinds).toHaveLength(5);
});

it('a row that changes while its member runs is never returned, and the next start does not use the rows', () => {
  const stored = new Map<string, Uint8Array>();
  const engine = {
    get: (key: string) => stored.get(key) ?? null,
    write: ({ deletes, puts }: Batch) => {
      for (const key of deletes) stored.delete(key);
      for (const { key, value } of puts) stored.set(key, value);
    },
  };
  const rows = new MemberRows(engine as unknown as RowEngine, {} as StoreEvents, 'mine');
  const configuration = { members: [], outgoing: null, autoLeave: false, highestId: 0 };
  const at = { id: 's', lastIncludedIndex: 7, lastIncludedTerm: 2, configurationIndex: 0 };
  const snapshot = { ...at, configuration, size: 0, checksum: 0 };
  const saved = { snapshot, clusterTime: 5, level: 1, digest: { hi: 1, lo: 2 }, dropped: ['mé'] };
  rows.write(1, { deletes: [], puts: [{ key: 'mx', value: Uint8Array.of(1, 2, 3) }], saved });
  const found = { get: engine.get, between: () => [] };
  expect(recoverRows(found, 'mine')).toEqual({ saved, sessions: [] });
  expect(recoverRows(found, 'of another directory')).toBeNull();
  expect(rows.get('mx')).toEqual(Uint8Array.of(1, 2, 3));
  stored.get('mx')![5]! ^= 1;
  expect(() => rows.get('mx')).toThrow(/row "mx" fails its checksum.*next start/);
  expect(recoverRows(found, 'mine')).toBeNull();
});

describe('three members, two of them with their state on disk', () => {
  const raft = { electionTimeoutMin: 300, electionTimeoutMax: 600, heartbeatInterval: 60 };
  const ids = [1, 2, 3];
  const directories = ids.map((id) => path.join(place, `m${id}`));
  const nodes: (RunningNode | null)[] = [null, null, null];
  let first: { id: number; name: string; peerAddress: string; clientAddress: string }[];

  async function boot(id: number): Promise<RunningNode> {
    const options: NodeOptions = {
      directory: directories[id - 1]!,
      machine: () => new Counters(),
      state: id === 1 ? 'memory' : 'disk',
      stateCacheBytes: 1000,
      peerListen: { host: '127.0.0.1', port: Number(first[id - 1]!.peerAddress.split(':')[1]) },
      clientListen: null,
      start: { how: 'bootstrap', clusterId: 'rows', id, members: first },
      raft: { ...raft, forwardProposals: true },
      snapshot: { everyEntries: 40, keep: 0, storedBytes: 0 },
      log: (event) => {
        if (event.type === 'StorageWarning') warnings.push(event.sentence);
      },
    };
    const started = await startAgain(options);
    if (!started.ok) throw new Error(started.sentence);
    nodes[id - 1] = started.node;
    return started.node;
  }

  async function add(count: number): Promise<void> {
    const node = nodes.find((one) => one !== null)!;
    for (let done = 0; done < count;) {
      const command = ['add', `k${done % 50}`, 1];
      const request = { type: 'Command', sessionId: 0, sequence: 0, firstIncomplete: 0 } as const;
      const reply = await node.request({ ...request, command });
      if (reply.type === 'Ok') done += 1;
    }
  }

  const warnings: string[] = [];
  const digests = () => {
    const all = nodes.flatMap((node) => node?.status() ?? []);
    return all.map(({ appliedIndex, stateDigest }) => `${appliedIndex} ${stateDigest}`);
  };
  const agree = () => expect.poll(() => new Set(digests()).size).toBe(1);

  /**
   * Waits until every member has compacted its log beyond its current last index. That may happen
   * after the last answer, or only as writes continue.
   */
  async function compacted(): Promise<void> {
    const running = nodes.filter((node) => node !== null);
    const last = Math.max(...running.map((node) => node.status().lastIndex));
    await expect
      .poll(async () => {
        await add(10);
        return Math.min(...running.map((node) => node.status().firstIndex));
      })
      // A snapshot that was received now would begin the log behind `last`.
      .toBeGreaterThan(last + 1);
    await agree();
  }

  afterAll(() => Promise.all(nodes.map((node) => node?.stop())));

  beforeAll(async () => {
    first = [];
    for (const id of ids) {
      const peerAddress = `127.0.0.1:${await freePort()}`;
      first.push({ id, name: `n${id}`, peerAddress, clientAddress: '' });
    }
    await Promise.all(ids.map(boot));
  });

  it('agree, also after one was so far behind that it needs a snapshot', async () => {
    await add(60);
    await agree();
    for (const id of [3, 1]) {
      await nodes[id - 1]!.stop();
      nodes[id - 1] = null;
      await compacted();
      await boot(id);
      await agree();
    }
  });

  it.each([
    'log',
    // LevelDB moves the rows of its log to a table when it opens.
    'ldb',
  ])('damage in a .%s file is noticed, and the state is fetched from the others', async (kind) => {
    const [directory] = directories.slice(2);
    // Until the log is compacted to the rows, the last received snapshot would be enough.
    await compacted();
    await nodes[2]!.stop();
    if (kind === 'ldb') await (await boot(3)).stop();
    nodes[2] = null;

    const rows = path.join(
      directory!,
      readdirSync(directory!).find((name) => name.startsWith('rows'))!,
    );
    let flipped = 0;
    for (const name of readdirSync(rows).filter((one) => one.endsWith(kind))) {
      const file = path.join(rows, name);
      const bytes = readFileSync(file);
      // The value of a counter, after its name and checksum.
      for (let at = bytes.indexOf('mck'); at !== -1; at = bytes.indexOf('mck', at + 1)) {
        bytes[at + 8]! ^= 1;
        flipped += 1;
      }
      writeFileSync(file, bytes);
    }
    expect(flipped).toBeGreaterThan(0);

    warnings.length = 0;
    await boot(3);
    const read = { type: 'Query', mode: 'stale', query: ['sum', 'k', 'l'] } as const;
    const sum = async (node) => (await node.request(read)).value;
    expect(warnings.at(-1)).toMatch(/the state on disk, .*, is missing or damaged/);
    await agree();
    expect(await sum(nodes[2])).toBe(await sum(nodes[0]));
  });
});
