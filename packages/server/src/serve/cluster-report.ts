/**
 * The data of a member's status page: asks every member for its status, and applies the same rules
 * as `seedraft status`.
 */

import { type Client, connect } from '../../../client/src/index.ts';
import type { Credentials, RunningNode } from '../../../node/src/index.ts';
import {
  formatAddress,
  isLoopback,
  isWildcard,
  parseAddress,
} from '../../../node/src/net/address.ts';
import type { ClusterReport, ReportedMember } from '../../../viewer/src/index.ts';
import { withoutKeysAndOwners } from '../problems-of.ts';
import { advice } from '../status/advice.ts';
import { ask, STATUS_TIMEOUT_MS } from '../status/ask.ts';
import {
  type ClusterView,
  combineAnswers,
  type MemberRow,
  nameOf,
} from '../status/cluster-view.ts';
import { isWell } from '../status/health.ts';
import { machineLabel, title } from '../status/summary.ts';
import { reportRows } from '../tables-view.ts';
import { asClient } from './ask-leader.ts';

/** Answers are reused for this long, however many people open the page. */
const CACHE_MS = 1000;
/** The client is closed after this long without a request. */
const IDLE_MS = 10_000;

export class ClusterReporter {
  readonly #node: RunningNode;
  readonly #credentials: Credentials;
  #client: Promise<Client> | null = null;
  #idle: NodeJS.Timeout | undefined;
  #isStopped = false;
  #cached: { readonly at: number; readonly view: Promise<ClusterView> } | null = null;

  constructor(node: RunningNode, credentials: Credentials) {
    this.#node = node;
    this.#credentials = credentials;
    void node.stopped.then(() => {
      this.#isStopped = true;
      this.#disconnect();
    });
  }

  async report(): Promise<Omit<ClusterReport, 'history' | 'events'>> {
    const now = performance.now();
    if (this.#cached === null || now - this.#cached.at > CACHE_MS) {
      this.#cached = { at: now, view: this.#askMembers() };
    }
    const view = await this.#cached.view;
    const { name, clusterId, version, uptime } = this.#node.status({ digest: false });
    // The list of members says who does not answer, so these lines only say why.
    const lines = advice(
      view,
      () => null,
      (silent) => silent,
    );
    const rows = reportRows(view);
    return {
      title: title(view),
      isWell: isWell(view),
      hasWarnings: lines.length > 0,
      advice: lines,
      self: { name, clusterId, version, uptime },
      members: view.rows.map((row) => this.#memberOf(row, view)),
      ...(rows && { rows }),
    };
  }

  async #askMembers(): Promise<ClusterView> {
    const own = this.#node.status({ digest: false });
    const others = own.configuration.members
      .filter(({ id, clientAddress }) => id !== own.id && clientAddress !== '')
      .map(({ clientAddress }) => clientAddress);
    const endpoints = [this.#node.clientAddress, ...others].filter((one) => one !== '');
    const answers = await Promise.all(
      others.map((address) => ask(this.#connected(endpoints), address, STATUS_TIMEOUT_MS)),
    );
    // Requests can arrive after the member has stopped. An open client would keep the process up.
    if (this.#isStopped) this.#disconnect();
    const all = [{ address: this.#node.clientAddress, status: own }, ...answers].map((one) =>
      one.status === null ? one : { ...one, status: withoutKeysAndOwners(one.status) },
    );
    return combineAnswers(all, own);
  }

  /** One client for all requests, closed when the page has not been open for a while. */
  #connected(endpoints: readonly string[]): Promise<Client> {
    clearTimeout(this.#idle);
    this.#idle = setTimeout(() => this.#disconnect(), IDLE_MS).unref();
    this.#client ??= connect({
      endpoints,
      clusterId: this.#node.clusterId,
      name: 'page of a member',
      timeouts: { connect: STATUS_TIMEOUT_MS, call: STATUS_TIMEOUT_MS },
      exactlyOnce: false,
      ...asClient(this.#credentials),
    });
    this.#client.catch(() => {
      this.#client = null;
    });
    return this.#client;
  }

  #disconnect(): void {
    clearTimeout(this.#idle);
    const client = this.#client;
    this.#client = null;
    void client?.then((one) => one.close({ within: 0 })).catch(() => {});
  }

  #memberOf(row: MemberRow, { leader }: ClusterView): ReportedMember {
    const { id, member, status } = row;
    const appliedIndex = status?.appliedIndex ?? null;
    const isKnown = appliedIndex !== null && leader !== null;
    return {
      id,
      name: nameOf(row),
      role: roleOf(row, member?.role === 'learner'),
      isSelf: id === this.#node.id,
      appliedIndex,
      behind: isKnown ? Math.max(0, leader.commitIndex - appliedIndex) : null,
      peerAddress: member?.peerAddress ?? '',
      clientAddress: row.address,
      page: pageOf(row),
      ...(status?.machine && { machine: machineLabel(status.machine) }),
    };
  }
}

/** The URL of a member's status page, or '' if it has none that other machines can reach. */
export function pageOf({ status, address }: Pick<MemberRow, 'status' | 'address'>): string {
  const listened = status?.httpAddress ?? '';
  const http = parseAddress(listened);
  const client = parseAddress(address);
  if (http === null || client === null) return '';
  if (isLoopback(listened) && !isLoopback(address)) return '';
  const host = isWildcard(listened) ? client.host : http.host;
  return `http://${formatAddress({ host, port: http.port })}/`;
}

function roleOf({ status, isStarted }: MemberRow, isLearner: boolean): string {
  if (status === null) return isStarted ? 'no answer' : 'not started';
  return isLearner ? 'learner' : status.role;
}
