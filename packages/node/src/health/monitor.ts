/**
 * A member's periodic work: polling for problems, saving the commit index, and correcting
 * addresses.
 */

import {
  type Configuration,
  type Event,
  type MemberId,
  memberOf,
} from '../../../core/src/index.ts';
import type { ClientReply, ClientRequest, Replica } from '../../../replica/src/index.ts';
import { doubtfulAddresses, newSoleAddress } from '../join/advertised-addresses.ts';
import { type Observation, startCorrections } from '../join/moved-members.ts';
import type { NodeEnvironment } from '../node-environment.ts';
import type { Peers } from '../peers/peers.ts';
import type { Cancel } from '../runtime/clock.ts';
import { CommitMemory, describeDropped } from '../storage/commit-memory.ts';
import { expiringCertificate } from './certificate-expiry.ts';
import { describeCorruption } from './corruption.ts';
import { Leaderless } from './leaderless.ts';
import { describeDifferences, describeLargeState } from './machine-guards.ts';
import { MigrationLog } from './migration-log.ts';
import { watchProgress } from './no-progress.ts';
import { SlowLinks } from './slow-links.ts';
import { watchCommits } from './stalled-commits.ts';
import { watchSwitches } from './switches.ts';
import {
  describeConflict,
  describeEditedIndexes,
  describeFailingEffects,
  describeNoTimeLimit,
  describeOutdated,
  describeTimeAhead,
} from './tables.ts';
import { watchCertificates } from './unusable-certificates.ts';
import { describeTooOld } from './upgrade.ts';

/** How often the commit index is saved. It is only a hint, so it may lag by this much. */
const CHECKPOINT_INTERVAL_MS = 1000;

const WATCHES_REFUSED =
  'This member closes its watches and live queries, and refuses new ones, because it lags in applying committed entries. Clients switch to other members. Check its disk, and its link to the leader.';

interface InForce {
  readonly index: number;
  readonly configuration: Configuration;
}

interface MonitorContext {
  readonly environment: NodeEnvironment;
  readonly replica: Replica;
  readonly peers: Peers;
  readonly incarnation: string;
  readonly request: (request: ClientRequest) => Promise<ClientReply>;
}

export class Monitor {
  readonly #context: MonitorContext;
  readonly #commits: CommitMemory;
  readonly #migrations: MigrationLog | null = null;
  readonly #stopCorrections: Cancel;
  #cancelCheckpoint: Cancel | null = null;
  /** The new address of a cluster's only member, which no peer can discover, or '' if unchanged. */
  readonly #soleAddress: string;
  /** The configuration in force, as of the last event. */
  #inForce: InForce;
  /** Describes the committed entries that were dropped since this start, if any. */
  #dropped: string | null = null;

