/**
 * A member as the HTTP port shows it: its progress while it starts, and then its view of the
 * cluster.
 */
import { Credentials, type NodeEvent, type RunningNode } from '../../../node/src/index.ts';
import type { BackupMetrics } from '../../../replica/src/index.ts';
import { withLocalCommands } from '../../../support/src/index.ts';
import type { ClusterReport, ReportedEvent } from '../../../viewer/src/index.ts';
import type { ClusterReporter } from './cluster-report.ts';
import { describeEvent, isOwnLeadership, UNAUTHENTICATED_EVENTS } from './event-log.ts';
import { History } from './history.ts';

const MAX_EVENTS = 12;

export class MonitoredMember {
  /** The running member. Null while it is starting. */
  node: RunningNode | null = null;
  /** What the start is waiting for. */
  starting = 'starting: opening its data directory';
  /** This is called with true when a turn is stuck, and with false if it ends after all. */
  onStuck: (isStuck: boolean) => void = () => {};
  /** This is called with a sentence for the member's log if the port fails. */
  warn: (sentence: string) => void = () => {};
  readonly #credentials: Credentials;
  readonly #backups: () => BackupMetrics | null;
  readonly #history = new History();
  readonly #events: ReportedEvent[] = [];
  #id = 0;
  #reporter: ClusterReporter | null = null;

  /** `credentials` are used for requests to other members. */
  constructor(credentials = new Credentials(), backups: () => BackupMetrics | null = () => null) {
    this.#credentials = credentials;
    this.#backups = backups;
  }

  get backups(): BackupMetrics | null {
    return this.#backups();
  }

  onEvent(event: NodeEvent): void {
    // This event may quote the state, so it is kept off the page, which anyone can read.
    if (event.type === 'MachineFailed') return;
    if (this.node === null) this.starting = `starting: ${describeEvent(event)}`;
    if (event.type === 'Started') this.#id = event.id;
    const { level, type } = event;
    if ('subject' in event && event.code === 'MACHINE_STUCK') {
      this.onStuck(type === 'ProblemRaised');
      return;
    }
    // Unauthenticated clients must not be able to evict other events, or to put text on the page.
    if (level === 'debug' || UNAUTHENTICATED_EVENTS.has(type) || isOwnLeadership(event, this.#id))
      return;
    this.#events.push({ at: Date.now(), level, message: withLocalCommands(describeEvent(event)) });
    if (this.#events.length > MAX_EVENTS) this.#events.shift();
  }

  begin(node: RunningNode): void {
    this.node = node;
    this.#reporter = null;
    this.#history.begin(node);
    void node.stopped.then(() => this.#history.stop());
  }

  /** The data of the status page. */
  async report(): Promise<ClusterReport> {
    if (this.node === null) {
      return {
        title: this.starting,
        isWell: false,
        hasWarnings: false,
        advice: [],
        self: null,
        members: [],
        history: [],
        events: this.#events,
      };
    }
    if (this.#reporter === null) {
      // Loaded on demand, because it needs the client library and most members never serve the
      // page.
      const { ClusterReporter } = await import('./cluster-report.ts');
      this.#reporter ??= new ClusterReporter(this.node, this.#credentials);
    }
    return {
      ...(await this.#reporter.report()),
      history: this.#history.samples,
      events: this.#events,
    };
  }
}
