/**
 * A client that scans as fast as it can. It runs in its own thread, so that handling its answers
 * does not delay the measured calls.
 */
import { parentPort, workerData } from 'node:worker_threads';
import { SCANS } from './cases.ts';
import { type Order, systemOf } from './order.ts';

const caller = await systemOf(workerData as Order).caller();

async function keepScanning(): Promise<never> {
  for (;;) {
    const scan = caller.scan(SCANS.prefix, SCANS.keys, SCANS.timeout);
    parentPort!.postMessage(await scan.then(Boolean, () => false));
  }
}

await Promise.all(Array.from({ length: SCANS.atOnce }, keepScanning));
