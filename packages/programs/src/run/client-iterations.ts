/** Runs the user's client function in a loop on each client machine, with random pauses. */
import type { Stream } from '../../../../sim/src/index.ts';
import { UserMistake } from '../../../../sim/src/index.ts';
import type { ClientIteration, SeenOperation } from '../define.ts';
import type { Timer } from '../kernel/timers.ts';
import type { Host } from './host.ts';
import type { SeenRun } from './seen.ts';
import type { ProgramWorld } from './world.ts';

/** The exports of the client's file. */
export interface ClientModule {
  readonly default?: unknown;
  /**
   * The first client calls this repeatedly after the faults have ended, to provide operations for
   * the `eventually` rules and the linearizability check.
   */
  readonly afterwards?: unknown;
}

/** The pause between two calls of `afterwards`, in ms. */
const POLL_INTERVAL = 500;

interface Client {
  readonly host: Host;
  readonly module: ClientModule;
  readonly pauses: Stream;
  /** Whether the client is running an iteration of its workload. */
  isBusy: boolean;
  iterations: number;
  /** The timer that starts the client's next iteration. It may have fired already. */
  pause?: Timer;
  /**
   * Returns true when the client should stop polling, that is, calling the user's `afterwards`
   * function repeatedly. Undefined while the client is not polling.
   */
  isPollingDone?: (() => boolean) | undefined;
}

export function assertClient(module: ClientModule): void {
  if (typeof module.default === 'function') return;
  throw new UserMistake(
    'the client file must have a function as its default export: export default async function client() { ... }',
  );
}

export class ClientIterations {
  /**
   * Holds one list of operations for each completed call of the user's `afterwards` function. Calls
   * that began while a client was still running an iteration are left out.
   */
  readonly finalCalls: (readonly SeenOperation[])[] = [];
  readonly #world: ProgramWorld;
  readonly #seen: SeenRun;
  readonly #clients: Client[] = [];
  /** The current request rate, in ppm of the planned rate. */
  #rate = 1_000_000;
  /** Only one iteration in so many begins. */
  #backoff = 1;
  /** The factor by which the pauses between iterations are lengthened. */
  #slowdown = 1;
  #isStopped = false;

  constructor(world: ProgramWorld, seen: SeenRun) {
    this.#seen = seen;
    this.#world = world;
  }

  get areBusy(): boolean {
    return this.#clients.some(({ isBusy }) => isBusy);
  }

  get hasAfterwards(): boolean {
    return typeof this.#clients[0]?.module.afterwards === 'function';
  }

  /** Starts the loop of a client whose program has loaded. */
  add(host: Host, module: ClientModule): void {
    const pauses = this.#world.randomness.stream('client.arrival', host.id);
    const client: Client = { host, module, pauses, isBusy: false, iterations: 0 };
    this.#clients.push(client);
    this.#wait(client);
  }

  /** Sets the rate of iterations. Returns a function that restores the previous rate. */
  tune(ratePpm: number): () => void {
    const before = this.#rate;
    this.#rate = ratePpm;
    return () => {
      this.#rate = before;
    };
  }

  backOff(factor: number): void {
    this.#backoff = factor;
  }

  slowDown(factor: number): void {
    this.#slowdown = factor;
  }

  /** Starts no further iteration. */
  end(): void {
    this.#isStopped = true;
  }

  /** Restarts each client's loop at the workload's normal rate. All clients must be idle. */
  resume(): void {
    this.#isStopped = false;
    this.#rate = 1_000_000;
    this.#slowdown = 1;
    for (const client of this.#clients) {
      client.pause?.close();
      this.#wait(client);
      client.host.arm();
    }
  }

  /**
   * Lets an idle client call `afterwards` while others are busy. Returns that client's name, or
   * undefined if no client was started.
   */
  pollWhileBusy(): string | undefined {
    const idle = this.#clients.findLast(({ isBusy, iterations }) => !isBusy && iterations > 0);
    if (idle === undefined || !this.areBusy || !this.hasAfterwards) return undefined;
    this.pollAfterwards(() => !this.areBusy, idle);
    return idle.host.name;
  }

  /** Calls `afterwards`, if the client exports it, until `isDone` returns true. */
  pollAfterwards(isDone: () => boolean, client: Client = this.#clients[0]!): void {
    if (!this.hasAfterwards) return;
    const isPolling = client.isPollingDone !== undefined;
    client.isPollingDone = isDone;
    if (isPolling) return;

    const poll = (): void => {
      if (client.isPollingDone!()) {
        client.isPollingDone = undefined;
        return;
      }
      const { operations } = this.#seen;
      const [from, isFinal] = [operations.length, !this.areBusy];
      this.#call(client, client.module.afterwards, () => {
        if (isFinal) this.finalCalls.push(operations.slice(from));
        client.host.timers.set(poll, POLL_INTERVAL);
      });
    };
    client.host.timers.set(poll, 0);
    client.host.arm();
  }

  #wait(client: Client): void {
    const { clients, rate } = this.#world.plan.workload;
    const speedUp = Math.max(1, this.#rate / 1_000_000);
    const mean = (clients * 1000 * this.#slowdown) / Math.max(1, rate) / speedUp;
    const length = client.pauses.below(Math.ceil(2 * mean));
    client.pause = client.host.timers.set(() => this.#iterate(client), length);
  }

  #iterate(client: Client): void {
    if (this.#isStopped) return;
    // A fault may lower the rate, which skips iterations at random.
    const share = Math.ceil(Math.min(this.#rate, 1_000_000) / this.#backoff);
    if (share === 0 || (share < 1_000_000 && !client.pauses.chance(share))) {
      this.#wait(client);
      return;
    }

    client.iterations += 1;
    client.isBusy = true;
    this.#call(client, client.module.default, () => {
      client.isBusy = false;
      this.#wait(client);
    });
  }

  #call(client: Client, action: unknown, next: () => void): void {
    const { host, iterations } = client;
    const iteration: ClientIteration = {
      client: Number(host.name.replace(/\D+/g, '')),
      iteration: iterations,
    };

    const run = async (): Promise<void> => {
      await (action as (iteration: ClientIteration) => unknown)(iteration);
    };

    run().then(next, (error) => {
      this.#world.fail(
        new UserMistake(
          `${host.name} threw outside of an operation; wrap calls that may fail in operation('buy', async () => ...):`,
          error,
        ),
      );
    });
  }
}
