/**
 * The drill, which follows the liveness phase: all members are healed, and an operator uses every
 * request of the API, in a random order, while clients go on. Each request must succeed (L8), and
 * the cluster must make progress meanwhile (L9). Members keep what the faults have left in their
 * memory, since a restart would hide it.
 */

import {
  memberOf as entryOf,
  type Member,
  type MemberChange,
} from '../../../../packages/core/src/index.ts';
import type { Capture } from '../../../../packages/replica/src/index.ts';
import type { Clients } from '../../clients/clients.ts';
import { typeNumber } from '../../engine/link.ts';
import type { Phase } from '../../engine/system.ts';
import { askWhileBehind } from '../../faults/half-done.ts';
import { memberOf, roleOf } from '../../faults/operator.ts';
import { isAtSite } from '../../faults/sites.ts';
import type { MemberView } from '../../plan/observer.ts';
import { everySetting } from '../../plan/settings.ts';
import { isQuorum } from '../../properties/quorum.ts';
import type { Draw } from '../../time/random.ts';
import { BOUNDS } from '../../violations/bounds.ts';
import { msg, ref } from '../../violations/text.ts';
import { Backup } from '../backup.ts';
import { LivenessImpossible } from '../liveness-core.ts';
import type { SimMember } from '../member.ts';
import type { Nemesis } from '../nemesis.ts';
import type { World } from '../world.ts';
import { catchUp, OBSTACLES } from './catch-up.ts';
import { HealthyCluster } from './cluster.ts';
import { EMPTY_WRITE, Load } from './load.ts';
import { Requests } from './requests.ts';
import type { WorkBounds } from './work.ts';

const MODES = ['single', 'joint', 'explicit'] as const;
/** The share of the exercises that meet a heavy load, in ppm. */
const HEAVY = 700_000;
/** In ms. */
const SESSION_TIMEOUT = 3_600_000;

/** It throws `LivenessImpossible` where no correct cluster could pass. */
export class Drill {
  readonly #world: World;
  readonly #cluster: HealthyCluster;
  readonly #requests: Requests;
  readonly #load: Load;
  readonly #clients: Clients;
  readonly #draw: Draw;
  /** A valid query, unless the workload has made none. */
  readonly #query: unknown;
  /** The term after the last election that the operator has caused. */
  #term = 0;

  constructor(world: World, faults: Nemesis, clients: Clients, timerRuns: () => number) {
    this.#world = world;
    this.#clients = clients;
    this.#cluster = new HealthyCluster(world, faults, timerRuns);
    this.#requests = new Requests(this.#cluster);
    this.#draw = world.randomness.draw('drill', 0);
    this.#query = clients.validQuery();
    // An operator may still be replacing a member that was lost in the liveness phase.
    faults.dropPendingActions();
    this.#healAll();
    this.#load = new Load(this.#cluster, clients);
  }

  /** Returns the number of checks by rule. */
  *run(work: WorkBounds): Phase<Readonly<Record<string, number>>> {
    const cluster = this.#cluster;
    // A message that a fault has delayed, such as a TimeoutNow, may rightly cause an election.
    const delay = this.#world.network.lastArrival - this.#world.now;
    if (delay > 0) yield* cluster.wait(delay);
    yield* this.#tidyUp();
    this.#cluster.isStable = cluster.hasSlack;
    work.isOn = true;

    const exercises = [
      () => this.#serve(this.#drawMember()),
      () => this.#copyState(this.#drawMember()),
      () => this.#handOver(),
      () => this.#addAndRemove(),
      () => this.#takeDownFollower(),
    ];
    for (const exercise of this.#draw.shuffle('order', exercises)) {
      this.#drawLoad();
      yield* exercise();
      yield* this.#load.demandAnswer();
      yield* this.#sameLeader();
    }
    yield* this.#rest();
    return cluster.checks;
  }

