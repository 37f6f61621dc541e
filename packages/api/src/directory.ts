/**
 * The addresses at which members serve a protocol. Each member writes its own address into the
 * replicated state when it begins to serve, so that any member can redirect a client. The
 * configuration has no field for these addresses, and guessing them from port numbers would fail
 * behind a proxy. They are read from this member's own state: a late or missing address costs a
 * detour, but never gives a wrong answer. An address counts only in the cluster and for the data
 * directory that announced it, because a restored backup contains addresses of the old cluster, to
 * which no client may be sent.
 */
import { get, type KvResult, type KvValue, put, scan } from 'seedraft/kv';
import type { Gateway } from './gateway.ts';
import { DIRECTORY_NAMESPACE } from './namespace.ts';

const RETRY_MS = 200;
/** Most members that are read; clusters are small. */
const MAX_MEMBERS = 256;

/** The member that announces: one data directory in one cluster. */
type Announcement = readonly [clusterId: string, incarnation: string, address: string];

export class Directory {
  readonly #gateway: Gateway;
  readonly #protocol: string;
  #isOver = false;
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
    if (this.#isOver) return;
    this.#timer = setTimeout(() => {
      this.announce(address).catch(() => {});
    }, RETRY_MS);
  }

  async #write(key: string, announcement: Announcement): Promise<boolean> {
    const query = get(DIRECTORY_NAMESPACE, key);
    const known = await this.#gateway.ask({ type: 'Query', mode: 'linearizable', query });
    if (known.type !== 'Ok') return false;
    const found = known.value as KvResult;
    if (found.status === 'found' && isSame(found.item.value, announcement)) return true;
    const command = put(DIRECTORY_NAMESPACE, key, [...announcement]);
    const reply = await this.#gateway.ask({ type: 'Command', command });
    return reply.type === 'Ok';
  }

  stop(): void {
    this.#isOver = true;
    clearTimeout(this.#timer);
  }

  /** Addresses by member id, for members of the configuration as known to this member. */
  async addresses(): Promise<ReadonlyMap<number, string>> {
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
      // The id is not bound to a data directory yet, so the announcement cannot be attributed to
      // it.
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
