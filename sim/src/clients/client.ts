/** The state of one client process, which clients.ts changes. */

import type { MemberId } from '../../../packages/core/src/index.ts';
import type { Micros } from '../time/clock.ts';
import type { Stream } from '../time/random.ts';
import type { Invocation } from '../workloads/history.ts';
import type { ClientWorkload, Intent } from '../workloads/kv.ts';
import type { ClientDriver } from './driver.ts';
import type { LiveCalls } from './live-calls.ts';

export type Mutable<T> = { -readonly [K in keyof T]: T[K] };

export interface Client {
  readonly index: number;
  readonly workload: ClientWorkload;
  readonly driver: ClientDriver;
  /** Shared like the driver. Null for a client that follows no queries. */
  readonly live: LiveCalls | null;
  readonly arrival: Stream;
  operation: Mutable<Invocation> | null;
  nextArrival: Micros;
  readonly activityPeriod: Micros;
  /** Decides when watches begin and end. Null for a client that does not watch. */
  readonly watching: Stream | null;
  token: number;
  /**
   * Replaced after each `info`: as in Jepsen, a process with an unknown outcome must not continue.
   */
  process: number;
  /**
   * A client of the liveness phase asks only these members, and never gives up. Null for an
   * ordinary client.
   */
  readonly core: readonly MemberId[] | null;
  /** The remaining operations of a liveness client. Null stands for one that it draws. */
  readonly queue: (Intent | null)[];
}
