/**
 * The links of the simulated network, and the faults that are in force on them. There is one link
 * per direction and pair of endpoints, each with its own settings and random draws.
 */

import type { MemberId } from '../../../packages/core/src/index.ts';
import type { NetworkKnobs } from '../plan/plan.ts';
import type { Micros } from '../time/clock.ts';
import type { Randomness } from '../time/random.ts';
import { CLIENT_BASE, type Flight, Link } from './link.ts';
import type { Wire } from './wire.ts';

/** The functions of the simulated world that the network needs. */
export interface NetworkHost {
  readonly now: Micros;
  /** Schedules a message's arrival: at time `at`, the world passes it to `Network.arrive`. */
  launch(flight: Flight, at: Micros): void;
}

interface Override {
  readonly from: number | null;
  readonly to: number | null;
  readonly knobs: Partial<NetworkKnobs>;
}

/**
 * The methods that inject faults are documented on `Network`. The undo functions that this class
 * returns must be called only once.
 */
export class Topology {
  readonly #host: NetworkHost;
  readonly #wire: Wire;
  readonly #randomness: Randomness;
  readonly #planned: NetworkKnobs;
  readonly #links: Link[][] = [];
  readonly #clientLinks = new Map<number, Link>();
  readonly #overrides: Override[] = [];
  /** The endpoints whose links to each other are healed for good, and those links' settings. */
  #healed: { readonly endpoints: readonly number[]; readonly calm: NetworkKnobs } | null = null;
  readonly members: MemberId[] = [];
  readonly #clients: number;

  constructor(
    host: NetworkHost,
    randomness: Randomness,
    planned: NetworkKnobs,
    clients: number,
    wire: Wire,
  ) {
    this.#host = host;
    this.#wire = wire;
    this.#randomness = randomness;
    this.#planned = overridden(planned, {});
    this.#clients = clients;
  }

  link(from: MemberId, to: MemberId): Link | undefined {
    return this.#links[from]?.[to];
  }

  clientLink(from: number, to: number): Link | undefined {
    return this.#clientLinks.get(clientKey(from, to));
  }

