/**
 * `node join.js [--keys 2000000] [--kept DIRECTORY] [--profile FOLDER] [--json]`: three members
 * have a large state on disk, and a fourth joins while 16 clients write. It is killed during its
 * snapshot. Then members are stopped, and killed when a start has the most to recover. It passes if
 * no write waits more than 300 ms because of the new member, every member runs within 5 s of its
 * start, and none uses more than 400 MB of private memory. `--kept` caches the filled directories
 * for the next run. `--profile` saves CPU profiles of the members.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, linkSync, mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { type Client, connect } from 'seedraft/client';
import type { MemberStatus } from 'seedraft/wire';
import { firstMembers, member, ON_DISK, ours } from '../bench/node/contestants.ts';
import { Load } from '../bench/node/load.ts';
import type { MeasuredProcess } from '../bench/node/processes.ts';
import { freePorts } from '../node/free-ports.ts';
import { until } from '../tools/until.ts';
import { Report } from './report.ts';
import { timeoutsFor } from './timeouts.ts';
import { Writers, type Writing } from './writers.ts';

const { values: flags } = parseArgs({
  options: {
    keys: { type: 'string', default: '2000000' },
    kept: { type: 'string' },
    profile: { type: 'string' },
    /** Writes little, and reports times without failing for them. */
    short: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
  },
});
const PROFILE = flags.profile ?? null;
const KEYS = Number(flags.keys);
const VALUE_BYTES = 400;
const CLIENTS = flags.short ? 1 : 16;
const LONGEST_WRITE_MS = 300;
const LONGEST_START_MS = 5000;
const MAX_MEGABYTES = 400;
/** How long clients write before a member joins, in ms. */
const ALONE_MS = flags.short ? 0 : 20_000;
const ALONE = 'no member joins';
const POLL_MS = 50;
/** A member that takes longer to start is broken. */
const START_MS = 120_000;
/** A member that lacks fewer entries has caught up. */
const BEHIND = 2000;
/** The new member is killed when it has this fraction of the state. */
const KILLED_AT = 0.05;
/** LevelDB's log of the rows, and its size shortly before the write buffer is full. */
const ROW_LOG = /rows-\d+.\d+\.log$/;
const FULL_ROW_LOG_BYTES = flags.short ? 1 : 40e6;
/** A file of contents that has more is never written again. */
const FULL_FILE_BYTES = 32 << 20;

