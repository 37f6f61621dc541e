/**
 * The members by id, from boot to loss, and their disks. Ids are assigned in order and never twice.
 * A member only boots from the data that the store's production code recovers from its disk.
 */

import { hexOf } from '../../../packages/codec/src/index.ts';
import {
  type Configuration,
  EMPTY_CONFIGURATION,
  type Index,
  isVoterIn,
  type MemberId,
  type Term,
} from '../../../packages/core/src/index.ts';
import {
  announcementOf,
  identityOf,
  isUsersClass,
  knowsDeletions,
  MemberStopped,
  type RecoveredMember,
  Replica,
  type ReplicaOptions,
  type StateMachine,
} from '../../../packages/replica/src/index.ts';
import type { Disk, DiskOptions } from '../disk/disk.ts';
import { UserMistake } from '../engine/stop-reason.ts';
import type { CrashFate, DiskFault } from '../plan/observer.ts';
import { memberLimits, newestLevel, settingsAt } from '../plan/settings.ts';
import { SIMULATED } from '../plan/simulated.ts';
import { WallClocks } from '../plan/wall-clocks.ts';
import { EventKind } from '../time/choices.ts';
import { Clock, type Micros } from '../time/clock.ts';
import { msg } from '../violations/text.ts';
import { Violation } from '../violations/violation.ts';
import type { Archive } from './archive/archive.ts';
import { bootstrapConfiguration, bootstrapMember, incarnationOf } from './bootstrap.ts';
import { CheckedRows } from './checkers/checked-rows.ts';
import { CheckedStore } from './checkers/checked-store.ts';
import { GUARD_CODES, guardsOf } from './guards.ts';
import { SimMember } from './member.ts';
import type { Rollout } from './rollout.ts';
import { Versions } from './versions.ts';
import type { World } from './world.ts';

function isOnlyVoter({ id, raft }: SimMember): boolean {
  if (raft === null) return false;
  const { configuration } = raft;
  return configuration.members.every((one) => one.id === id || !isVoterIn(configuration, one.id));
}

/** The log and term of a disk to which nothing was ever written. */
const BLANK = { log: null, term: 0 };

/**
 * Faults that may destroy the disk's content; the others only delay operations, or are reported in
 * time.
 */
const DAMAGING: ReadonlySet<DiskFault['kind']> = new Set([
  'bit-rot',
  'record-rot',
  'state-rot',
  'misdirected-write',
  'stale-read',
  'short-read',
  'read-error',
  'old-store',
  'lost-store',
]);

export class Roster {
  readonly members: SimMember[] = [];
  /** The planned members, in force from index 0. */
  readonly bootstrap: Configuration;
  readonly #world: World;
  readonly createMachine: () => StateMachine;
  /** Set before the start if members begin on an earlier version of the machine. */
  rollout: Rollout | null = null;
  /** Set before the start if members archive their log. */
  archive: Pick<Archive, 'lacksLastEntry' | 'optionsOf'> | null = null;
  readonly wallClocks: WallClocks;
  readonly #disk: (options: DiskOptions) => Disk;
  readonly #byId: (SimMember | undefined)[] = [];
  readonly #clockOrigin: Micros;
  readonly versions: Versions;

  constructor(world: World, machine: () => StateMachine, disk: (options: DiskOptions) => Disk) {
    this.#world = world;
    this.createMachine = machine;
    this.#disk = disk;
    this.wallClocks = new WallClocks(world, this.members);
    // Clocks never show a negative time, however far apart their offsets are.
    let earliest = 0;
    for (const { clock } of world.plan.members) earliest = Math.min(earliest, clock.offset);
    this.#clockOrigin = -earliest;
    this.bootstrap = bootstrapConfiguration(world.plan, world.randomness);
    this.versions = new Versions(world, this.members);
  }

  /** Boots the planned members. */
  start(): void {
    this.#world.plan.members.forEach((planned, position) => {
      const id = position + 1;
      const clock = new Clock(this.#clockOrigin + planned.clock.offset, planned.clock.drift);
      const member = this.#add(id, planned.name, clock);
      const incarnation = incarnationOf(this.#world.randomness, id, 0);
      this.format(member, bootstrapMember(planned, this.bootstrap, incarnation));
    });
    for (const member of this.members.slice()) this.boot(member);
  }

  member(id: MemberId): SimMember {
    const member = this.#byId[id];
    if (member === undefined) throw new Error(`there is no member ${id}`);
    return member;
  }

