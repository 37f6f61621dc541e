/** Restores a large state on two new members and at a start, and measures them. */
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { freePorts } from '../../node/free-ports.ts';
import { megabytes } from '../report.ts';
import { kill, type Program, type Project } from './project.ts';

const MEMBER = fileURLToPath(new URL('large-member.js', import.meta.url));
const MAX_PEAK_BYTES = 300e6;

type Ready = Record<
  'term' | 'stateBytes' | 'snapshotIndex' | 'seconds' | 'peakBytes' | 'pause',
  number
>;

async function ready(program: Program): Promise<Ready> {
  for (;;) {
    const line = /^READY (.*)\n/m.exec(program.output)?.[1];
    if (line !== undefined) return JSON.parse(line);
    if (program.child.exitCode !== null) throw new Error(`a member ended: ${program.output}`);
    await sleep(100);
  }
}

export async function restoreLarge(
  project: Project,
  size: number,
  isShort: boolean,
  wrong: string[],
) {
  const port = await freePorts(6);
  const start = (id: number): Program => {
    const role = id === 1 ? { id, fill: size } : { join: [`127.0.0.1:${port + 1}`] };
    const [address, clientAddress] = [0, 1].map((at) => `127.0.0.1:${port + 2 * (id - 1) + at}`);
    const options = { ...role, address, clientAddress, data: `large/n${id}` };
    return project.start([MEMBER, JSON.stringify(options)]);
  };

  const first = await ready(start(1));
  if (!isShort) await ready(start(2));
  const joiner = start(3);
  const newMember = await ready(joiner);
  await kill(joiner);
  const restart = await ready(start(3));
  await project.killAll();

  const measured = Object.entries({ newMember, restart }).map(([name, one]) => {
    if (one.snapshotIndex === 0 || one.stateBytes < size * 1e6) wrong.push(`${name}: no restore`);
    // A short run shares its host with other tests, and its cluster has only two members.
    if (!isShort && one.term !== first.term) wrong.push(`${name}: there was an election`);
    if (!isShort && one.peakBytes > MAX_PEAK_BYTES)
      wrong.push(`${name}: it took ${megabytes(one.peakBytes)} MB of memory`);
    const [seconds, pauseMs] = [Math.round(one.seconds), Math.round(one.pause)];
    return [name, { seconds, pauseMs, peakMegabytes: megabytes(one.peakBytes) }] as const;
  });
  return { megabytes: megabytes(first.stateBytes), ...Object.fromEntries(measured) };
}
