/**
 * Faults that slow down or stop a disk without damaging it: latency, stalls, a full disk, and
 * reported errors. Both kinds of disk use this class. It loses no bytes by itself; each disk
 * decides what remains of a failed write or fsync.
 */

import type { DiskFault } from '../plan/observer.ts';
import type { DiskKnobs } from '../plan/plan.ts';
import type { Micros } from '../time/clock.ts';
import { sampleLatency } from '../time/latency.ts';
import type { DiskHost } from './disk.ts';

type Host = Pick<DiskHost, 'after' | 'draw'>;

export class TransientFault {
  readonly #host: Host;
  readonly #knobs: DiskKnobs;
  #factor = 1;
  /** No operation takes longer than this. */
  #limit: Micros = Infinity;
  #stalls = 0;
  #waiting: (() => void)[] = [];
  #full = false;
  #writeErrors = 0;
  #fsyncErrors = 0;
  #readErrors = 0;

  constructor(host: Host, knobs: DiskKnobs) {
    this.#host = host;
    this.#knobs = knobs;
  }

  writeDelay(): Micros {
    return this.#scaled(sampleLatency(this.#knobs.write, this.#host.draw('disk/write')));
  }

  fsyncDelay(): Micros {
    return this.#scaled(sampleLatency(this.#knobs.fsync, this.#host.draw('disk/fsync')));
  }

  readDelay(): Micros {
    return this.#scaled(sampleLatency(this.#knobs.read, this.#host.draw('disk/read')));
  }

  /**
   * During a stall, stores `action` until its end and returns true; the caller must then do
   * nothing.
   */
  holds(action: () => void): boolean {
    if (this.#stalls === 0) return false;
    this.#waiting.push(action);
    return true;
  }

  get willFailRead(): boolean {
    return this.#readErrors > 0;
  }

  get isSlow(): boolean {
    return this.#factor > 1;
  }

  get isFull(): boolean {
    return this.#full;
  }

  /** Returns why a write fails now, or null. A write error occurs once; a full disk persists. */
  takeWriteFailure(): 'NO_SPACE' | 'EIO' | null {
    if (this.#full) return 'NO_SPACE';
    if (this.#writeErrors === 0) return null;
    this.#writeErrors -= 1;
    return 'EIO';
  }

  /** Consumes a pending fsync failure. Returns false if there is none. */
  takeFsyncFailure(): boolean {
    if (this.#fsyncErrors === 0) return false;
    this.#fsyncErrors -= 1;
    return true;
  }

  /** Consumes a pending read failure. Returns false if there is none. */
  takeReadFailure(): boolean {
    if (this.#readErrors === 0) return false;
    this.#readErrors -= 1;
    return true;
  }

  /** Starts a fault; false if it is of another kind. */
  inject(fault: DiskFault): boolean {
    switch (fault.kind) {
      case 'full':
        if (this.#full === fault.on) return false;
        this.#full = fault.on;
        return true;
      case 'slow':
        this.#factor = fault.factor;
        return true;
      case 'stall':
        this.#stall(fault.duration);
        return true;
      case 'write-error':
        this.#writeErrors += 1;
        return true;
      case 'fsync-failure':
        this.#fsyncErrors += 1;
        return true;
      case 'read-error':
        this.#readErrors += 1;
        return true;
      default:
        return false;
    }
  }

  /** Ends all faults. From now on, no operation takes longer than `latency` (liveness phase). */
  heal(latency: Micros): void {
    this.#factor = 1;
    this.#limit = latency;
    this.#full = false;
    this.#writeErrors = 0;
    this.#fsyncErrors = 0;
    this.#readErrors = 0;
    this.#stalls = 0;
    this.#release();
  }

  /** Drops the waiting operations of a crashed process. The faults of the device remain. */
  crash(): void {
    this.#stalls = 0;
    this.#waiting = [];
  }

  #stall(duration: Micros): void {
    this.#stalls += 1;
    this.#host.after(duration, () => {
      // The stall was already ended by `heal`.
      if (this.#stalls === 0) return;
      this.#stalls -= 1;
      if (this.#stalls === 0) this.#release();
    });
  }

  #release(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const action of waiting) action();
  }

  #scaled(delay: Micros): Micros {
    const scaled = this.#factor === 1 ? delay : Math.floor(delay * this.#factor);
    return Math.min(scaled, this.#limit);
  }
}

/** Resolves `drawn` with the plan's weights. */
export function resolveCrash(
  how: 'kept' | 'dropped' | 'torn' | 'drawn',
  host: Host,
  knobs: DiskKnobs,
): 'kept' | 'dropped' | 'torn' {
  if (how !== 'drawn') return how;
  const { kept, dropped, torn } = knobs.crash;
  const sum = kept + dropped + torn;
  if (sum === 0) return 'dropped';
  const point = host.draw('disk/crash') % sum;
  if (point < kept) return 'kept';
  return point < kept + dropped ? 'dropped' : 'torn';
}
