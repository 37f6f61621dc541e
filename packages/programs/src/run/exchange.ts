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
  readonly at: number;
  readonly bytes: Uint8Array;
  readonly kind: 'UDP' | 'WebSocket' | 'TCP';
}

/**
 * `WINDOW` recent messages are kept. The busiest link needs `MIN_MESSAGES` of them to be reported.
 */
const WINDOW = 256;
const MIN_MESSAGES = 8;
/**
 * The lowest rate to report, in messages per simulated second. Ordinary heartbeats stay below it.
 */
const MIN_RATE = 20;
const SWITCHING_PROTOCOLS = 101;

export class Exchanges {
  readonly #world: ProgramWorld;
  readonly #latest: Write[] = [];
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
    const { members, now: at } = this.#world;
    const to = members[peer - 1]?.name;
    if (to === undefined) return;
    this.#latest[this.#count % WINDOW] = { from, to, at, bytes, kind };
    this.#count += 1;
  }

  /** Returns null unless some hosts have lately sent many messages. */
  describe(): string | null {
    const { now, members } = this.#world;
    const recent = this.#latest.filter(({ at }) => now - at < 1e6);
    const links = groupsOf(recent, ({ from, to }) => [from, to].sort().join());
    const most = links[0]?.length ?? 0;
    const busy = links.filter(({ length }) => 2 * length >= most).flat();
    const span = Math.max(1_000, now - Math.min(...busy.map(({ at }) => at)));
    const rate = (busy.length * 1e6) / span;
    if (most < MIN_MESSAGES || rate < MIN_RATE) return null;

    const hosts = members
      .map(({ name }) => name)
      .filter((name) => busy.some(({ from, to }) => from === name || to === name));
    const { from: sender } = busy[0]!;
    const receivers = hosts.filter((name) => name !== sender).join(', ') || 'itself';
    const who = busy.every(({ from }) => from === sender)
      ? `${sender} keeps sending messages to ${receivers}`
      : `${hosts.slice(0, -1).join(', ')} and ${hosts.at(-1)} keep exchanging messages`;
    const texts = busy.map(textOf).filter((text) => text !== '');
    const common = groupsOf(texts, (text) => text.replaceAll(/\d+/g, ''))[0]?.[0];
    const example = common === undefined ? '' : `, most often: ${common}`;
    return `${who}, ${Number(rate.toPrecision(2))} in a simulated second${example}`;
  }
}

function textOf({ bytes, kind }: Write): string {
  const payload = describeWrite(Buffer.from(bytes), kind === 'WebSocket');
  if (payload === null) return '';
  return shortened(`${kind === 'UDP' ? kind : payload.type} ${payload.detail}`, 80);
}

/** Groups the items by key, with the largest group first. */
function groupsOf<T>(all: readonly T[], keyOf: (one: T) => string): T[][] {
  const groups = new Map<string, T[]>();
  for (const one of all) groups.set(keyOf(one), [...(groups.get(keyOf(one)) ?? []), one]);
  return [...groups.values()].sort((one, other) => other.length - one.length);
}
