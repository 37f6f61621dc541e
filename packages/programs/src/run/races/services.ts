/** Reads, restores and restarts the services and their databases between two trials. */
import { EventKind, type Phase, UserMistake, Violation } from '../../../../../sim/src/index.ts';
import type { ChangeReader, Reading, RowChange } from '../../servers/changes/changes.ts';
import { PostgresChanges } from '../../servers/changes/postgres.ts';
import { RedisChanges } from '../../servers/changes/redis.ts';
import type { Host } from '../host.ts';
import type { Machine } from '../machines.ts';
import { ALIVE } from '../phases.ts';
import type { Startup } from '../startup.ts';
import type { ProgramWorld } from '../world.ts';
import type { Traffic } from './traffic.ts';

/** These times are in µs. */
const DOWNTIME = 1_100_000;
const MAX_READING = 60_000_000;
const MAX_START = 300_000_000;

export class Services {
  /** Counts the iterations of the client since the databases had the data of their setup. */
  iterations = 0;
  readonly #world: ProgramWorld;
  readonly #machines: readonly Machine[];
  readonly #startups: readonly Startup[];
  readonly #traffic: Traffic;
  #readers: readonly ChangeReader[] | null = null;
  #running = new Map<Host, number>();
  #death: string | null = null;

  constructor(
    world: ProgramWorld,
    machines: readonly Machine[],
    startups: readonly Startup[],
    traffic: Traffic,
  ) {
    this.#world = world;
    this.#machines = machines;
    this.#startups = startups;
    this.#traffic = traffic;
  }

  /** From now on changes count, and a service that dies ends only the trial. */
  *begin(): Phase<void> {
    this.#readers ??= this.#openReaders();
    for (const reader of this.#readers) yield* this.#read(reader.begin());

    const serving = this.#startups.filter(({ isReady }) => isReady);
    this.#running = new Map(serving.map(({ host }) => [host, host.boots]));
    this.#death = null;
    this.#world.tolerates = (error) => {
      const hasDied = [...this.#running.keys()].some(({ name }) =>
        error.message.startsWith(`${name} `),
      );
      if (!(error instanceof Violation && error.rule === ALIVE && hasDied)) return false;
      this.#death ??= error.message;
      return true;
    };
  }

  *end(): Phase<{ readonly changes: readonly RowChange[]; readonly crash: string | null }> {
    yield* this.#traffic.settle();
    this.#traffic.end();
    this.#world.tolerates = null;
    const changes: (readonly RowChange[])[] = [];
    for (const reader of this.#readers!) changes.push(yield* this.#read(reader.end()));

    const [ended] =
      [...this.#running].find(([host, boots]) => !host.isAlive || host.boots > boots) ?? [];
    if (ended !== undefined) yield* this.#boot([...this.#running.keys()]);
    return {
      changes: changes.flat(),
      crash: this.#death ?? (ended ? `${ended.name} exits` : null),
    };
  }

  /** Reverts what the last trial has changed. Returns false if that is not possible. */
  *undo(): Phase<boolean> {
    for (const reader of this.#readers!) if (!(yield* this.#read(reader.undo()))) return false;
    return true;
  }

  /** Starts all services anew, on databases as their setup has left them. */
  *restart(): Phase<void> {
    const world = this.#world;
    const hosts = world.members.slice(0, this.#machines.length);
    world.defer(0, EventKind.Later, 0, () => {
      world.reportFault('restart', 'the services restart with the data from their setup');
      for (const host of hosts) {
        world.crash(host, 'kept');
        host.server?.reset();
      }
    });
    // The clients learn that their connections are closed.
    yield { until: world.now + DOWNTIME, isMet: null };
    this.#readers = null;
    this.iterations = 0;
    yield* this.#boot(hosts);
  }

  *#boot(hosts: readonly Host[]): Phase<void> {
    const world = this.#world;
    world.bootAll(hosts);
    const late = (): Startup | undefined =>
      this.#startups.find(({ serves, isReady }) => serves && !isReady);
    const isMet = (): boolean => hosts.every(({ boots }) => boots > 0) && late() === undefined;
    yield { until: world.now + 1, isMet: null };
    if (yield { until: world.now + MAX_START, isMet }) return;
    const { host, failure } = late()!;
    throw new Violation(
      ALIVE,
      `${host.name} does not start again: ${failure ?? 'it is not ready'}`,
    );
  }

  #openReaders(): ChangeReader[] {
    const servers = new Map(
      this.#machines.flatMap(({ server }) => (server ? [[server.name, server.definition]] : [])),
    );
    return [...servers].map(([name, { kind, settings }]) => {
      const { server } = this.#world.hostNamed(name)!;
      const open = server!.openConsole.bind(server);
      if (kind === 'postgres') return new PostgresChanges(open);
      return new RedisChanges(open, settings.requirepass?.toString());
    });
  }

  *#read<T>(reading: Reading<T>): Phase<T> {
    for (let next = reading.next(); ; next = reading.next()) {
      if (next.done) return next.value;
      if (yield { until: this.#world.now + MAX_READING, isMet: next.value }) continue;
      throw new UserMistake(
        `a database could not be read for ${MAX_READING / 1e6} s. Look for a transaction that locks a whole table, and stays open`,
      );
    }
  }
}
