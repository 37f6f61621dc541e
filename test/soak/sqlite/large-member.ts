/**
 * A member of the example's class, for large.ts. It runs in the project's folder, takes the options
 * of `createNode` as JSON, and prints a line of JSON whenever it has caught up after a start.
 */
import { createCipheriv } from 'node:crypto';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { pathToFileURL } from 'node:url';
import { createNode } from 'seedraft';
import type { ApplyContext, StateMachine } from '../../../packages/replica/src/index.ts';

const NOTE_BYTES = 1000;

const { default: Accounts } = (await import(pathToFileURL(path.resolve('accounts.js')).href)) as {
  default: new () => StateMachine;
};

/** One command makes a megabyte that does not compress, so that the log stays small. */
class Filling extends Accounts {
  override apply(_: unknown, context: ApplyContext): null {
    const key = Buffer.alloc(16, `${context.index} `);
    const noise = createCipheriv('aes-128-ctr', key, key).update(Buffer.alloc(750 * NOTE_BYTES));
    const text = noise.toString('base64');
    for (let at = 0; at < text.length; at += NOTE_BYTES) {
      const note = text.slice(at, at + NOTE_BYTES);
      super.apply({ type: 'open', name: `${context.index}-${at}`, note }, context);
    }
    return null;
  }
}

const { fill = 0, ...options } = JSON.parse(process.argv[2]!);
let peakBytes = 0;
/** The resident size would include the files that LevelDB maps, which the kernel can drop. */
function measure(): void {
  const status = process.platform === 'linux' ? readFileSync('/proc/self/status', 'utf8') : '';
  const kilobytes = /RssAnon:\s*(\d+)/.exec(status)?.[1];
  peakBytes = Math.max(peakBytes, kilobytes ? 1024 * Number(kilobytes) : process.memoryUsage.rss());
}
setInterval(measure, 50);

const began = performance.now();
const node = await createNode({ ...options, machine: () => new Filling(), snapshot: { keep: 0 } });
const delays = monitorEventLoopDelay();
delays.enable();
for (let megabytes = 0; megabytes < fill; megabytes += 1)
  await node.propose({ type: 'open', name: 'a megabyte' });
if (fill > 0) await node.request({ type: 'Snapshot' });
while ((await node.query({ name: '' }).catch(() => null)) === null);

const { term, stateBytes, stateDigest, snapshotIndex } = node.status();
const seconds = (performance.now() - began) / 1000;
measure();
const pause = delays.max / 1e6;
const report = { term, stateBytes, stateDigest, snapshotIndex, seconds, peakBytes, pause };
console.log(`READY ${JSON.stringify(report)}`);
