/**
 * `node join.js [--keys 2000000] [--kept DIRECTORY] [--profile FOLDER] [--json]`: three members with a large state on disk, and new ones that join while 16 clients write. Members
 * are stopped and killed, also while they join, and start again. Passes when no write waited longer than 300 ms for a new member, every member ran within 5 s of
 * its start, and none had more than 400 MB of memory of its own.
 * `--kept`: the filled members are kept there, and copied from there next time. `--profile`: CPU profiles of the members.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { type Client, connect } from 'seedraft/client';
import type { MemberStatus } from 'seedraft/wire';
import { firstMembers, member, ON_DISK, ours } from '../bench/node/contestants.ts';
import { Load } from '../bench/node/load.ts';
import type { MemberProcess } from '../bench/node/processes.ts';
import { freePorts } from '../node/free-ports.ts';
import { Report } from './report.ts';
import { Writers } from './writers.ts';

const { values: flags } = parseArgs({
  options: {
    keys: { type: 'string', default: '2000000' },
    kept: { type: 'string' },
    profile: { type: 'string' },
    json: { type: 'boolean', default: false },
  },
});
const PROFILE = flags.profile ?? null;
const KEYS = Number(flags.keys);
const VALUE_BYTES = 400;
const CLIENTS = 16;
const LONGEST_WRITE_MS = 300;
const LONGEST_START_MS = 5000;
const MOST_MEGABYTES = 400;
/** How long is written before anybody joins, ms. */
const ALONE_MS = 20_000;
const ALONE = 'no member joins';
const POLL_MS = 50;
/** A member that takes longer to start is broken. */
const START_MS = 120_000;
/** A member that lacks fewer entries has caught up. */
const BEHIND = 2000;
/** When a new member is killed and started again: parts of the time that the first one took to join. */
const KILLED_AFTER = [0.3, 0.6, 0.9];

class Members {
  readonly all: MemberProcess[];
  /** The most own memory that was seen of any. */
  megabytes = 0;
  readonly #client: Client;
  readonly #sampling = setInterval(() => {
    for (const one of this.all) {
      if (one.isRunning) this.megabytes = Math.max(this.megabytes, one.ownMegabytes());
    }
  }, POLL_MS);

  constructor(all: readonly MemberProcess[], client: Client) {
    this.all = [...all];
    this.#client = client;
  }

  /** Resolves with the ms that this took. */
  async start(one: MemberProcess): Promise<number> {
    const began = performance.now();
    one.start();
    await this.running(one);
    return performance.now() - began;
  }

  /** Resolves when it answers and knows the leader. */
  async running(one: MemberProcess): Promise<void> {
    while (((await this.#status(one))?.leader ?? 0) === 0) await this.#wait(one);
  }

  async caughtUp(one: MemberProcess): Promise<void> {
    for (;;) {
      const [own, known] = await Promise.all([this.#status(one), this.#status(this.all[0]!)]);
      if (own !== null && known !== null && known.commitIndex - own.appliedIndex < BEHIND) return;
      await this.#wait(one);
    }
  }

  #status({ client: address }: MemberProcess): Promise<MemberStatus | null> {
    return this.#client.status({ address, timeout: 1000 }).catch(() => null);
  }

  async #wait(one: MemberProcess): Promise<void> {
    if (!one.isRunning) throw new Error(`a member ended by itself: see ${one.log}`);
    await pause(POLL_MS);
  }

  async stop(): Promise<void> {
    clearInterval(this.#sampling);
    await Promise.all(this.all.map((one) => one.end('SIGTERM')));
  }
}

/** Three members with so many keys each, not running. */
async function filled(report: Report, folder: string): Promise<MemberProcess[]> {
  const port = await freePorts(6);
  const kept = flags.kept && path.join(flags.kept, `${KEYS}`);
  if (kept !== undefined && existsSync(kept)) {
    report.progress(`copying ${kept}`);
    cpSync(kept, folder, { recursive: true });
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
  if (kept !== undefined) cpSync(folder, kept, { recursive: true });
  return members;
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

  const writers = new Writers(client.kv(), {
    writers: CLIENTS,
    valueBytes: VALUE_BYTES,
    // Far apart, and each in its turn.
    key: (n) => `key${String((n * 7_368_787) % KEYS).padStart(6, '0')}`,
  });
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
  const newMember = async (): Promise<MemberProcess> => {
    const flags = ['--join', endpoints.join(), ...ON_DISK];
    const home = path.join(folder, `n${members.all.length + 1}`);
    const one = member(home, await freePorts(2), flags, PROFILE);
    members.all.push(one);
    return one;
  };

  await whileWriting(ALONE, () => pause(ALONE_MS));
  const fourth = await newMember();
  const joined = await whileWriting('a member joins', async () => {
    await members.start(fourth);
    await members.caughtUp(fourth);
  });
  for (const signal of ['SIGTERM', 'SIGKILL'] as const) {
    await fourth.end(signal);
    noteStart(`after ${signal}`, await members.start(fourth));
    await members.caughtUp(fourth);
  }
  const fifth = await newMember();
  await whileWriting('a member is killed while it joins', async () => {
    await members.start(fifth);
    for (const part of KILLED_AFTER) {
      await pause(part * joined);
      await fifth.end('SIGKILL');
      noteStart(`killed after ${part} of a join`, await members.start(fifth));
    }
    await members.caughtUp(fifth);
  });
  await writers.end();
  await client.close();
  await members.stop();

  const wrong: string[] = [];
  for (const [what, ms] of Object.entries(longest)) {
    if (what !== ALONE && ms > LONGEST_WRITE_MS) wrong.push(`${what}: a write took ${ms} ms`);
  }
  for (const [what, ms] of Object.entries(starts)) {
    if (ms > LONGEST_START_MS) wrong.push(`${what}: a start took ${ms} ms`);
  }
  const megabytes = Math.round(members.megabytes);
  if (megabytes > MOST_MEGABYTES) wrong.push(`a member had ${megabytes} MB of its own`);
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