class Members {
  readonly all: MeasuredProcess[];
  /** The peak private memory of any member. */
  megabytes = 0;
  readonly #client: Client;
  readonly #sampling = setInterval(() => {
    for (const one of this.all) {
      if (one.isRunning) this.megabytes = Math.max(this.megabytes, one.ownMegabytes());
    }
  }, POLL_MS);

  constructor(all: readonly MeasuredProcess[], client: Client) {
    this.all = [...all];
    this.#client = client;
  }

  /** Resolves with the ms that this took. */
  async start(one: MeasuredProcess): Promise<number> {
    const began = performance.now();
    one.start();
    await this.running(one);
    return performance.now() - began;
  }

  /** Resolves when it answers and knows the leader. */
  async running(one: MeasuredProcess): Promise<void> {
    while (((await this.#status(one))?.leader ?? 0) === 0) await this.#wait(one);
  }

  async caughtUp(one: MeasuredProcess): Promise<void> {
    for (;;) {
      const [own, known] = await Promise.all([this.#status(one), this.#status(this.all[0]!)]);
      if (own !== null && known !== null && known.commitIndex - own.appliedIndex < BEHIND) return;
      await this.#wait(one);
    }
  }

  /** Resolves with the statuses, once all members hold the same state. */
  converged(): Promise<MemberStatus[]> {
    return until('one state', async () => {
      const all = await Promise.all(this.all.map((one) => this.#status(one)));
      const states = new Set(all.map((one) => `${one?.appliedIndex} ${one?.stateDigest}`));
      return states.size === 1 && all.every((one) => one !== null) && all;
    });
  }

  /** Resolves when its files with matching paths reach the given size. */
  async written(one: MeasuredProcess, pattern: RegExp, bytes: number): Promise<void> {
    while (bytesOf(one, pattern) < bytes) await this.#wait(one, 10 * POLL_MS);
  }

  #status({ client: address }: MeasuredProcess): Promise<MemberStatus | null> {
    return this.#client.status({ address, timeout: 1000 }).catch(() => null);
  }

  async #wait(one: MeasuredProcess, ms = POLL_MS): Promise<void> {
    if (!one.isRunning) throw new Error(`a member exited unexpectedly:\n${one.output}`);
    await pause(ms);
  }

  async stop(): Promise<void> {
    clearInterval(this.#sampling);
    await Promise.all(this.all.map((one) => one.end('SIGTERM')));
  }
}

/** Links the files that never change, which are nearly all. */
function copy(source: string, target: string): void {
  const filter = (from: string, to: string): boolean => {
    const { size, dev } = statSync(from);
    const isFinal = from.endsWith('.ldb') || (/contents.\w+$/.test(from) && size > FULL_FILE_BYTES);
    const isLinked = isFinal && dev === statSync(target).dev;
    if (isLinked) linkSync(from, to);
    return !isLinked;
  };
  cpSync(source, target, { recursive: true, filter });
}

/** Lists files recursively. Returns none for a folder that is deleted meanwhile. */
function filesBelow(folder: string): readonly string[] {
  try {
    return readdirSync(folder, { recursive: true, encoding: 'utf8' });
  } catch {
    return [];
  }
}

/** Size of the member's files whose paths match. */
function bytesOf({ folder: home }: MeasuredProcess, pattern: RegExp): number {
  const files = filesBelow(home).filter((file) => pattern.test(file));
  const sizes = files.map(
    (file) => statSync(path.join(home, file), { throwIfNoEntry: false })?.size ?? 0,
  );
  return sizes.reduce((sum, size) => sum + size, 0);
}

/** Three stopped members with the given number of keys each. */
async function filled(report: Report, folder: string): Promise<MeasuredProcess[]> {
  const port = await freePorts(6);
  const kept = flags.kept && path.join(flags.kept, `${KEYS}`);
  if (kept !== undefined && existsSync(kept)) {
    report.progress(`copying ${kept}`);
    copy(kept, folder);
    // Otherwise the disk would be busy with the copy for a while.
    execFileSync('sync', ['-f', folder]);
    const peers = [1, 2, 3].map((id) => `${id}=127.0.0.1:${port + 2 * id - 2}`);
    return firstMembers(folder, port, [...ON_DISK, '--peers', peers.join()], PROFILE);
  }
  const members = firstMembers(folder, port, ON_DISK, PROFILE);
  for (const one of members) one.start();
  const { file, args } = ours(null).load;
  const load = new Load(file, args);
  const endpoints = members.map(({ client }) => client);
  report.progress(`filling in ${KEYS} keys`);
  await load.ask({ do: 'fill', endpoints, keys: KEYS, bytes: VALUE_BYTES, from: 0 });
  await load.close();
  await Promise.all(members.map((one) => one.end('SIGTERM')));
  if (kept !== undefined) copy(folder, kept);
  return members;
}

/** A small state fits into the 1,000 entries that a log keeps, and would need no snapshot. */
async function compactLogs(members: Members, endpoints: readonly string[]): Promise<void> {
  const client = await connect({ endpoints, maxBatch: 1, timeouts: timeoutsFor(true) });
  await Promise.all(Array.from({ length: 1100 }, (_, n) => client.kv('filler').put(`${n}`, n)));
  await members.converged();
  for (const address of endpoints) await client.snapshot({ address });
  await client.close();
}

async function main(folder: string): Promise<number> {
  const report = new Report('join', flags.json);
  const first = await filled(report, folder);
  const endpoints = first.map(({ client }) => client);
  const began = performance.now();
  for (const one of first) one.start();
  const client = await connect({ endpoints, timeouts: { connect: START_MS } });
  const members = new Members(first, client);
  const starts: Record<string, number> = {};
  const noteStart = (what: string, ms: number): void => {
    starts[what] = Math.round(ms);
    report.progress(`${what}: ran after ${(ms / 1000).toFixed(1)} s`);
  };
  for (const one of first) await members.running(one);
  noteStart('all members', performance.now() - began);

  if (flags.short) await compactLogs(members, endpoints);

  const writing: Writing = {
    writers: CLIENTS,
    pause: flags.short ? 100 : 0,
    valueBytes: VALUE_BYTES,
    // Consecutive keys are far apart, and every key gets its turn.
    key: (n) => `key${String((n * 7_368_787) % KEYS).padStart(6, '0')}`,
  };
  const writers = new Writers(client.kv(), writing);
  const longest: Record<string, number> = {};
  const whileWriting = async (what: string, work: () => Promise<unknown>): Promise<number> => {
    const [before, began] = [writers.acknowledged, performance.now()];
    writers.longest = 0;
    await work();
    const seconds = (performance.now() - began) / 1000;
    longest[what] = Math.round(writers.longest);
    const rate = ((writers.acknowledged - before) / seconds).toFixed(0);
    const took = seconds.toFixed(1);
    report.progress(`${what}: ${took} s, ${rate} writes/s, the longest ${longest[what]} ms`);
    return seconds * 1000;
  };
  const restart = async (
    what: string,
    one: MeasuredProcess,
    signal: NodeJS.Signals,
  ): Promise<void> => {
    await one.end(signal);
    noteStart(what, await members.start(one));
  };

  await whileWriting(ALONE, () => pause(ALONE_MS));
  const joining = ['--join', endpoints.join(), ...ON_DISK];
  const fourth = member(path.join(folder, 'n4'), await freePorts(2), joining, PROFILE);
  members.all.push(fourth);
  const joined = await whileWriting('a member joins', async () => {
    await members.start(fourth);
    await members.written(fourth, /contents/, KILLED_AT * KEYS * VALUE_BYTES);
    await restart('killed amid its snapshot', fourth, 'SIGKILL');
    await members.caughtUp(fourth);
  });
  await restart('stopped', fourth, 'SIGTERM');
  await members.caughtUp(fourth);
  const fullest = first[0]!;
  const more = new Writers(client.kv(), { ...writing, writers: 16 * CLIENTS });
  await members.written(fullest, ROW_LOG, FULL_ROW_LOG_BYTES);
  // Otherwise the buffers of the others would overflow now, and their merges take the cores that
  // all members share here.
  await Promise.all([more.end(), writers.end()]);
  await restart('killed with a full write buffer', fullest, 'SIGKILL');
  for (const one of members.all) await members.caughtUp(one);
  const statuses = await members.converged();
  await client.close();
  await members.stop();

  const wrong: string[] = [];
  if (statuses.at(-1)!.snapshotIndex === 0) wrong.push('the new member has no snapshot');
  for (const [what, ms] of Object.entries(longest)) {
    if (!flags.short && what !== ALONE && ms > LONGEST_WRITE_MS)
      wrong.push(`${what}: a write took ${ms} ms`);
  }
  for (const [what, ms] of Object.entries(starts)) {
    if (!flags.short && ms > LONGEST_START_MS) wrong.push(`${what}: a start took ${ms} ms`);
  }
  const megabytes = Math.round(members.megabytes);
  if (megabytes > MAX_MEGABYTES) wrong.push(`a member had ${megabytes} MB of its own`);
  const line =
    `${KEYS} keys: joined in ${(joined / 1000).toFixed(0)} s, the longest write meanwhile ${longest['a member joins']} ms, ` +
    `the longest start ${Math.max(...Object.values(starts))} ms, at most ${megabytes} MB`;
  return report.end(line, { keys: KEYS, joined, longest, starts, megabytes }, wrong);
}

process.on('SIGTERM', () => process.exit(143));
process.on('SIGINT', () => process.exit(130));
const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-join-'));
process.once('exit', () => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
process.exit(await main(folder));
