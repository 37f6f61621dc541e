/** Begins calls at a fixed rate, whether or not earlier ones have ended, as users do. */
import { setTimeout as sleep } from 'node:timers/promises';

export interface Call {
  readonly began: number;
  /** Null while the call is open. */
  ended: number | null;
  isOk: boolean;
}

export class Load {
  perSecond = 0;
  readonly calls: Call[] = [];

  /** Calls `act` at the given rate until the process ends. */
  async run(perSecond: number, act: (count: number) => Promise<unknown>): Promise<never> {
    this.perSecond = perSecond;
    for (let due = performance.now(); ; due += 1000 / this.perSecond) {
      if (due > performance.now()) await sleep(due - performance.now());
      const call: Call = { began: performance.now(), ended: null, isOk: false };
      const end = (isOk: boolean) => () => Object.assign(call, { ended: performance.now(), isOk });
      act(this.calls.push(call)).then(end(true), end(false));
    }
  }

  /** Adds a call that another thread has made. */
  record(began: number, isOk: boolean): void {
    this.calls.push({ began, ended: performance.now(), isOk });
  }

  between(from: number, to: number): Call[] {
    return this.calls.filter(({ began }) => began >= from && began < to);
  }
}