  /** Draws the leader about as often as all others together. */
  #drawMember(): SimMember {
    const { members } = this.#cluster;
    const leaders = members.filter(({ raft }) => raft?.role === 'leader');
    return this.#draw.pick('member', [...leaders, this.#draw.pick('any member', members)]);
  }

  #drawLoad(): void {
    this.#load.set(this.#draw.chance('heavy', HEAVY) ? 'heavy' : 'light');
  }

  // --- the beginning

  /** Stops the members that were removed or cannot return, and heals all others. */
  #healAll(): void {
    const cluster = this.#cluster;
    const { members, committedConfiguration, network } = this.#world;
    network.ignoresAsymmetry = true;
    const staying = members.filter(
      ({ id, hasAmnesia }) => !hasAmnesia && entryOf(committedConfiguration, id) !== undefined,
    );
    for (const member of members) {
      // A start finds the damage that would otherwise stop the member at any moment.
      if (!staying.includes(member) || member.diskFaultState.allowsStop) cluster.stop(member);
    }
    cluster.admit(staying);
    // A member that has not bootstrapped needs all of the first members.
    const bootstrapping = cluster.members.filter(({ replica }) => replica?.bootstrap);
    for (const member of bootstrapping) cluster.stop(member);

    // A member is gone only if a fault has destroyed its disk. S11 checks each claim of damage.
    const excused = [...bootstrapping, ...members.filter((one) => one.hasAmnesia || one.gone)];
    if (isQuorum(committedConfiguration, (id) => !excused.some((one) => one.id === id))) return;
    throw new LivenessImpossible(
      'the drill cannot begin: too many voters have lost their disks, or have not bootstrapped',
    );
  }

  /** Removes lost members, and the priorities by which leadership would move by itself. */
  *#tidyUp(): Phase<void> {
    const cluster = this.#cluster;
    yield* catchUp(cluster, this.#load, cluster.members);
    const { raft } = yield* cluster.leader();
    for (const { id, priority } of raft!.configuration.members) {
      if (!cluster.ids.includes(id)) {
        yield* this.#requests.change(msg`the removal of ${ref.member(id)}`, [
          { type: 'remove', id },
        ]);
      } else if (priority !== 0) yield* this.#update(this.#world.member(id), { priority: 0 });
    }
    yield* this.#requests.demand('a higher feature level', { type: 'RaiseLevel' });
    yield* this.#write();
    yield* catchUp(cluster, this.#load, cluster.members);
    yield* this.#newLeader();
  }

  // --- leaders

  *#newLeader(): Phase<void> {
    this.#term = (yield* this.#cluster.leader()).raft!.currentTerm;
  }

  *#sameLeader(): Phase<SimMember> {
    const leader = yield* this.#cluster.leader();
    if (leader.raft!.currentTerm === this.#term || !this.#cluster.isStable) return leader;
    const what = msg`has lost its leader of term ${ref.term(this.#term)} under load`;
    throw this.#cluster.violation('L9', what);
  }

  #otherVoters(leader: MemberView): SimMember[] {
    const { members, faults } = this.#cluster;
    return members.filter((one) => one !== leader && roleOf(faults, one.id) === 'voter');
  }

  /** Hands over and back, so that a leader meets what it has kept from its previous term. */
  *#handOver(): Phase<void> {
    const leader = yield* this.#sameLeader();
    const others = this.#otherVoters(leader);
    if (others.length > 0) yield* this.#transfer(this.#draw.pick('successor', [...others, null]));
    yield* this.#transfer(leader);
  }

  /** With null, the leader chooses its successor. */
  *#transfer(to: SimMember | null): Phase<void> {
    yield* this.#sameLeader();
    yield* this.#awaitOldLeases();
    const what = msg`a transfer of leadership to ${to ?? 'any voter'}`;
    yield* this.#requests.demand(what, { type: 'TransferLeadership', target: to?.id ?? 0 });
    yield* this.#newLeader();
    yield* this.#write();
  }

  /** After a start, a member votes for nobody while a lease of its previous boot may last. */
  *#awaitOldLeases(): Phase<void> {
    const cluster = this.#cluster;
    if (!everySetting(this.#world.plan).some(({ leaseReads }) => leaseReads)) return;
    const startedAt = Math.max(...cluster.members.map((member) => member.startedAt));
    const left = startedAt + cluster.longestTimeout - this.#world.now;
    if (left <= 0) return;
    this.#load.set('light');
    yield* cluster.wait(left);
    this.#drawLoad();
  }

  // --- requests to one member

  *#write(): Phase<void> {
    yield* this.#requests.demand('a write', EMPTY_WRITE);
  }

  /** Demands a real command of the built-in store. A user's machine gets an empty batch. */
  *#command(member: SimMember): Phase<void> {
    const cluster = this.#cluster;
    const operation = this.#clients.submitFresh(cluster.ids, member.id);
    cluster.checks.L8 += 1;
    const failing = msg`has not acknowledged ${ref.operation(operation.id)}`;
    yield* cluster.demand('L8', failing, () => operation.outcome === 'ok');
  }

  *#serve(member: SimMember): Phase<void> {
    const requests = this.#requests;
    const { forwardProposals, maxForwardHops } = this.#world.plan.raft;
    const writer = forwardProposals && maxForwardHops > 0 ? member : undefined;
    const opening = { type: 'OpenSession', timeout: SESSION_TIMEOUT } as const;
    const sessionId = (yield* requests.demand('a session', opening, writer)) as number;
    const write = { ...EMPTY_WRITE, sessionId, sequence: 1, firstIncomplete: 1 };
    yield* requests.demand('a write in a session', write, writer);
    yield* requests.demand('the end of a session', { type: 'CloseSession', sessionId }, writer);

    yield* this.#command(member);

    const query = this.#query;
    if (query === undefined) return;
    this.#load.reads = { member, request: { type: 'Query', mode: 'linearizable', query } };
    for (const mode of ['lease', 'linearizable', 'stale'] as const) {
      yield* requests.demand(`a ${mode} read`, { type: 'Query', mode, query }, member);
    }
    this.#load.reads = null;
  }

  /** Asks for a snapshot while a backup is being read, and abandons another backup. */
  *#copyState(member: SimMember): Phase<void> {
    const cluster = this.#cluster;
    const request = { type: 'Capture', mode: 'linearizable' } as const;
    const backup = new Backup(this.#world, member, this.#world.roster.createMachine, 0);
    const capture = yield* this.#requests.demand('a backup', request, member);
    backup.abandon((yield* this.#requests.demand('a second backup', request, member)) as Capture);
    yield* this.#requests.demand('a snapshot', { type: 'Snapshot' }, member);
    backup.read(capture as Capture);
    const failing = msg`has not finished a backup of ${member}`;
    yield* cluster.demand('L8', failing, () => backup.outcome !== null);
    if (backup.outcome !== 'complete' && this.#cluster.isStable)
      throw cluster.violation('L8', failing);
  }

  // --- membership

  *#update(member: SimMember, fields: Partial<Member>): Phase<void> {
    // The leader may promote the member meanwhile, and then refuses an update with its former role.
    for (let role = ''; ;) {
      const { raft } = yield* this.#cluster.leader();
      const known = entryOf(raft!.configuration, member.id)!;
      if (known.role === role) return;
      role = known.role;
      const updated = { ...known, ...fields, incarnation: member.incarnation };
      yield* this.#requests.change(msg`an update of ${member}`, [
        { type: 'update', member: updated },
      ]);
    }
  }

  *#change(what: string, member: SimMember, change: MemberChange): Phase<void> {
    const mode = this.#draw.pick('mode', MODES);
    yield* this.#requests.change(msg`the ${what} of ${member}`, [change], mode);
  }

  /** A member joins, catches up and is promoted. Then it or another voter leaves. */
  *#addAndRemove(): Phase<void> {
    const cluster = this.#cluster;
    const draw = this.#draw;
    // Once the only member has left, nobody could tell the client about its successor.
    if (cluster.members.length === 1) yield* this.#load.connect();
    const member = this.#spawn();
    const { id } = member;
    const addition = { type: 'add', member: memberOf(member, 'learner') } as const;
    yield* this.#requests.change(msg`the addition of ${member}`, [addition]);
    yield* this.#catchUp(member);
    if (draw.chance('serving learner', 300_000)) yield* this.#serve(member);

    this.#drawLoad();
    if (this.#world.plan.raft.autoPromote) {
      const isVoter = (): boolean => roleOf(cluster.faults, id) === 'voter';
      yield* cluster.demand('L9', msg`has not promoted ${member}`, isVoter);
    } else yield* this.#change('promotion', member, { type: 'promote', id });
    // The new voter must know of its promotion before it can lead.
    yield* catchUp(cluster, this.#load, [member]);
    if (draw.chance('leading newcomer', 400_000)) yield* this.#transfer(member);

    const leader = yield* this.#sameLeader();
    const leaving = draw.pick('leaving', [leader, draw.pick('voter', this.#otherVoters(leader))]);
    this.#drawLoad();
    if (draw.chance('demotion', 400_000)) {
      yield* this.#change('demotion', leaving, { type: 'demote', id: leaving.id });
    }
    const removal = { type: 'remove', id: leaving.id } as const;
    // Beside two other voters, no majority depends on the new one while it is empty.
    const successor =
      this.#otherVoters(leaving).length >= 2 && draw.chance('replacement', 250_000)
        ? this.#spawn()
        : null;
    if (successor === null) yield* this.#change('removal', leaving, removal);
    else {
      this.#load.set('light');
      const changes = [{ type: 'add', member: memberOf(successor, 'voter') }, removal] as const;
      yield* this.#requests.change(msg`the replacement of ${leaving}`, changes, 'joint');
    }
    cluster.stop(leaving);
    this.#load.set('light');
    if (leaving === leader) yield* this.#newLeader();
    if (successor !== null) yield* catchUp(cluster, this.#load, [successor]);
  }

  #spawn(): SimMember {
    const member = this.#world.roster.spawn();
    this.#cluster.admit([member]);
    return member;
  }

  /** A follower is down until the leader no longer keeps entries for it. */
  *#takeDownFollower(): Phase<void> {
    const cluster = this.#cluster;
    const others = this.#otherVoters(yield* this.#sameLeader());
    if (others.length < 2) return;
    const member = this.#draw.pick('absent', others);
    this.#load.set('light');
    cluster.stop(member);
    yield* cluster.wait(cluster.longestTimeout);
    yield* this.#update(member, { peerAddress: `${member.name}.moved` });
    if (this.#draw.chance('handover without it', 400_000)) yield* this.#handOver();
    yield* this.#requests.demand('a snapshot', { type: 'Snapshot' });
    cluster.admit([member]);
    yield* this.#catchUp(member);
  }

  /**
   * Interrupts a catch-up at most once. While faults go on, a later election would hide a catch-up
   * that is stuck.
   */
  *#catchUp(member: SimMember): Phase<void> {
    const cluster = this.#cluster;
    const leader = cluster.faults.leader() ?? member;
    const meanwhile = this.#draw.pick('meanwhile', [
      'nothing',
      'nothing',
      'nothing',
      'nothing',
      'restart',
      'restart',
      'handover',
    ] as const);
    this.#load.set('light');
    if (meanwhile !== 'nothing' && (yield* this.#awaitHalfDone(member))) {
      const successor = this.#otherVoters(leader).find((one) => one !== member);
      if (meanwhile === 'handover' && successor !== undefined) yield* this.#transfer(successor);
      else {
        cluster.stop(member);
        cluster.admit([member]);
      }
    }
    if (isAtSite(cluster.faults, member, 'behind-snapshot')) {
      yield* cluster.wait(askWhileBehind(cluster.faults, cluster.faults.leader()!, member));
    }
    yield* catchUp(cluster, this.#load, [member], this.#draw.pick('obstacle', OBSTACLES));
  }

  /** Waits until the member is in the middle of a snapshot. Returns false if it gets none. */
  *#awaitHalfDone(member: SimMember): Phase<boolean> {
    const { heartbeat, faults } = this.#cluster;
    const step = this.#draw.pick('step', [
      'acknowledged',
      'acknowledged',
      'snapshot-sealing',
      'snapshot-loading',
    ] as const);
    const { delivered } = this.#world.network;
    const answers = (): number => delivered[typeNumber('InstallSnapshotReply')]!;
    const before = answers();
    return yield* this.#cluster.wait(2 * heartbeat, () =>
      step === 'acknowledged' ? answers() > before : isAtSite(faults, member, step),
    );
  }

  // --- the end

  /** Without load, the leader frees its log and yields to a preferred voter, and all work ends. */
  *#rest(): Phase<void> {
    const cluster = this.#cluster;
    yield* this.#freeLog();
    this.#load.set('none');
    yield* this.#load.demandAnswer();

    for (const member of cluster.members) {
      yield* cluster.demand(
        'L7',
        msg`still has unanswered requests at ${member}`,
        () => member.unanswered === 0,
      );
    }

    const [preferred] = this.#otherVoters(yield* this.#sameLeader());
    const isDrawn =
      preferred !== undefined && cluster.hasSlack && this.#draw.chance('priority', 300_000);
    if (isDrawn && !isBackingOff(preferred)) {
      this.#cluster.isStable = false;
      yield* this.#update(preferred, { priority: 1 });
      const failing = msg`is not led by ${preferred}, which has the highest priority,`;
      yield* cluster.demand('L8', failing, () => cluster.faults.leader() === preferred);
    }

    const until = this.#world.now + cluster.bound;
    while (!(yield* this.#isQuiet())) {
      if (this.#world.now < until) continue;
      throw cluster.violation('S25.rest', 'keeps its network or its disks busy without any load');
    }
  }

  /** Once all members have an entry, the leader's next snapshot must release it. */
  *#freeLog(): Phase<void> {
    const cluster = this.#cluster;
    const leader = yield* this.#sameLeader();
    const index = leader.raft!.commitIndex - this.#world.plan.snapshot.keep;
    const until = this.#world.now + cluster.bound;
    this.#load.set('light');
    while (leader.store!.storedFrom < index) {
      if (this.#world.now >= until) {
        const what = msg`keeps entries before ${ref.index(index)} on the disk of ${leader}, although no member needs them`;
        throw cluster.violation('S22.log-space', what);
      }
      yield* cluster.wait(cluster.heartbeat);
      yield* this.#requests.demand('a snapshot', { type: 'Snapshot' }, leader);
    }
  }

  /**
   * Whether members send little but heartbeats for two intervals, and their disks are then idle.
   * Timers of the machine may still add entries, and so may a key that has yet to expire.
   */
  *#isQuiet(): Phase<boolean> {
    const { members, heartbeat, world } = this.#cluster;
    const { sent } = world.network.counts;
    const lastIndex = (): number => Math.max(...members.map(({ raft }) => raft!.log.lastIndex));
    const before = lastIndex();
    yield* this.#cluster.wait(2 * heartbeat);
    const entries = lastIndex() - before;
    const isIdle =
      entries > 0 ? this.#mayAppend(entries) : members.every(({ disk }) => disk!.isIdle);
    const needed = 2 * (2 + entries) * members.length;
    return isIdle && world.network.counts.sent - sent <= BOUNDS.workFactor * needed;
  }

  /**
   * While a key has a deadline, the leader records the time every second. With long heartbeats, no
   * two intervals pass without such an entry.
   */
  #mayAppend(entries: number): boolean {
    if (this.#world.plan.workload.kind === 'own') return true;
    const { members, heartbeat } = this.#cluster;
    const hasDeadline = members.some(({ machine }) => Number.isFinite(machine!.nextDeadline?.()));
    return hasDeadline && entries <= Math.round((2 * heartbeat) / 1_000_000);
  }
}

/**
 * After a handover for overloaded links, a member must not lead because of its priority (S26). A
 * backoff that is longer than the manual promises is no excuse.
 */
function isBackingOff(member: SimMember): boolean {
  const { backoff, config, now } = member.raft!.state() as unknown as BackoffState;
  if (backoff === null || member.clock() >= backoff.until) return false;
  return backoff.until - now <= BOUNDS.longestBackoffTimeouts * config.electionTimeoutMax;
}

interface BackoffState {
  readonly backoff: { readonly until: number } | null;
  readonly config: { readonly electionTimeoutMax: number };
  readonly now: number;
}