  /** Starts a new member outside every configuration. */
  spawn(): SimMember {
    const id = this.members.length + 1;
    const stream = this.#world.randomness.stream('spawn', id);
    const bound = Math.floor(this.#world.plan.raft.clockDriftBound * 500_000);
    const clock = new Clock(
      this.#clockOrigin + stream.below(1_000_000),
      stream.between(-bound, bound),
    );
    const member = this.#add(id, `n${id}`, clock);
    this.format(member, bootstrapMember(BLANK, EMPTY_CONFIGURATION, this.newIncarnation(id)));
    this.boot(member);
    return member;
  }

  #add(id: MemberId, name: string, clock: Clock): SimMember {
    const member = new SimMember(this.#world, id, name, clock);
    this.members.push(member);
    this.#byId[id] = member;
    this.#world.network.addMember(id);
    return member;
  }

  newIncarnation(id: MemberId): string {
    return incarnationOf(this.#world.randomness, id, this.#byId[id]?.boots ?? 0);
  }

  /**
   * Returns the content of an empty disk under this old id, as the flags of its first start would
   * create it.
   */
  bootstrapFor(member: SimMember, incarnation: string): RecoveredMember {
    const isFirst = member.id <= this.#world.plan.members.length;
    return bootstrapMember(BLANK, isFirst ? this.bootstrap : EMPTY_CONFIGURATION, incarnation);
  }

  /** Gives a member a new disk. */
  format(member: SimMember, bootstrap: RecoveredMember): void {
    member.incarnation = bootstrap.incarnation;
    member.forgotten = 0;
    member.replayRecords = [];
    member.verdicts = [];
    member.disk = this.#disk({
      host: member.diskEvents,
      knobs: this.#world.plan.disk,
      hasRows: this.#world.plan.state !== undefined,
      incarnation: bootstrap.incarnation,
      bootstrap,
    });
  }

