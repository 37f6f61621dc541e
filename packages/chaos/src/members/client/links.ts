/**
 * Chooses the speed of the network links for a run without faults. It also computes how long a
 * round (a set of concurrent tasks, see round.ts) may take on those links.
 */
import { defaultConfig } from '../../../../core/src/index.ts';
import { control } from '../inspect.ts';
import { MEMBERS } from '../ports.ts';
import { pick } from './draw.ts';
import type { Round } from './round.ts';
import { costOf } from './task.ts';

export interface Links {
  /** The bandwidth between members, and between a member and the client, in bytes per ms. */
  readonly ofMembers: number;
  readonly ofClient: number;
  /** In ms. */
  readonly roundTrip: number;
  readonly queueBytes: number;
}

/**
 * How long a round (a set of concurrent tasks) may take, and how many bytes it may send. Times are
 * in ms.
 */
export interface Allowance {
  readonly time: number;
  readonly bytes: number;
  /** How long the round's writes may delay a small write. */
  readonly writeDelay: number;
  /** Whether the round overloads the leader's links, so that it may refuse writes or step down. */
  readonly isOverload: boolean;
}

export const MEGABIT = 125;
/**
 * Sizes of a link's queue. A tunnel may buffer several MB, which hides the link's speed from the
 * sender.
 */
const QUEUE_BYTES = [64 * 1024, 256 * 1024, 8 * 1024 * 1024];
/** The size of a request plus its reply, including HTTP headers but excluding values. */
const MESSAGE_BYTES = 600;
/**
 * A round may take this multiple of the time needed to transmit its bytes. The factor is higher
 * under overload, because refused writes are uploaded again.
 */
const SLACK = { usual: 1.5, overload: 3 };
/** Extra time allowed for disk writes (per call) and for timers (per round). */
const DISK_MS = 30;
const EXTRA_MS = 1000;
/** The time that a cluster gets to recover from an overload. */
export const RECOVERY_MS = 5 * defaultConfig.electionTimeoutMin;

export function drawLinks(areSlow: boolean): Links {
  const megabits = areSlow ? [2, 8, 20] : [400, 1000];
  return {
    ofMembers: pick(megabits) * MEGABIT,
    ofClient: pick(megabits) * MEGABIT,
    roundTrip: pick(areSlow ? [20, 100, 300, 600] : [1, 4]),
    queueBytes: pick(QUEUE_BYTES),
  };
}

export async function limitLinks({ ofMembers, ofClient, ...rest }: Links): Promise<void> {
  const limit = (hosts: readonly string[], rate: number): Promise<void> =>
    control(MEMBERS[0]!, 'limitLinks', { hosts, bandwidth: rate * 8000, ...rest });
  await limit([...MEMBERS, 'client-1'], ofClient);
  await limit(MEMBERS, ofMembers);
}

export const describeLinks = ({ ofMembers, ofClient, roundTrip, queueBytes }: Links): string =>
  `${ofMembers / MEGABIT} Mbit/s between members, ${ofClient / MEGABIT} Mbit/s to the client, a round trip of ${roundTrip} ms, queues of ${queueBytes} bytes`;

/** How long a small call takes: it travels to a member, then to the leader, then to a majority. */
export const stepTime = ({ roundTrip }: Links): number => 3 * roundTrip + DISK_MS;

export function allowanceOf({ target, tasks }: Round, links: Links): Allowance {
  const { written, largest, read, messages, steps } = costOf(tasks);
  const overhead = messages * MESSAGE_BYTES;
  const logged = written * target.copies;
  const replication = logged / links.ofMembers;
  const transfer = (written + read + overhead) / links.ofClient + replication;
  const queued = ((written - largest) * target.copies) / links.ofMembers;
  const isOverload = queued > defaultConfig.electionTimeoutMin;
  const ofBytes = isOverload ? SLACK.overload * transfer + RECOVERY_MS : SLACK.usual * transfer;
  // The client uploads each value once, and the leader sends it to each follower. The upload is
  // counted twice to leave a margin.
  const bytes = 2 * written + (MEMBERS.length - 1) * logged + SLACK.usual * read + 3 * overhead;
  return {
    time: Math.ceil(ofBytes + steps * stepTime(links) + EXTRA_MS),
    bytes: isOverload || tasks.some(({ isElastic }) => isElastic) ? Infinity : bytes,
    writeDelay: replication + stepTime(links) + (isOverload ? RECOVERY_MS : 0),
    isOverload,
  };
}
