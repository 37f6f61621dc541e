/**
 * Attacks that are the same for every protocol. Each returns error messages and measurements. No
 * errors means that the right answer came in time, other clients were served meanwhile, and nothing
 * leaked.
 */

import type { MemberMetrics } from '../../tools/members/parent.ts';
import type { Member, ProcessCluster } from '../../tools/members/processes.ts';
import { until } from '../../tools/until.ts';
import { megabytes } from '../report.ts';
import { ANSWER_MS, Line } from './line.ts';
import type { Row } from './rows.ts';

export interface Verdict {
  readonly wrong: readonly string[];
  readonly figures: Readonly<Record<string, number>>;
}

/** The size of the attacks. */
export interface Scale {
  /** The size of an oversized request. */
  readonly requestBytes: number;
  readonly idleConnections: number;
  /** The resident memory that an attack may add, in bytes. Freed memory is returned late. */
  readonly memory: number;
}

/** An attack resolves with null if it does not apply to the protocol. */
export type Attack = (cluster: ProcessCluster, row: Row, scale: Scale) => Promise<Verdict | null>;

/** The allowance for extra connections: those between members come and go. */
export const CONNECTION_ALLOWANCE = 2;
/** A counter that gives each request its own key. */
let names = 0;
export const freshKey = (row: Row): string => `${row.name.replace(' ', '-')}-${++names}`;

export async function opened(member: Member, row: Row): Promise<Line> {
  const line = await Line.open(member.port(row.protocol));
  if (row.greeting !== '') {
    line.send(row.greeting);
    await line.hears(/\r\n\r\n/);
    line.received = '';
  }
  return line;
}

async function follower(cluster: ProcessCluster): Promise<Member> {
  const leader = await cluster.leader();
  return cluster.members.find((one) => one !== leader && one.isRunning) ?? leader;
}

/** Writes and reads with a new client, and returns the errors. */
export async function service(member: Member, row: Row): Promise<string[]> {
  const speaker = row.speak(member.port(row.protocol));
  const key = freshKey(row);
  const began = performance.now();
  try {
    let outcome = await speaker.write(key, 'v');
    // A member gives up on a request sooner than a busy machine may answer it.
    while (outcome === 'unknown' && performance.now() - began < ANSWER_MS)
      outcome = await speaker.write(key, 'v');
    if (outcome !== 'done') return [`a write of somebody else ended as ${outcome}`];
    const value = await speaker.read(key);
    if (value !== 'v') return [`somebody else read ${value} instead of v`];
  } catch (thrown) {
    return [`somebody else was not served: ${String(thrown)}`];
  } finally {
    speaker.end();
  }
  const took = performance.now() - began;
  return took > ANSWER_MS ? [`somebody else was served in ${Math.round(took)} ms`] : [];
}

/**
 * Returns the number of connections beyond `before`, once it is within the allowance or
 * `milliseconds` have passed.
 */
export async function connectionsLeft(
  member: Member,
  before: number,
  milliseconds: number,
  onLook: (figures: MemberMetrics) => void = () => {},
): Promise<number> {
  const began = performance.now();
  let left = 0;
  await until('connections are gone', async () => {
    const now = await member.stats();
    onLook(now);
    left = now.sockets - before;
    return left <= CONNECTION_ALLOWANCE || performance.now() - began > milliseconds;
  });
  return left;
}

/** Measures the memory and connections that `work` leaks in the member. */
export async function checkLeaks(
  member: Member,
  { within, memory }: { readonly within: number; readonly memory: number },
  work: () => Promise<string[]>,
): Promise<Verdict> {
  const before = await member.stats();
  const wrong = await work();
  let peak = before.metrics.process.residentBytes;
  const left = await connectionsLeft(member, before.sockets, within, ({ metrics }) => {
    peak = Math.max(peak, metrics.process.residentBytes);
  });
  if (left > CONNECTION_ALLOWANCE) wrong.push(`${left} connections were left`);
  const grown = peak - before.metrics.process.residentBytes;
  if (grown > memory) wrong.push(`memory grew by ${megabytes(grown)} MB`);
  return { wrong, figures: { grownMegabytes: megabytes(Math.max(0, grown)) } };
}

// --- the attacks

