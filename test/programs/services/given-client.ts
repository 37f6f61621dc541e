/** Runs a test's function on a simulated machine, with the client and the clock of that machine. */
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'seedraft/client';

declare const GIVEN: (tools: object) => Promise<void>;

await GIVEN({ connect, sleep, now: () => performance.now() });
console.log('done');