  addMember(id: MemberId): void {
    for (const other of this.members) {
      this.#addLink(id, other);
      this.#addLink(other, id);
    }
    for (let client = 0; client < this.#clients; client += 1) this.addClient(client, id);
    this.members.push(id);
  }

  addClient(client: number, id: MemberId): void {
    const endpoint = CLIENT_BASE + client;
    if (this.#clientLinks.has(clientKey(endpoint, id))) return;
    this.#clientLinks.set(clientKey(endpoint, id), this.#refreshed(this.#newLink(endpoint, id)));
    this.#clientLinks.set(clientKey(id, endpoint), this.#refreshed(this.#newLink(id, endpoint)));
  }

  block(from: number, to: number, types: readonly string[] | undefined): () => void {
    const links = this.#between(from, to);
    const numbers = types?.map((type) => this.#wire.numberOf(type));
    const change = (by: number): void => {
      for (const link of links) {
        if (numbers === undefined) link.blocks += by;
        else for (const n of numbers) link.blockedTypes[n] = link.blockedTypes[n]! + by;
      }
    };
    change(1);
    return () => change(-1);
  }

  tune(from: number | null, to: number | null, knobs: Partial<NetworkKnobs>): () => void {
    const override: Override = { from, to, knobs };
    this.#overrides.push(override);
    this.#refreshAll();
    return () => {
      this.#overrides.splice(this.#overrides.indexOf(override), 1);
      this.#refreshAll();
    };
  }

  clog(from: number, to: number, types?: readonly string[]): () => void {
    const links = this.#between(from, to);
    const numbers = types?.map((type) => this.#wire.numberOf(type));
    const change = (link: Link, by: number): void => {
      if (numbers === undefined) link.clogs += by;
      else for (const n of numbers) link.cloggedTypes[n] = link.cloggedTypes[n]! + by;
    };
    for (const link of links) change(link, 1);
    return () => {
      for (const link of links) {
        change(link, -1);
        if (link.clogs === 0) this.#flush(link);
      }
    };
  }

  heal(endpoints: readonly number[], latency: Micros): void {
    const unlimited = { ...this.#planned, bandwidth: undefined };
    const calm = overridden(unlimited, {
      latency: {
        distribution: 'uniform',
        minimum: Math.floor(latency / 2),
        mean: Math.floor(latency / 2) + Math.floor((latency - Math.floor(latency / 2)) / 2),
      },
      asymmetry: 1_000_000,
      drop: 0,
      duplicate: 0,
      reorder: 0,
      reorderWindow: 0,
      corrupt: 0,
      truncate: 0,
      capacity: Infinity,
    });
    this.#healed = { endpoints, calm };
    for (const from of endpoints) {
      for (const to of endpoints) {
        for (const link of this.#between(from, to)) {
          link.transmitter?.flush(this.#host.now);
          // If the link was already healed, keep `lastArrival` so that messages stay in order.
          if (!link.healed) link.lastArrival = 0;
          this.#refreshed(link);
          link.clogs = 0;
          link.cloggedTypes.fill(0);
          this.#flush(link);
        }
      }
    }
  }

  #flush(link: Link): void {
    for (const flight of link.held.splice(0)) this.#host.launch(flight, this.#host.now);
  }

  /** Links between two endpoints; 0 stands for every client. */
  #between(from: number, to: number): Link[] {
    if (from !== 0 && to !== 0) {
      const link = this.#links[from]?.[to];
      return link === undefined ? [] : [link];
    }
    const links: Link[] = [];
    for (const link of this.#clientLinks.values()) {
      if (covers(from, link.from) && covers(to, link.to)) links.push(link);
    }
    return links;
  }

  #addLink(from: MemberId, to: MemberId): void {
    let row = this.#links[from];
    if (row === undefined) {
      row = [];
      this.#links[from] = row;
    }
    row[to] = this.#refreshed(this.#newLink(from, to));
  }

  #newLink(from: number, to: number): Link {
    return new Link(from, to, this.#planned, this.#randomness, this.#wire.types.length);
  }

  *links(): Generator<Link> {
    for (const from of this.members) {
      for (const to of this.members) {
        const link = this.#links[from]?.[to];
        if (link !== undefined) yield link;
      }
    }
    yield* this.#clientLinks.values();
  }

  #refreshAll(): void {
    for (const link of this.links()) this.#refreshed(link);
  }

  #refreshed(link: Link): Link {
    const healed = this.#healed;
    if (healed?.endpoints.some((endpoint) => covers(endpoint, link.from))) {
      if (healed.endpoints.some((endpoint) => covers(endpoint, link.to))) {
        link.healed = true;
        link.knobs = healed.calm;
        return link;
      }
    }

    let knobs = this.#planned;
    for (const override of this.#overrides) {
      const hit =
        (override.from === null || covers(override.from, link.from)) &&
        (override.to === null || covers(override.to, link.to));
      if (hit) knobs = overridden(knobs, override.knobs);
    }
    link.knobs = knobs;
    return link;
  }
}

/**
 * Returns the Map key of a client's link. It is a small integer, because those are looked up faster
 * than large ones.
 */
function clientKey(from: number, to: number): number {
  const isRequest = from >= CLIENT_BASE;
  const pair = ((isRequest ? from : to) - CLIENT_BASE) * CLIENT_BASE + (isRequest ? to : from);
  return 2 * pair + (isRequest ? 1 : 0);
}

/**
 * Applies overrides field by field. A spread would give objects of different hidden classes, and
 * every message reads eight of these fields.
 */
function overridden(knobs: NetworkKnobs, by: Partial<NetworkKnobs>): NetworkKnobs {
  const { distribution, minimum, mean } = by.latency ?? knobs.latency;
  return {
    latency: { distribution, minimum, mean },
    asymmetry: by.asymmetry ?? knobs.asymmetry,
    drop: by.drop ?? knobs.drop,
    duplicate: by.duplicate ?? knobs.duplicate,
    reorder: by.reorder ?? knobs.reorder,
    reorderWindow: by.reorderWindow ?? knobs.reorderWindow,
    corrupt: by.corrupt ?? knobs.corrupt,
    truncate: by.truncate ?? knobs.truncate,
    capacity: by.capacity ?? knobs.capacity,
    bandwidth: by.bandwidth ?? knobs.bandwidth,
    queueBytes: by.queueBytes ?? knobs.queueBytes,
  };
}

/** Whether `asked` includes `endpoint`. An `asked` of 0 stands for all clients. */
function covers(asked: number, endpoint: number): boolean {
  return asked === 0 ? endpoint >= CLIENT_BASE : asked === endpoint;
}
