/**
 * The addresses at which members serve a protocol. Each member writes its own address into the
 * replicated state when it starts serving, so that any member can redirect a client. The Raft
 * configuration has no field for these addresses, and guessing them from port numbers would fail
 * behind a proxy.
 *
 * Addresses are read from the local state: a late or missing one costs a detour, but never gives a
 * wrong answer. An address is valid only for the cluster and data directory that announced it,
 * because a restored backup still contains the addresses of the old cluster.
 */
import { get, type KvResult, type KvValue, put, scan } from '../../kv/src/index.ts';
import type { Gateway } from './gateway.ts';
import { DIRECTORY_NAMESPACE } from './namespace.ts';

const RETRY_MS = 200;
/** Limit of the scan for addresses; real clusters are far smaller. */
const MAX_MEMBERS = 256;

/** The stored value: an address, and the cluster and data directory that announced it. */
type Announcement = readonly [clusterId: string, incarnation: string, address: string];

export class Directory {
  readonly #gateway: Gateway;
  readonly #protocol: string;
  #isStopped = false;
  #timer: NodeJS.Timeout | undefined;

  constructor(gateway: Gateway, protocol: string) {
    this.#gateway = gateway;
    this.#protocol = protocol;
  }

  /** Repeats the announcement until the cluster has stored it, or `stop` is called. */
  async announce(address: string): Promise<void> {
    const { clusterId, id, incarnation, configuration } = this.#gateway.status();
    // A joining member has no id yet.
    const isMember = configuration.members.some((member) => member.id === id);
    const announcement = [clusterId, incarnation, address] as const;
    if (isMember && (await this.#write(`${this.#protocol}/${id}`, announcement))) return;

    if (this.#isStopped) return;
    this.#timer = setTimeout(() => {
      this.announce(address).catch(() => {});
    }, RETRY_MS);
  }

  async #write(key: string, announcement: Announcement): Promise<boolean> {
    const query = get(DIRECTORY_NAMESPACE, key);
    const current = await this.#gateway.ask({ type: 'Query', mode: 'linearizable', query });
    if (current.type !== 'Ok') return false;
    const found = current.value as KvResult;
    if (found.status === 'found' && isSame(found.item.value, announcement)) return true;

    const command = put(DIRECTORY_NAMESPACE, key, [...announcement]);
    const reply = await this.#gateway.ask({ type: 'Command', command });
    return reply.type === 'Ok';
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
  }

  /** Addresses by member id, for members of the configuration as known to this member. */
  async addresses(): Promise<ReadonlyMap<number, string>> {
    // A member without a state would keep the read waiting for a leader.
    if (this.#gateway.status({ digest: false }).appliedIndex === 0) return new Map();
    const prefix = `${this.#protocol}/`;
    const query = scan(DIRECTORY_NAMESPACE, prefix, MAX_MEMBERS);
    const reply = await this.#gateway.ask({ type: 'Query', mode: 'stale', query });

    const found = new Map<number, string>();
    if (reply.type !== 'Ok') return found;
    const result = reply.value as KvResult;
    if (result.status !== 'scanned') return found;

    const { clusterId, configuration } = this.#gateway.status();
    const members = new Map(configuration.members.map((member) => [member.id, member]));
    for (const { key, value } of result.items) {
      const id = Number(key.slice(prefix.length));
      const incarnation = members.get(id)?.incarnation ?? '';
      // Until the id is bound to a data directory, no announcement can be attributed to it.
      if (incarnation === '' || !Array.isArray(value)) continue;
      const address: unknown = value[2];
      if (typeof address !== 'string') continue;
      if (isSame(value, [clusterId, incarnation, address])) found.set(id, address);
    }
    return found;
  }
}

function isSame(stored: KvValue, announcement: Announcement): boolean {
  return (
    Array.isArray(stored) &&
    stored.length === announcement.length &&
    announcement.every((part, at) => stored[at] === part)
  );
}
