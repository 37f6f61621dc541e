/**
 * `node cuts-client.js HOST:PORT...`: writes new keys to a cluster, a few at a time, and asks each
 * member for its leader. Prints a line of JSON for each update. On SIGTERM it reads back every
 * acknowledged write, and exits.
 */
import { connect } from 'seedraft/client';

export interface Progress {
  /** The leader, or 0 if the members do not agree on one. */
  readonly leader: number;
  /** How many follow it, itself included. */
  readonly followers: number;
  readonly acknowledged: number;
  /** When the newest acknowledged write began, in ms since 1970. */
  readonly newest: number;
  /** Set in the last line only. */
  readonly lost: number;
  readonly isOver: boolean;
}

const WRITERS = 8;
const PAUSE_MS = 20;
const LOOK_MS = 100;
const MAX_WRITES = 1_000_000;

const endpoints = process.argv.slice(2);
const client = await connect({ endpoints, timeouts: { connect: 60_000 } });
const kv = client.kv('cuts');
let progress: Progress = {
  leader: 0,
  followers: 0,
  acknowledged: 0,
  newest: 0,
  lost: 0,
  isOver: false,
};
const done: number[] = [];
let isOver = false;
let written = 0;

function publish(update: Partial<Progress>): void {
  progress = { ...progress, ...update };
  console.log(JSON.stringify(progress));
}
const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

async function write(): Promise<void> {
  while (!isOver && written < MAX_WRITES) {
    const number = ++written;
    const began = Date.now();
    try {
      await kv.put(`${number}`, number, { timeout: 30_000 });
      done.push(number);
      publish({ acknowledged: done.length, newest: Math.max(progress.newest, began) });
    } catch {
      // The write was not acknowledged, so it may or may not have been applied.
    }
    await pause(PAUSE_MS);
  }
}

/** Returns the leader that a member follows, or 0 if it has none or does not answer. */
async function leaderOf(address: string): Promise<number> {
  try {
    return (await client.status({ address, timeout: 1000 })).leader;
  } catch {
    return 0;
  }
}

async function pollLeaders(): Promise<void> {
  while (!isOver) {
    const leaders = await Promise.all(endpoints.map(leaderOf));
    const leader = leaders.find((one) => one !== 0 && leaders.every((other) => other === one)) ?? 0;
    publish({ leader, followers: leaders.filter((one) => one !== 0 && one === leader).length });
    await pause(LOOK_MS);
  }
}

process.once('SIGTERM', () => {
  isOver = true;
});
await Promise.all([pollLeaders(), ...Array.from({ length: WRITERS }, write)]);
let lost = 0;
for (let from = 0; from < done.length; from += 1000) {
  const keys = done.slice(from, from + 1000).map(String);
  const items = await kv.getMany(keys, { timeout: 60_000 });
  lost += items.filter((item) => item === null).length;
}
publish({ lost, isOver: true });
await client.close({ within: 1000 });
