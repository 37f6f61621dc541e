/**
 * (f) A client that requests much and reads nothing gets a bounded buffer and is then disconnected,
 * while others are served. The disconnect shows when it finally reads: the rest is missing. Several
 * protocols run at once, and their slow readers must not be confused.
 */
import { connect } from 'seedraft/client';
import type { Member, ProcessCluster } from '../../tools/members/processes.ts';
import {
  CONNECTION_ALLOWANCE,
  checkLeaks,
  freshKey,
  opened,
  service,
  type Verdict,
} from './attacks.ts';
import type { Line } from './line.ts';
import type { Row } from './rows.ts';

export interface SlowReading {
  /**
   * Readers per protocol. It must exceed `CONNECTION_ALLOWANCE`, or those that stay connected would
   * not be noticed.
   */
  readonly readers: number;
  /** The time within which they must be disconnected, in ms. It depends on the members' timeout. */
  readonly within: number;
  /**
   * The resident memory that the attack may add, in bytes. Each reader may hold 1 MiB and one
   * answer (`maxBacklogBytes`), and freed memory is returned late.
   */
  readonly memory: number;
}

const VALUE_BYTES = 500_000;
/** 100 MB for each of them. */
const READS = 200;

/** Returns the results by name of row. */
export async function slowReaders(
  cluster: ProcessCluster,
  rows: readonly Row[],
  { readers, within, memory }: SlowReading,
): Promise<Readonly<Record<string, Verdict>>> {
  const member = await cluster.leader();
  const key = freshKey(rows[0]!);
  const lines = new Map<Row, Line[]>();
  const served = new Map<Row, readonly string[]>();
  const { wrong, figures } = await checkLeaks(member, { within, memory }, async () => {
    const client = await connect({ endpoints: cluster.endpoints });
    await client.kv('default').put(key, 'x'.repeat(VALUE_BYTES));
    await client.close();
    for (const row of rows) lines.set(row, await deaf(member, row, key, readers));
    await Promise.all(rows.map(async (row) => served.set(row, await service(member, row))));
    return [];
  });
  const verdicts: Record<string, Verdict> = {};
  for (const row of rows) {
    const left = await notCutOff(lines.get(row)!);
    const of = left > CONNECTION_ALLOWANCE ? [`${left} of ${readers} were not cut off`] : [];
    verdicts[row.name] = { wrong: [...wrong, ...served.get(row)!, ...of], figures };
  }
  return verdicts;
}

async function deaf(member: Member, row: Row, key: string, readers: number): Promise<Line[]> {
  const lines: Line[] = [];
  while (lines.length < readers) {
    const line = await opened(member, row);
    line.socket.pause();
    line.send(row.reads(key, READS));
    lines.push(line);
  }
  return lines;
}

/** Counts the readers that get all their data after all, or still wait for it. */
async function notCutOff(lines: readonly Line[]): Promise<number> {
  const hasAll = ({ socket }: Line): boolean => socket.bytesRead >= READS * VALUE_BYTES;
  for (const line of lines) line.socket.resume();
  await Promise.all(lines.map((line) => line.until(() => line.isClosed || hasAll(line))));
  const left = lines.filter((line) => !line.isClosed || hasAll(line));
  for (const line of lines) line.end();
  return left.length;
}
