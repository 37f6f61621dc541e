/**
 * The clients of programs: machines on each of which the user's visit runs again and again, with
 * random pauses.
 */
import type { Stream } from 'seedraft/sim';
import { OwnMistake } from '#simulator';
import type { ClientIteration } from '../define.ts';
import type { Host } from './host.ts';
import type { ProgramWorld } from './world.ts';

/** The exports of the client's file. */
export interface ClientModule {
  readonly default?: unknown;
  /** Called by the first client, again and again, until the `eventually` rules hold. */
  readonly afterwards?: unknown;
}

/** The pause between two calls of `afterwards`, ms. */
const BETWEEN_LOOKS = 500;

interface Client {
  readonly host: Host;
  readonly module: ClientModule;
  readonly pauses: Stream;
  isBusy: boolean;
  visits: number;
}

export class ClientIterations {
  readonly #world: ProgramWorld;
  readonly #clients: Client[] = [];
  /** In ppm of the planned rate. */
  #rate = 1_000_000;
  #isOver = false;

  constructor(world: ProgramWorld) {
    this.#world = world;
  }

  get areBusy(): boolean {
    return this.#clients.some(({ isBusy }) => isBusy);
  }

  /** The client's program has started. */
  began(host: Host, module: ClientModule): void {
    if (typeof module.default !== 'function') {
      throw new OwnMistake(
        'the client has no default export that is a function: export default async function visit() { ... }',
      );
    }
    const pauses = this.#world.randomness.stream('client.arrival', host.id);
    const client: Client = { host, module, pauses, isBusy: false, visits: 0 };
    this.#clients.push(client);
    this.#wait(client);
  }

  /** Sets the rate of visits; returns a function that restores it. */
  tune(ratePpm: number): () => void {
    const before = this.#rate;
    this.#rate = ratePpm;
    return () => {
      this.#rate = before;
    };
  }

  /** No visit begins from now on. */
  end(): void {
    this.#isOver = true;
  }

  /** Calls `afterwards`, if there is one, until `isEnough`. */
  lookAfterwards(isEnough: () => boolean): void {
    const [client] = this.#clients;
    if (typeof client?.module.afterwards !== 'function') return;
    const look = (): void => {
      if (isEnough()) return;
      this.#call(client, client.module.afterwards, () =>
        client.host.timers.set(look, BETWEEN_LOOKS),
      );
    };
    client.host.timers.set(look, 0);
    client.host.arm();
  }

  #wait(client: Client): void {
    const { clients, rate } = this.#world.plan.workload;
    const mean = (clients * 1000) / Math.max(1, rate);
    client.host.timers.set(() => this.#visit(client), client.pauses.below(Math.ceil(2 * mean)));
  }

  #visit(client: Client): void {
    if (this.#isOver) return;
    // A fault may hold back the clients, or hasten them.
    if (this.#rate === 0 || (this.#rate < 1_000_000 && !client.pauses.chance(this.#rate))) {
      this.#wait(client);
      return;
    }
    client.visits += 1;
    this.#call(client, client.module.default, () => this.#wait(client));
  }

  #call(client: Client, action: unknown, next: () => void): void {
    const { host, visits } = client;
    const visit: ClientIteration = { client: Number(host.name.replace(/\D+/g, '')), visit: visits };
    client.isBusy = true;
    const run = async (): Promise<void> => {
      await (action as (visit: ClientIteration) => unknown)(visit);
    };
    const over = (): void => {
      client.isBusy = false;
      next();
    };
    run().then(over, (error) => {
      this.#world.fail(
        new OwnMistake(
          `${host.name} threw outside of an operation, where errors are recorded (operation('buy', async () => ...)):`,
          error,
        ),
      );
    });
  }
}
