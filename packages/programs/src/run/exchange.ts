/**
 * Names the hosts that keep a run busy with their messages. Two replicas that never agree may
 * answer each other for ever, which looks like a simulator that hangs.
 */
import { shortened } from '../servers/sessions/session.ts';
import type { Host } from './host.ts';
import { describeWrite } from './recording/payloads.ts';
import { statusIn } from './seen.ts';
import type { ProgramWorld } from './world.ts';

interface Write {
  readonly from: string;
  readonly to: string;
  readonly bytes: Uint8Array;
  readonly kind: 'UDP' | 'WebSocket' | 'TCP';
}

/** How many messages one host has sent to another, and when it sent the first of them. */
interface Flow {
  readonly from: string;
  readonly to: string;
  readonly since: number;
  count: number;
}

/**
 * Messages are counted by periods of this many simulated µs. A fixed number of the latest messages
 * would not do, since a burst of one host can hide all answers of the other.
 */
const PERIOD = 1e6;
/** The example in a report is chosen from this many of the latest messages. */
const SAMPLES = 256;
/** The busiest link needs this many messages to be reported. */
const MIN_MESSAGES = 8;
/**
 * The lowest rate to report, in messages per simulated second. Ordinary heartbeats stay below it.
 */
const MIN_RATE = 20;
/** A host that sends more than this share of the messages is named as their only sender. */
const ONE_WAY_SHARE = 0.9;
const SWITCHING_PROTOCOLS = 101;

export class Exchanges {
  readonly #world: ProgramWorld;
  /** The flows of the current period and of the one before it, each by its two hosts. */
  #flows = new Map<string, Flow>();
  #earlierFlows = new Map<string, Flow>();
  #period = 0;
  readonly #samples: Write[] = [];
  #count = 0;
  readonly #webSockets = new Set<number>();

  constructor(world: ProgramWorld) {
    this.#world = world;
    world.tcpObservers.push((host, { id, peer }, activity) => {
      if (activity.type !== 'wrote' || activity.bytes.length === 0) return;
      const { bytes } = activity;
      this.#add(host, peer, bytes, this.#webSockets.has(id - (id % 2)) ? 'WebSocket' : 'TCP');
      if (id % 2 === 1 && statusIn(bytes) === SWITCHING_PROTOCOLS) this.#webSockets.add(id - 1);
    });
    world.udpObservers.push((host, { bytes }, activity) => {
      if (activity.type === 'sent') this.#add(host, activity.to, bytes, 'UDP');
    });
  }

  #add({ name: from }: Host, peer: number, bytes: Uint8Array, kind: Write['kind']): void {
    const { members, now } = this.#world;
    const to = members[peer - 1]?.name;
    if (to === undefined) return;
    this.#dropOldFlows();
    const key = `${from} ${to}`;
    const flow = this.#flows.get(key);
    if (flow === undefined) this.#flows.set(key, { from, to, since: now, count: 1 });
    else flow.count += 1;
    this.#samples[this.#count % SAMPLES] = { from, to, bytes, kind };
    this.#count += 1;
  }

  #dropOldFlows(): void {
    const period = Math.floor(this.#world.now / PERIOD);
    if (period === this.#period) return;
    this.#earlierFlows = period === this.#period + 1 ? this.#flows : new Map<string, Flow>();
    this.#flows = new Map();
    this.#period = period;
  }

  /** Returns null unless some hosts have lately sent many messages. */
  describe(): string | null {
    const { now, members } = this.#world;
    this.#dropOldFlows();
    const links = groupsOf([...this.#earlierFlows.values(), ...this.#flows.values()], linkOf);
    const most = Math.max(0, ...links.map(countOf));
    const busy = links.filter((flows) => 2 * countOf(flows) >= most).flat();
    const total = countOf(busy);
    const span = Math.max(1_000, now - Math.min(...busy.map(({ since }) => since)));
    const rate = (total * 1e6) / span;
    if (most < MIN_MESSAGES || rate < MIN_RATE) return null;

    const hosts = members
      .map(({ name }) => name)
      .filter((name) => busy.some(({ from, to }) => from === name || to === name));
    const sender = hosts.find(
      (name) => countOf(busy.filter(({ from }) => from === name)) > ONE_WAY_SHARE * total,
    );
    const receivers = hosts.filter((name) => name !== sender).join(', ') || 'itself';
    const who =
      sender === undefined
        ? `${hosts.slice(0, -1).join(', ')} and ${hosts.at(-1)} keep exchanging messages`
        : `${sender} keeps sending messages to ${receivers}`;
    const busyLinks = new Set(busy.map(linkOf));
    const texts = this.#samples
      .filter((write) => busyLinks.has(linkOf(write)))
      .map(textOf)
      .filter((text) => text !== '');
    const common = groupsOf(texts, (text) => text.replaceAll(/\d+/g, ''))[0]?.[0];
    const example = common === undefined ? '' : `. The most frequent message: ${common}`;
    return `${who}, ${Number(rate.toPrecision(2))} per simulated second${example}`;
  }
}

const linkOf = ({ from, to }: Flow | Write): string => [from, to].sort().join();
const countOf = (flows: readonly Flow[]): number =>
  flows.reduce((sum, { count }) => sum + count, 0);

function textOf({ bytes, kind }: Write): string {
  const payload = describeWrite(Buffer.from(bytes), kind === 'WebSocket');
  if (payload === null) return '';
  return shortened(`${kind === 'UDP' ? kind : payload.type} ${payload.detail}`, 80);
}

/** Groups the items by key, with the largest group first. */
function groupsOf<T>(all: readonly T[], keyOf: (one: T) => string): T[][] {
  const groups = Map.groupBy(all, keyOf);
  return [...groups.values()].sort((one, other) => other.length - one.length);
}
