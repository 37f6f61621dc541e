/**
 * `node cuts-client.js HOST:PORT...`: writes to a cluster, one key after the other, some at a time,
 * and asks each member whom it follows. Says a line of JSON whenever it knows more; at SIGTERM it
 * reads everything back that was acknowledged, and ends.
 */
import { connect } from 'seedraft/client';

export interface Told {
  /** 0: members do not agree on one. */
  readonly leader: number;
  /** How many follow it, itself included. */
  readonly followers: number;
  readonly acknowledged: number;
  /** When the newest acknowledged write began, in ms since 1970. */
  readonly newest: number;
  /** Known at the end. */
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
let told: Told = { leader: 0, followers: 0, acknowledged: 0, newest: 0, lost: 0, isOver: false };
const done: number[] = [];
let isOver = false;
let written = 0;

function tell(news: Partial<Told>): void {
  told = { ...told, ...news };
  console.log(JSON.stringify(told));
}
const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

async function write(): Promise<void> {
  while (!isOver && written < MAX_WRITES) {
    const number = ++written;
    const began = Date.now();
    try {
      await kv.put(`${number}`, number, { timeout: 30_000 });
      done.push(number);
      tell({ acknowledged: done.length, newest: Math.max(told.newest, began) });
    } catch {
      // Not acknowledged: nothing is expected of it.
    }
    await pause(PAUSE_MS);
  }
}

/** The leader that a member follows; 0: none, or it gave no answer. */
async function leaderOf(address: string): Promise<number> {
  try {
    return (await client.status({ address, timeout: 1000 })).leader;
  } catch {
    return 0;
  }
}

async function look(): Promise<void> {
  while (!isOver) {
    const leaders = await Promise.all(endpoints.map(leaderOf));
    const leader = leaders.find((one) => one !== 0 && leaders.every((other) => other === one)) ?? 0;
    tell({ leader, followers: leaders.filter((one) => one !== 0 && one === leader).length });
    await pause(LOOK_MS);
  }
}

process.once('SIGTERM', () => {
  isOver = true;
});
await Promise.all([look(), ...Array.from({ length: WRITERS }, write)]);
let lost = 0;
for (let from = 0; from < done.length; from += 1000) {
  const keys = done.slice(from, from + 1000).map(String);
  const items = await kv.getMany(keys, { timeout: 60_000 });
  lost += items.filter((item) => item === null).length;
}
tell({ lost, isOver: true });
await client.close({ within: 1000 });
