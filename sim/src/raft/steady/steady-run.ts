/**
 * The safety phase of a plan with `steady`. It looks at the healthy members several times per
 * election timeout, and passes their temporary states to the rule L10. Where it can, it looks at
 * their disks and answers, and not at what they report. The phase ends once nothing is pending.
 */

import { memberOf, type Raft } from '../../../../packages/core/src/index.ts';
import { FLOOR_LEVEL, type HeldState } from '../../../../packages/replica/src/index.ts';
import type { Clients } from '../../clients/clients.ts';
import type { Phase, Wait } from '../../engine/system.ts';
import type { Observer } from '../../plan/observer.ts';
import { longestTimeout } from '../../plan/settings.ts';
import { LastingStates } from '../../properties/lasting-states.ts';
import { LOST_AT_CHANGE } from '../../properties/s24-expired-sessions.ts';
import type { Micros } from '../../time/clock.ts';
import type { SimMember } from '../member.ts';
import type { Nemesis } from '../nemesis.ts';
import type { World } from '../world.ts';
import { Health } from './health.ts';
import { SteadyLoad } from './load.ts';

const SAMPLES_PER_TIMEOUT = 4;

export class SteadyRun implements Observer {
  readonly health: Health;
  /** 1 if the run has had a healthy majority and leader for long enough to be judged. */
  checks = 0;
  readonly #world: World;
  readonly #faults: Nemesis;
  readonly #load: SteadyLoad;
  readonly #rule: LastingStates;
  readonly #timeout: Micros;
  /** Names the healthy members and their boots. */
  #healthy = '';
  #hasHealthyLeader = false;

  constructor(world: World, faults: Nemesis, clients: Clients) {
    this.#world = world;
    this.#faults = faults;
    this.#timeout = longestTimeout(world.plan) * 1_000;
    this.health = new Health(world);
    this.#load = new SteadyLoad(world, faults, clients, this.#timeout);
    this.#rule = new LastingStates(this.#timeout);
  }

  onFault(): void {
    this.#rule.restart(this.#world.now);
  }

