/**
 * The scenario `slow-links`: members with default settings, and a client that stores one large
 * value over slow and distant links. Nothing else fails, so the write must go through undisturbed.
 */
import { type Client, connect } from 'seedraft/client';
import { defaultConfig } from 'seedraft/core';
import { expose, operation } from 'seedraft/programs';
import { control } from './inspect.ts';
import { MEMBERS, PORTS } from './ports.ts';
import type { LinkLimit, Observation } from './preload.ts';

const MEGABITS = [2, 8, 20];
const ROUND_TRIPS_MS = [20, 100, 300, 600];
/** The largest value. It leaves 1 KiB of the log entry for the key and the session. */
const LARGEST = defaultConfig.maxEntryBytes - 1024;
const SIZES = [LARGEST, LARGEST, 1_000_000, 200_000];
/** A tunnel may accept several MB, which hides the link's speed from the sender. */
const QUEUE_BYTES = [64 * 1024, 256 * 1024, 8 * 1024 * 1024];
/** The time for connecting and for a small write, in ms. */
const SMALL_TIMEOUT = 6000;
/** A write may take this multiple of the time that its links need, and some round trips. */
const SLACK = 1.5;
const ROUND_TRIPS = 6;
/**
 * How many times the value may cross the network: once to the leader, once to each follower, and
 * once more as a margin.
 */
const MAX_COPIES = MEMBERS.length + 1;
/** An allowance for other traffic: heartbeats, receipts and this check's own calls. */
const OTHER_BYTES = 100_000;

const pick = <T>(list: readonly T[]): T => list[Math.floor(list.length * Math.random())]!;

const observe = (): Promise<Observation[]> =>
  Promise.all(MEMBERS.map((member) => control<Observation>(member, 'observe')));

/** Connects, and makes a first write. */
async function open(): Promise<Client> {
  const endpoints = MEMBERS.map((host) => `${host}:${PORTS.native}`);
  const client = await connect({ endpoints, timeouts: { connect: SMALL_TIMEOUT } });
  await client.kv('default').put('small', '', { timeout: SMALL_TIMEOUT });
  return client;
}

/** Writes one large value over slow links, and exposes any problem to the rules in config.ts. */
export async function storeLargeValue(): Promise<void> {
  const [ofMembers, ofClient] = [pick(MEGABITS), pick(MEGABITS)];
  const [roundTrip, size, queueBytes] = [pick(ROUND_TRIPS_MS), pick(SIZES), pick(QUEUE_BYTES)];
  const conditions = `${size} bytes, ${ofMembers} Mbit/s between members, ${ofClient} Mbit/s to the client, a round trip of ${roundTrip} ms, queues of ${queueBytes} bytes`;
  const needed = (size * 8) / (ofClient * 1000) + (size * 8) / (ofMembers * 1000);
  const timeout = Math.ceil(SLACK * needed + ROUND_TRIPS * roundTrip + 1000);
  const limit = (hosts: LinkLimit['hosts'], megabits: number): Promise<void> =>
    control(MEMBERS[0]!, 'limitLinks', { hosts, bandwidth: megabits * 1e6, roundTrip, queueBytes });
  const report = (name: string, what: string): void => expose(name, `${what} (${conditions})`);

  let before: Observation[] = [];
  try {
    const first = await open();
    // A campaign begins with a short fault-free run, in which some operation must succeed. This
    // quick operation ensures that.
    await operation(
      'delete',
      { key: 'large' },
      async () => (await first.kv('default').delete('large')) !== null,
    );
    await first.close();
    before = await observe();
    await limit([...MEMBERS, 'client-1'], ofClient);
    await limit(MEMBERS, ofMembers);

    const kv = (await open()).kv('default');
    const put = kv.put('large', new Uint8Array(size), { timeout });
    await operation('put', { key: 'large', value: conditions }, async () => void (await put));
    await put;
    await kv.put('small', '', { timeout: SMALL_TIMEOUT });
    expose('isLargeValueStored', true);
  } catch (error) {
    // An election or excess traffic would explain the failed write, so report those first.
    await checkMembers(before, size, report).catch(() => {});
    report('failedWrite', `${(error as Error).message}; the links need ${Math.round(needed)} ms`);
    return;
  }
  await checkMembers(before, size, report);
}

async function checkMembers(
  [first]: readonly Observation[],
  size: number,
  report: (name: string, what: string) => void,
): Promise<void> {
  if (first === undefined) return;
  const after = await observe();
  const term = Math.max(...after.map((one) => one.term));
  if (term > first.term) report('election', `the term rose from ${first.term} to ${term}`);
  const sent = after[0]!.writtenBytes - first.writtenBytes;
  if (sent > MAX_COPIES * size + OTHER_BYTES)
    report('flood', `${sent} bytes were sent, which is ${(sent / size).toFixed(1)} copies`);
}
