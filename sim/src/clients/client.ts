/** The state of one client process, which clients.ts changes. */

import type { MemberId } from 'seedraft/core';
import type { Micros } from '../time/clock.ts';
import type { Stream } from '../time/random.ts';
import type { Invocation } from '../workloads/history.ts';
import type { ClientWorkload, Intent } from '../workloads/kv.ts';
import type { ClientDriver } from './driver.ts';

export type Mutable<T> = { -readonly [K in keyof T]: T[K] };

export interface Client {
  readonly index: number;
  readonly workload: ClientWorkload;
  readonly driver: ClientDriver;
  readonly arrival: Stream;
  operation: Mutable<Invocation> | null;
  nextArrival: Micros;
  readonly visits: Micros;
  /** Decides when a watch begins and ends; null: this client does not watch. */
  readonly watching: Stream | null;
  token: number;
  /**
   * Increased after each `info`: Jepsen's rule that a process with an unknown outcome must not
   * continue.
   */
  process: number;
  /** The client asks only these members, and never gives up; null: an ordinary client. */
  readonly core: readonly MemberId[] | null;
  /** The remaining operations; an ordinary client draws them instead. */
  readonly agenda: Intent[];
}