  *run(isStopped: Wait['isMet']): Phase<boolean> {
    const world = this.#world;
    const { duration, faults } = world.plan;
    const changes = faults.flatMap(({ at, duration: length }) => [at, at + length]);
    const lastChange = Math.max(0, ...changes.filter((at) => at < duration));
    const isChecked = world.rules?.includes('L10') ?? true;
    const interval = Math.ceil(this.#timeout / SAMPLES_PER_TIMEOUT);
    this.#load.start();
    // The last sample precedes the end, at which the faults are healed.
    while (world.now + interval < duration) {
      if (yield { until: world.now + interval, isMet: isStopped }) return true;
      if (!isChecked) continue;
      this.#sample();
      if (world.now <= lastChange) continue;
      if (this.#rule.isJudged && this.#hasHealthyLeader) this.checks = 1;
      if (this.#rule.isQuiet) break;
    }
    for (const name of this.#rule.held) world.note(`held:${name}`);
    return false;
  }

  #sample(): void {
    const { now, plan } = this.#world;
    const rule = this.#rule;
    const healthy = this.health.majority(this.#faults.leader()?.id ?? 0);
    const names = healthy?.map(({ id, boots }) => `${id}.${boots}`).join() ?? '';
    // Without these two settings, a member outside the majority can depose its leaders.
    const isStable = plan.raft.preVote && plan.raft.checkQuorum;
    if (healthy === null || !isStable || names !== this.#healthy) rule.restart(now);
    this.#healthy = names;
    if (healthy === null) return;
    if (healthy.some(({ replica }) => replica!.bootstrap !== null)) {
      this.#sampleBootstrap(healthy);
      return;
    }

    const term = Math.max(...healthy.map(({ raft }) => raft!.currentTerm));
    const leader = this.#world.members.find(
      ({ status, raft }) =>
        status === 'up' && raft!.role === 'leader' && raft!.currentTerm === term,
    );
    if (leader === undefined) {
      rule.sample(now, [{ name: 'election', member: healthy[0]!.id }]);
      return;
    }
    rule.noteLeader(now, term);
    // Nothing is promised behind a leader that is itself faulty, beside what S25.majority checks.
    this.#hasHealthyLeader = healthy.includes(leader);
    if (!this.#hasHealthyLeader) rule.sample(now, []);
    else rule.sample(now, this.#seen(leader, healthy), this.#reported(healthy));
  }

  /** A bootstrap needs all initial members, each with the disk that the others have recorded. */
  #sampleBootstrap(healthy: readonly SimMember[]): void {
    const { now, plan } = this.#world;
    const initial = healthy.filter(({ id }) => id <= plan.members.length);
    const waiting = initial.filter(({ replica }) => replica!.bootstrap !== null);
    const isRefused = waiting.some(({ replica }) => replica!.bootstrap!.refusedBy.length > 0);
    this.#hasHealthyLeader = false;
    if (initial.length < plan.members.length || isRefused) this.#rule.restart(now);
    else
      this.#rule.sample(
        now,
        waiting.map(({ id }) => ({ name: 'bootstrap', member: id })),
      );
  }

  #reported(healthy: readonly SimMember[]): HeldState[] {
    const all = healthy.flatMap(({ replica }) => [...replica!.heldStates()]);
    // Followers are reported by their leader, also if they are faulty.
    return all.filter(({ member }) => healthy.some(({ id }) => id === member));
  }

  *#seen(leader: SimMember, healthy: readonly SimMember[]): Generator<HeldState> {
    const { plan } = this.#world;
    const raft = leader.raft!;
    const members = healthy.filter(({ id }) => raft.configuration.members.some((m) => m.id === id));
    const cores = members.map((one) => one.raft!);
    yield* this.#rule.ofCores(raft, cores, leader.settings);
    yield* this.#ofLeader(leader, members);
    const time = leader.replica!.estimatedTime(leader.clock());
    const hasTimeBegun = leader.replica!.clusterTime > 0;
    for (const member of members) {
      const { id, replica } = member;
      if (memberOf(member.raft!.configuration, id) === undefined)
        yield { name: 'join', member: id };
      yield* this.#ofState(member);
      yield* this.#retainedBy(member, this.#hearsFaultyFollower(member.raft!, members));
      if (plan.steady !== 'none')
        yield { name: 'waiting read', member: id, progress: this.#load.probe(member) };
      const lost = time - replica!.estimatedTime(member.clock());
      if (hasTimeBegun && member.boots > 1 && lost > LOST_AT_CHANGE + this.#timeout / 1_000)
        yield { name: 'cluster time', member: id };
    }
  }

  *#ofLeader(
    { id, replica, raft }: SimMember,
    healthy: readonly SimMember[],
  ): Generator<HeldState> {
    const { plan } = this.#world;
    if (plan.steady !== 'none')
      yield { name: 'waiting write', member: id, progress: this.#load.written };
    const level = Math.min(...healthy.map((member) => member.level));
    const areAllUp = healthy.length === raft!.configuration.members.length;
    if (replica!.level < (areAllUp ? level : Math.min(level, FLOOR_LEVEL)))
      yield { name: 'raising the level', member: id };

    const { failures = 1, downtime = 1 } = plan.archive ?? {};
    const archived = failures + downtime === 0 ? replica!.archiveStatus(0) : null;
    if (archived?.pendingEntries)
      yield this.#rule.round('upload', id, archived.index, replica!.appliedIndex);
  }

  *#ofState(member: SimMember): Generator<HeldState> {
    const { id, rows, store, replica, raft } = member;
    const { appliedIndex } = replica!;
    if (member.isAt('snapshot-loading')) yield { name: 'loading a snapshot', member: id };
    if (appliedIndex < raft!.commitIndex)
      yield this.#rule.round('unapplied entries', id, appliedIndex, raft!.commitIndex);
    if (store!.isWritingSnapshot || member.checks.isSnapshotDue)
      yield { name: 'taking a snapshot', member: id, progress: raft!.snapshot?.id ?? '' };
    const saved = rows?.savedIndex ?? null;
    if (saved !== null && saved < appliedIndex)
      yield this.#rule.round('unsaved rows', id, saved, appliedIndex);
    const backup = this.#faults.operators.oldestBackup(member);
    if (backup !== undefined) yield { name: 'backup', member: id, progress: backup };
  }

  /** What a member keeps for its followers costs more with every write. */
  *#retainedBy(member: SimMember, isAwaited: boolean): Generator<HeldState> {
    const { id, rows, store, raft } = member;
    const isWritten = this.#world.plan.steady === 'writes';
    const view = rows?.isUsed ? rows.oldestView : undefined;
    if (view !== undefined && (isWritten || !isAwaited))
      yield { name: 'frozen view', member: id, progress: view };

    const base = raft!.snapshot;
    if (!isWritten || base === null) return;
    const old = [...store!.snapshots].find((one) => one !== base.id);
    if (old !== undefined) yield { name: 'old snapshot', member: id, progress: old };
    const { storedFrom } = raft!.log;
    if (!isAwaited && storedFrom > 0 && storedFrom < base.lastIncludedIndex)
      yield this.#rule.round('retained log', id, storedFrom, base.lastIncludedIndex);
  }

  #hearsFaultyFollower(raft: Raft, healthy: readonly SimMember[]): boolean {
    const patience = 2 * (this.#timeout / 1_000);
    return raft
      .status()
      .followers.some(
        ({ id, silentFor }) => silentFor < patience && !healthy.some((m) => m.id === id),
      );
  }
}
