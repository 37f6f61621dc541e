/**
 * The reads, watches and timers of the live queries of one client's engine, as
 * packages/client/src/live.ts has them. They wait for a cluster for ever.
 */
import type { Failure, Outcome } from '../../../packages/client/src/engine/index.ts';
import type { Engine } from '../engine/engine.ts';
import { CLIENT_BASE } from '../engine/link.ts';
import type { Process } from '../engine/process.ts';
import type { LiveClient } from '../machine/application.ts';
import { EventKind } from '../time/choices.ts';
import type { Micros } from '../time/clock.ts';
import type { ClientDriver } from './driver.ts';

/** The token of their timers. See `TURN` in driver.ts. */
export const LIVE_TIMER = -0x7fff_fffe;

/** Begins a linearizable read as an operation of the history. Returns a function that aborts it. */
export type Read = (query: unknown, onSettled: (outcome: Outcome) => void) => () => void;

export class LiveCalls {
  /** Whether a live query has begun. The client then stays open until the end of the run. */
  isUsed = false;
  readonly #world: Engine<Process>;
  readonly #client: number;
  readonly #driver: ClientDriver;
  readonly #timers = new Set<{ readonly at: Micros; readonly action: () => void }>();

  constructor(world: Engine<Process>, client: number, driver: ClientDriver) {
    this.#world = world;
    this.#client = client;
    this.#driver = driver;
  }

  portFor(read: Read): LiveClient {
    return {
      read: (query, done) => {
        this.isUsed = true;
        return read(query, (outcome) => done(outcome.ok ? outcome : endOf(outcome)));
      },
      watch: (query, onEvent, onEnd) =>
        this.#driver.watch({ type: 'watch', query, onEvent, needsLeader: true }, Infinity, (end) =>
          onEnd(end.ok || end.code === 'WATCH_LOST' ? null : endOf(end)),
        ),
      after: (milliseconds, action) => {
        const timer = { at: this.#world.now + milliseconds * 1000, action };
        this.#timers.add(timer);
        this.#world.scheduleClient(this.#client, timer.at, LIVE_TIMER);
        return () => this.#timers.delete(timer);
      },
      lastIndex: () => this.#driver.lastIndex,
    };
  }

  /** Each timer has its own call, which finds none if it was cancelled. */
  wake(): void {
    const timer = [...this.#timers].find(({ at }) => at <= this.#world.now);
    if (timer === undefined) return;
    this.#timers.delete(timer);
    this.#world.executed(EventKind.ClientTimeout, CLIENT_BASE + this.#client, 0, 0);
    timer.action();
    this.#driver.turn();
  }
}

const endOf = ({ code }: Failure): { readonly error: Error } => ({ error: new Error(code) });
