/** What goes wrong in each case of the benchmark, and under which load. */
import { Worker } from 'node:worker_threads';
import type { SlowLink } from '../../node/slow-proxy.ts';
import { MemberProcess } from '../../tools/members/process.ts';
import type { Caller } from '../links/system.ts';
import type { Load } from './load.ts';
import type { Order } from './order.ts';

interface Cluster {
  readonly order: Order;
  /**
   * `pid` is the leader's process id. `uplink` throttles what the leader sends, and exists only if
   * the case sets `megabits`.
   */
  readonly pid: number;
  readonly uplink: SlowLink | undefined;
  /** Makes and records the large calls. Small calls are measured separately. */
  readonly load: Load;
}

export interface Case {
  /** The duration of the fault, in ms. */
  readonly lasts: number;
  /** Whether normal service is impossible during the fault. Recovery is then timed from its end. */
  readonly isOverload?: boolean;
  /** The bandwidth of each member's uplink, in Mbit/s. If it is omitted, no proxies are used. */
  readonly megabits?: number;
  /** Throughout the run, a second client writes values of this size at this rate. */
  readonly values?: { readonly bytes: number; readonly perSecond: number };
  prepare?(caller: Caller): Promise<void>;
  /** Begins the fault, and returns a function that ends it. */
  begin(cluster: Cluster): () => unknown;
}

export const SCANS = { prefix: 'user/', keys: 10_000, atOnce: 128, timeout: 20_000 };
const SLOW_MEGABITS = 1.2;
const FSYNC_DELAY = '2s';

export const CASES: Readonly<Record<string, Case>> = {
  uplink: {
    lasts: 30_000,
    megabits: 100,
    values: { bytes: 500_000, perSecond: 1 / 3 },
    begin({ uplink }) {
      const { megabits } = uplink!;
      uplink!.megabits = SLOW_MEGABITS;
      return () => Object.assign(uplink!, { megabits });
    },
  },

  disk: {
    lasts: 30_000,
    begin({ pid }) {
      // etcd makes its system calls without libc, so a preloaded library could not delay them.
      const calls = 'fsync,fdatasync';
      const inject = `--inject=${calls}:delay_enter=${FSYNC_DELAY}`;
      const args = ['-f', '-p', `${pid}`, `--trace=${calls}`, inject];
      const strace = new MemberProcess({ file: 'strace', args }).start();
      return async () => {
        await strace.end('SIGTERM');
        if (!strace.output.includes('DELAYED'))
          throw new Error(`strace delayed no fsync. Run as root.\n${strace.output}`);
      };
    },
  },

  reader: {
    lasts: SCANS.timeout,
    async prepare(caller) {
      const { prefix, keys, timeout } = SCANS;
      const put = (at: number): Promise<unknown> =>
        caller.put(`${prefix}${at}`, new Uint8Array(40), timeout);
      for (let at = 0; at < keys; at += 250)
        await Promise.all(Array.from({ length: 250 }, (_, more) => put(at + more)));
    },
    begin({ order, load }) {
      const worker = new Worker(new URL('./greedy-reader.js', import.meta.url), {
        workerData: order,
      });
      const began = performance.now();
      worker.on('message', (isOk: boolean) => load.record(began, isOk));
      return async () => {
        await worker.terminate();
        // Count unfinished scans as failed, or starved scans would not lower the success rate.
        for (let open = 0; open < SCANS.atOnce; open += 1) load.record(began, false);
      };
    },
  },

  // Writes normally use a third of the leader's uplink. The fault multiplies their rate by ten.
  load: {
    lasts: 20_000,
    isOverload: true,
    megabits: 20,
    values: { bytes: 20_000, perSecond: 20 },
    begin({ load }) {
      const { perSecond } = load;
      load.perSecond *= 10;
      return () => Object.assign(load, { perSecond });
    },
  },
};