  /** Replaces the disk with an empty one, from which the member will boot under its old id. */
  forget(member: SimMember): void {
    this.crash(member, 'dropped');
    for (const observer of this.#world.observers.wipe) observer.onWipe(member);
    this.#world.atlas.impair(member.id);
    member.hasAmnesia = true;
    this.format(member, this.bootstrapFor(member, this.newIncarnation(member.id)));
  }

  /**
   * Injects a disk fault. Returns false if there was nothing that it could affect, or if recovery
   * would become impossible.
   */
  injectDiskFault(member: SimMember, fault: DiskFault): boolean {
    const { atlas, observers } = this.#world;
    if (member.disk === null || member.hasAmnesia) return false;
    const damaging = DAMAGING.has(fault.kind);
    if (damaging && !atlas.permits(member.id)) return false;
    if (!member.disk.inject(fault)) return false;
    if (damaging) {
      atlas.impair(member.id);
      member.diskFaultState.damaged();
    }
    for (const observer of observers.diskFault) observer.onDiskFault(member, fault);
    return true;
  }

  /**
   * Rolls the disk of a stopped member back to `copy`. The member had acknowledged entries up to
   * `until`.
   */
  setBack(member: SimMember, copy: () => void, until: Index, term: Term): void {
    copy();
    this.#world.atlas.impair(member.id);
    member.forgotten = until;
    for (const observer of this.#world.observers.diskFault) {
      observer.onDiskFault(member, { kind: 'old-copy', until, term });
    }
  }

  /**
   * Starts a member from its disk. Returns false if the disk is damaged, and the member stays down.
   */
  boot(member: SimMember): boolean {
    if (member.replica !== null || member.disk === null) return member.replica !== null;
    this.#world.executed(EventKind.Boot, member.id, 0, member.boots);
    this.#world.acting = member;
    member.metDamage = member.disk.tainted;

    const recovery = member.disk.recover();
    if (recovery.outcome !== 'intact') this.#assertDamaged(member, recovery.sentence);
    if (recovery.outcome === 'damaged') {
      this.#world.acting = null;
      this.#world.note('recovery:damaged');
      this.#world.reportFault(
        'recovery',
        msg`${member} finds its disk damaged: ${recovery.sentence}`,
      );
      return false;
    }

    if (recovery.outcome === 'repairable') {
      this.#world.note('recovery:repairable');
      this.#world.reportFault('recovery', msg`${member} must repair its log: ${recovery.sentence}`);
    }

    member.diskFaultState.recovered();
    if (member.disk.willFailRead) member.diskFaultState.damaged();
    const machine = this.rollout?.earlierMachine(member) ?? this.createMachine();
    const rows = member.disk.openRows?.();
    const isUsed = !!rows && this.#isOnDisk(member);
    if (isUsed && machine.disk === undefined) {
      throw new UserMistake(
        `state: ${this.#world.plan.state} needs a class with a disk property; remove state from the scenario`,
      );
    }
    member.rows = rows ? new CheckedRows(rows, member.name, isUsed) : null;
    if (member.verdicts.includes('corrupt')) member.rows?.wanted();

    const { raft, level } = settingsAt(this.#world.plan, member.id, member.boots);
    member.level = member.isUpgraded ? newestLevel(this.#world.plan) : level;
    const recovered = member.promises.recall(recovery.member, raft, member.clock());
    member.boots += 1;
    member.settings = raft;
    member.limits = {
      ...memberLimits(this.#world.plan),
      ...member.loweredLimits,
      isDiskNearlyFull: () => member.isDiskLow && knowsDeletions(machine),
    };
    member.startedAt = this.#world.now;
    member.store = new CheckedStore(member.disk, member, this.#world.plan);

    const replica = new Replica({
      id: member.id,
      raft,
      snapshot: this.#world.plan.snapshot,
      recovered,
      seed: this.#world.randomness.words('boot', member.id, member.boots),
      at: member.clock(),
      machine,
      facts: this.#factsOf(member, machine),
      wallClock: this.wallClockOf(member),
      stopwatch: member.checks.readWork.stopwatch,
      archive: this.archive?.optionsOf(member),
      skipEntries: [],
      transport: member,
      store: member.store,
      ...(member.rows && { rows: { store: member.rows, isUsed, ...SIMULATED.rows } }),
      tracer: member,
      ...member.limits,
      highestLevel: member.level,
      raiseLevelAfter: SIMULATED.raiseLevelAfter,
      effectGrace: member.settings.electionTimeoutMax,
      ...guardsOf(member),
    });
    this.#world.acting = null;
    if (!member.hasAmnesia) {
      const repairUntil = Math.max(recovered.core.repairUntil, member.forgotten);
      this.#world.atlas.recovered(member.id, repairUntil);
    }
    member.started(replica, machine, recovered);
    return true;
  }

  /** A simulated member has no addresses, and its name is in the log. Only a class reads identities. */
  #factsOf(member: SimMember, machine: StateMachine): ReplicaOptions['facts'] {
    const process = this.#world.randomness
      .words('process', member.id, member.boots)
      .map(hexOf)
      .join('');
    const identity = isUsersClass(machine) && {
      machineIdentity: announcementOf(identityOf(machine)),
    };
    return () => ({
      ...identity,
      process,
      version: '',
      name: '',
      peerAddress: '',
      clientAddress: '',
    });
  }

  wallClockOf(member: SimMember): () => number {
    return this.wallClocks.of(member.id, () => isOnlyVoter(member));
  }

  #isOnDisk({ id, boots }: SimMember): boolean {
    const { state } = this.#world.plan;
    return state === 'disk' || this.#world.randomness.draw('state', id).chance(`${boots}`, 500_000);
  }

  /** Crashes a member, which loses its volatile state. */
  crash(member: SimMember, how: CrashFate): void {
    if (member.replica === null) return;
    for (const observer of this.#world.observers.crash) observer.onCrash(member);
    this.#halt(member, how);
  }

  /**
   * Whether a member may stop itself for this reason: its disk failed, or the cluster uses features
   * that its version lacks. In the second case it is restarted with the new version.
   */
  mayStop(member: SimMember, thrown: unknown): thrown is MemberStopped {
    if (!(thrown instanceof MemberStopped)) return false;
    const { wrongState } = member.checks;
    if (thrown.code === 'STATE_DIVERGED' && wrongState.hasSeen.outvoted) {
      wrongState.onOutvoted();
      return true;
    }
    if (GUARD_CODES.includes(thrown.code)) return false;
    if (this.rollout?.excuses(member, thrown)) return true;
    if (!this.versions.isOutdated(member, thrown)) return member.diskFaultState.allowsStop;
    member.isUpgraded = true;
    return true;
  }

  /**
   * Handles a member that stopped by itself, perhaps during its boot. Its host keeps running, so no
   * written data is lost.
   */
  stoppedItself(member: SimMember): void {
    if (member.replica === null) this.#halt(member, 'kept');
    else this.crash(member, 'kept');
  }

  #halt(member: SimMember, how: CrashFate): void {
    member.stopped();
    member.disk?.crash(how);
    this.versions.disconnect(member);
  }

  /**
   * Checks that reported damage is real. An incomplete last write, or a disk that was repaired, is
   * no reason to give up a member.
   */
  #assertDamaged(member: SimMember, message: string): void {
    if (this.#world.atlas.impaired.includes(member.id)) return;
    throw new Violation(
      'S11',
      msg`${member} declares its disk damaged, although no fault has hit that disk since it was last intact: ${message}`,
    );
  }
}
