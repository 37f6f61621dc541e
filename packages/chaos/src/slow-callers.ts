/**
 * Calls the slow operations in bursts, so that the workload's calls share their turns and entries.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, SeedraftError } from '../../client/src/index.ts';
import { type Answer, encodeRequest } from '../../machine/src/index.ts';
import { tryConnect } from './clients/native.ts';
import { SLOW_HANDLERS } from './slow-handlers.ts';

/** The name for `--faults`. It has no schedule: the callers run as long as the workload does. */
export const SLOW_CLASS = 'slow-handlers';
export const SLOW_WORDS: readonly string[] = [SLOW_CLASS, 'slow'];
export const SLOW_SUMMARY = 'with tables: calls that run for long, or never return';

const BURST = 4;
const PAUSE_MS = 400;
const CALL_TIMEOUT_MS = 20_000;

/** Only a member's answer proves that a slow call has struck. */
export interface SlowCalls {
  finished: number;
  /** A member has ended them at the time limit. */
  stopped: number;
  /** A member has answered TRY_AGAIN. */
  heldBack: number;
}

export class SlowCallers {
  readonly counts: SlowCalls = { finished: 0, stopped: 0, heldBack: 0 };
  readonly findings: string[] = [];

  /** Sends at least one burst of each operation, so that a short run has them all. */
  async run(
    endpoints: () => readonly string[],
    stop: AbortSignal,
    interrupt: AbortSignal,
  ): Promise<void> {
    for (
      let round = 0;
      !interrupt.aborted && (!stop.aborted || round < SLOW_HANDLERS.length);
      round += 1
    ) {
      const client = await tryConnect(endpoints(), CALL_TIMEOUT_MS);
      if (client !== null) await this.#burst(client, round, interrupt);
      await sleep(PAUSE_MS, null, { signal: stop }).catch(() => {});
    }
  }

  async #burst(client: Client, round: number, interrupt: AbortSignal): Promise<void> {
    const { type, name } = SLOW_HANDLERS[round % SLOW_HANDLERS.length]!;
    const request = encodeRequest(name, undefined);
    const call = async (): Promise<void> => {
      try {
        const { value } = await client.indexed(
          type === 'query'
            ? { type, mode: 'linearizable', query: request }
            : { type, command: request, apart: null },
        );
        this.#count(name, value as Answer);
      } catch (error) {
        if (!(error instanceof SeedraftError)) throw error;
      }
    };
    const close = (): void => void client.close({ within: 0 });
    interrupt.addEventListener('abort', close);
    try {
      // Concurrent commands would be batched, and the check of the history reads no batches.
      await Promise.all(Array.from({ length: type === 'query' ? BURST : 1 }, call));
    } finally {
      interrupt.removeEventListener('abort', close);
      await client.close({ within: 0 });
    }
  }

  #count(name: string, [, code]: Answer): void {
    if (code === undefined) this.counts.finished += 1;
    else if (code === 'LIMIT_EXCEEDED') this.counts.stopped += 1;
    else if (code === 'TRY_AGAIN') this.counts.heldBack += 1;
    else if (this.findings.length === 0)
      this.findings.push(`the slow call ${name} failed with ${code}`);
  }
}
