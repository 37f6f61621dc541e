/** Replaces every disk, and like Kubernetes goes on as soon as `/readyz` allows it. */
import { setTimeout as wait } from 'node:timers/promises';
import { expose } from 'seedraft/programs';
import { pick } from './client/draw.ts';
import { control, isReady } from './inspect.ts';
import { MEMBERS } from './ports.ts';

/** In ms. */
const PROBE_INTERVAL = 30;
const MAX_DOWNTIME = 100;

async function untilReady(host: string): Promise<void> {
  while (!(await isReady(host))) await wait(PROBE_INTERVAL);
}

export async function rollOut(isOver: () => boolean): Promise<void> {
  for (const host of MEMBERS) await untilReady(host);
  for (let left = MEMBERS; left.length > 0 && !isOver();) {
    const host = pick(left);
    left = left.filter((one) => one !== host);
    // The crash may cut off the answer.
    control(host, 'wipe', 1 + MAX_DOWNTIME * Math.random()).catch(() => {});
    while (await isReady(host));
    await untilReady(host);
    expose('replaced', MEMBERS.length - left.length);
  }
}