  constructor(context: MonitorContext) {
    const { environment, replica, request, incarnation } = context;
    const { problems, clock, runningClock, settings, options, peerAddress } = environment;
    const { raft } = replica;
    this.#context = context;
    this.#inForce = { index: raft.configurationIndex, configuration: raft.configuration };
    this.#soleAddress = newSoleAddress(options, peerAddress, raft.configuration);
    this.#commits = new CommitMemory(options.directory, incarnation, raft.log.lastIndex);

    const leaderless = new Leaderless(settings.raft.electionTimeoutMax);
    problems.watch('COMMITTED_DROPPED', () => this.#dropped);
    problems.watch('NO_LEADER', () => leaderless.check(this.#clusterView()));
    const links = new SlowLinks(raft, runningClock, (id) => context.peers.healthOf(id));
    problems.watch('LINK_SLOW', () => links.check());
    problems.watch(
      'COMMITS_STALLED',
      watchCommits(raft, runningClock, settings.raft.electionTimeoutMax, links),
    );
    problems.watch(
      'NO_PROGRESS',
      watchProgress(replica, runningClock, settings.raft.electionTimeoutMax),
    );
    problems.watch('WATCHES_REFUSED', () => (replica.lag.affectsWatches ? WATCHES_REFUSED : null));
    problems.watch('ADDRESS_DOUBTFUL', () => doubtfulAddresses(raft.configuration));
    problems.watch('MEMBER_TOO_OLD', () => describeTooOld(replica));
    problems.watch('STATE_CORRUPT', () => describeCorruption(environment, replica));
    problems.watch('STATE_DIVERGED', () => describeDifferences(replica, environment));
    problems.watch('STATE_LARGE', () => describeLargeState(environment));
    if (environment.supervisor !== null) {
      const { evaluation, machineInfo } = environment.machine;
      const migrations = new MigrationLog(
        evaluation!,
        machineInfo!.version,
        raft.log.lastIndex,
        environment.log,
      );
      this.#migrations = migrations;
      environment.supervisor.onMigration = (finished) => migrations.check(finished);
      migrations.check();
      problems.watch('MACHINE_OUTDATED', () => describeOutdated(environment));
      problems.watch('FIELDS_CONFLICT', () => describeConflict(environment, replica));
      problems.watch('INDEX_DIFFERS', () => describeEditedIndexes(environment));
      problems.watch('INDEX_REMOVED', () => migrations.missingIndexes);
      problems.watch('NO_TIME_LIMIT', describeNoTimeLimit);
      problems.watch('TIME_AHEAD', () => describeTimeAhead(environment));
      problems.watch('EFFECT_FAILS', () => describeFailingEffects(environment));
    }
    watchSwitches(problems, replica, environment.machine);
    const { credentials } = settings;
    credentials.ownAddresses = () => memberOf(raft.configuration, raft.id);
    problems.watch('CERTIFICATE_ENDS', () => expiringCertificate(credentials));
    problems.watch(
      'CERTIFICATE_UNUSABLE',
      watchCertificates(credentials, credentials.ownAddresses),
    );
    problems.watch('RELOAD_REFUSED', () => credentials.refusal);

    this.#scheduleCheckpoint();
    this.#stopCorrections = startCorrections(clock, {
      configuration: () => (raft.role === 'leader' ? raft.configuration : null),
      isUnrecorded: () => raft.configurationIndex === 0,
      observe: (id) => this.#observe(id),
      change: async (changes) => {
        await request({ type: 'ChangeMembership', changes, mode: 'single' });
        this.#checkpoint();
      },
    });
  }

  onRaftEvent(event: Event): void {
    if (event.type === 'ConfigurationInForce') this.#onConfiguration(event);
    if (event.type !== 'Truncated') return;
    const last = this.#commits.drop(event.fromIndex);
    if (last !== 0) this.#dropped = describeDropped(event.fromIndex, last);
  }

  /**
   * Forgets the announcements that the previous configuration holds, since a checkpoint may never
   * see it. It is committed if the next one was appended to it, but not necessarily if a snapshot or
   * a truncation has replaced it.
   */
  #onConfiguration(next: InForce): void {
    const { raft, peers } = this.#context.replica;
    const isAppended = next.index > this.#inForce.index && next.index >= raft.log.firstIndex;
    if (isAppended) peers.recorded(this.#inForce.configuration);
    this.#inForce = next;
  }

  stop(): void {
    this.#stopCorrections();
    this.#cancelCheckpoint?.();
    this.#checkpoint();
  }

  #scheduleCheckpoint(): void {
    this.#cancelCheckpoint = this.#context.environment.clock.after(CHECKPOINT_INTERVAL_MS, () => {
      this.#checkpoint();
      // A snapshot changes the rows without a call of onMigration.
      this.#migrations?.check();
      this.#scheduleCheckpoint();
    });
  }

  /**
   * Saves the commit index, and forgets the announcements that the committed configuration holds.
   */
  #checkpoint(): void {
    const { raft, peers } = this.#context.replica;
    this.#commits.note(raft.commitIndex);
    if (raft.commitIndex >= this.#inForce.index) peers.recorded();
  }

  #clusterView(): Parameters<Leaderless['check']>[0] {
    const { environment, replica, peers } = this.#context;
    const { id, leader, configuration } = replica.raft;
    const connected = new Set(peers.status().flatMap((one) => (one.connected ? [one.id] : [])));
    return { now: environment.runningClock.now(), id, leader, configuration, connected };
  }

  #observe(id: MemberId): Observation | undefined {
    const { replica, peers } = this.#context;
    const { raft } = replica;
    const facts = id === raft.id ? replica.peers.introduction(id) : replica.peers.get(id);
    const isAlone = raft.configuration.members.length === 1;
    return facts && { facts, movedTo: isAlone ? this.#soleAddress : peers.movedTo(id) };
  }
}