/** (a) A client of a follower is answered there, or redirected to the leader. */
const elsewhere: Attack = async (cluster, row) => {
  const leader = await cluster.leader();
  const [there, here] = [leader, await follower(cluster)].map((one) => one.port(row.protocol));
  const [atLeader, atFollower] = [row.speak(there!), row.speak(here!)];
  const wrong: string[] = [];

  const key = freshKey(row);
  const began = performance.now();
  const outcome = await atFollower.write(key, 'elsewhere');
  const took = performance.now() - began;
  if (outcome !== 'done') wrong.push(`a write at a follower ended as ${outcome}`);
  for (const speaker of [atFollower, atLeader]) {
    const value = await speaker.read(key);
    if (value !== 'elsewhere') wrong.push(`it was read as ${value}`);
    speaker.end();
  }

  if (row.redirect !== undefined) {
    const { bytes, answer } = row.redirect(key, `127.0.0.1:${there}`);
    const line = await Line.open(here!);
    line.send(bytes);
    // Until a follower knows the leader's address for this protocol, it answers for the leader.
    const again = setInterval(() => line.send(bytes), 100);
    if (!(await line.hears(answer))) wrong.push(`no redirect: ${shown(line.received)}`);
    clearInterval(again);
    line.end();
  }
  return { wrong, figures: { milliseconds: Math.round(took) } };
};

/**
 * (c) Malformed input gets its error however it is split, and closes at most its own connection.
 */
const malformed: Attack = async (cluster, row, { memory }) => {
  const member = await follower(cluster);
  return await checkLeaks(member, { within: ANSWER_MS, memory }, async () => {
    const wrong: string[] = [];
    for (const { what, bytes, answer, ends } of row.flaws) {
      const whole = Buffer.from(bytes);
      const cuts = [whole.length, Math.ceil(whole.length / 2), 1].filter(
        (cut) => whole.length / cut < 100,
      );
      for (const cut of cuts) {
        const line = await opened(member, row);
        for (let at = 0; at < whole.length; at += cut) {
          line.send(whole.subarray(at, at + cut));
          if (cut < whole.length) await new Promise((resolve) => setImmediate(resolve));
        }
        if (!(await line.hears(answer))) {
          wrong.push(`${what}, ${cut} bytes at a time: ${shown(line.received)}`);
        }
        if (ends && !(await line.until(() => line.isClosed))) {
          wrong.push(`${what}: the connection stayed open`);
        }
        line.end();
      }
    }
    return [...wrong, ...(await service(member, row))];
  });
};

/** A client that half-closes its connection (`| nc -N`) is answered and then disconnected. */
const sendsNoMore: Attack = async (cluster, row) => {
  if (row.missing === null) return null;
  const member = await follower(cluster);
  const line = await opened(member, row);
  line.socket.end(row.reads(freshKey(row), 2));
  const wrong: string[] = [];
  if (!(await line.until(() => line.isClosed))) wrong.push('the connection stayed open');
  const answers = line.received.match(row.missing)?.length ?? 0;
  if (answers !== 2) wrong.push(`${answers} of 2 reads were answered: ${shown(line.received)}`);
  line.end();
  return { wrong, figures: {} };
};

/**
 * (d) An oversized request is refused without being buffered. The connection then either works or
 * is closed.
 */
const tooLarge: Attack = async (cluster, row, { requestBytes, memory }) => {
  const member = await cluster.leader();
  return await checkLeaks(member, { within: ANSWER_MS, memory }, async () => {
    const line = await opened(member, row);
    line.send(row.large(requestBytes));
    const served = await service(member, row);
    const { answer, ends } = row.tooLarge;
    const wrong = (await line.hears(answer))
      ? served
      : [...served, `it was answered ${shown(line.received)}`];
    if (ends) {
      if (!(await line.until(() => line.isClosed))) wrong.push('the connection stayed open');
    } else {
      line.received = '';
      line.send(row.reads(freshKey(row), 1));
      const goesOn = row.missing !== null && (await line.hears(new RegExp(row.missing.source)));
      if (!goesOn) wrong.push(`the next request was answered ${shown(line.received)}`);
    }
    line.end();
    return wrong;
  });
};

/** (e) Idle connections. */
const idle: Attack = async (cluster, row, { idleConnections, memory }) => {
  const member = await cluster.leader();
  return await checkLeaks(member, { within: ANSWER_MS, memory }, async () => {
    const lines: Line[] = [];
    while (lines.length < idleConnections) {
      const few = Math.min(50, idleConnections - lines.length);
      lines.push(...(await Promise.all(Array.from({ length: few }, () => opened(member, row)))));
    }
    const wrong = await service(member, row);
    const { sockets } = await member.stats();
    if (sockets > 0 && sockets < idleConnections) {
      wrong.push(`only ${sockets} of ${idleConnections} connections were there`);
    }
    for (const line of lines) line.end();
    return wrong;
  });
};

export const ATTACKS: Readonly<Record<string, Attack>> = {
  'at a non-leader': elsewhere,
  malformed,
  'sends no more': sendsNoMore,
  'too large': tooLarge,
  'idle connections': idle,
};

function shown(received: string): string {
  return received === '' ? 'nothing' : JSON.stringify(received.slice(0, 200));
}
