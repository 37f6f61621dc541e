/**
 * The data of a member's status page: asks every member for its status, and applies the same rules
 * as `seedraft status`.
 */
import { type Client, connect } from 'seedraft/client';
import type { Credentials, RunningNode } from 'seedraft/node';
import { formatAddress, isLoopback, isWildcard, parseAddress } from 'seedraft/node/address';
import type { ClusterReport, ReportedMember } from '#viewer';
import { advice, ask, nameOf, type Place, type Seen, see, title } from '../cluster-view.ts';
import { asClient } from './ask-leader.ts';

/** A member that takes longer than this is shown as silent. */
const WITHIN = 1500;
/** Answers are reused for this long, however many people open the page. */
const KEPT = 1000;
/** The client is closed after this long without a request. */
const IDLE = 10_000;

export class ClusterReporter {
  readonly #node: RunningNode;
  readonly #credentials: Credentials;
  #client: Promise<Client> | null = null;
  #idle: NodeJS.Timeout | undefined;
  #asked: { readonly at: number; readonly seen: Promise<Seen> } | null = null;

  constructor(node: RunningNode, credentials: Credentials) {
    this.#node = node;
    this.#credentials = credentials;
  }

  async report(): Promise<Omit<ClusterReport, 'history' | 'events'>> {
    const now = performance.now();
    if (this.#asked === null || now - this.#asked.at > KEPT) {
      this.#asked = { at: now, seen: this.#look() };
    }
    const seen = await this.#asked.seen;
    const { name, clusterId, version, uptime } = this.#node.status();
    // The list of members says who does not answer, so these lines only say why.
    const lines = advice(
      seen,
      () => null,
      (silent) => silent,
    );
    return {
      title: title(seen),
      isWell: seen.leader !== null && seen.hasMajority,
      hasWarnings: lines.length > 0,
      advice: lines,
      self: { name, clusterId, version, uptime },
      members: seen.places.map((place) => this.#memberOf(place, seen)),
    };
  }

  async #look(): Promise<Seen> {
    const own = this.#node.status();
    const others = own.configuration.members
      .filter(({ id, clientAddress }) => id !== own.id && clientAddress !== '')
      .map(({ clientAddress }) => clientAddress);
    const endpoints = [this.#node.clientAddress, ...others].filter((one) => one !== '');
    const answers = await Promise.all(
      others.map((address) => ask(this.#connected(endpoints), address, WITHIN)),
    );
    return see([{ address: this.#node.clientAddress, status: own }, ...answers]);
  }

  /** One client for all requests, closed when the page has not been open for a while. */
  #connected(endpoints: readonly string[]): Promise<Client> {
    clearTimeout(this.#idle);
    this.#idle = setTimeout(() => this.stop(), IDLE).unref();
    this.#client ??= connect({
      endpoints,
      clusterId: this.#node.clusterId,
      name: 'page of a member',
      timeouts: { connect: WITHIN, call: WITHIN },
      exactlyOnce: false,
      ...asClient(this.#credentials),
    });
    this.#client.catch(() => {
      this.#client = null;
    });
    return this.#client;
  }

  stop(): void {
    clearTimeout(this.#idle);
    const client = this.#client;
    this.#client = null;
    void client?.then((one) => one.close({ within: 0 })).catch(() => {});
  }

  #memberOf(place: Place, { leader }: Seen): ReportedMember {
    const { id, member, status } = place;
    const appliedIndex = status?.appliedIndex ?? null;
    const isKnown = appliedIndex !== null && leader !== null;
    return {
      id,
      name: nameOf(place),
      role: roleOf(place, member?.role === 'learner'),
      isSelf: id === this.#node.id,
      appliedIndex,
      behind: isKnown ? Math.max(0, leader.commitIndex - appliedIndex) : null,
      peerAddress: member?.peerAddress ?? '',
      clientAddress: place.address,
      page: pageOf(place),
    };
  }
}

/** The URL of a member's status page, or '' if it has none that other machines can reach. */
export function pageOf({ status, address }: Pick<Place, 'status' | 'address'>): string {
  const listened = status?.httpAddress ?? '';
  const http = parseAddress(listened);
  const client = parseAddress(address);
  if (http === null || client === null) return '';
  if (isLoopback(listened) && !isLoopback(address)) return '';
  const host = isWildcard(listened) ? client.host : http.host;
  return `http://${formatAddress({ host, port: http.port })}/`;
}

function roleOf({ status, isStarted }: Place, isLearner: boolean): string {
  if (status === null) return isStarted ? 'no answer' : 'not started';
  return isLearner ? 'learner' : status.role;
}
