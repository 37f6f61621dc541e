/**
 * Operators and supervisors: they request membership changes, snapshots and transfers, restart
 * members that stopped by themselves, and replace lost ones. They only use the interfaces that a
 * real operator has, and never access a replica directly.
 */

import type { MemberChange, MemberId, RefusalCode } from '../../../packages/core/src/index.ts';
import {
  type Capture,
  type ClientReply,
  type ClientRequest,
  HISTORY_LEVEL,
  type Switch,
} from '../../../packages/replica/src/index.ts';
import { requestThroughCodec } from '../clients/frame-codec.ts';
import { checkMalformedReply } from '../clients/malformed.ts';
import type { RaftFaultWorld } from '../engine/fault.ts';
import { keepsQuorum, memberOf, replaceMember } from '../faults/operator.ts';
import { EventKind } from '../time/choices.ts';
import type { Micros } from '../time/clock.ts';
import { msg } from '../violations/text.ts';
import { violated } from '../violations/violation.ts';
import { Backup } from './backup.ts';
import type { Order, SimMember } from './member.ts';
import type { World } from './world.ts';

/** Delay until an operator repeats a request after a temporary refusal, or without an answer. */
const RETRY: Micros = 100_000;
const NO_ANSWER: Micros = 1_000_000;
const TIMEOUT: Micros = 5_000_000;
/** Interval at which an operator checks the new member until it has replaced the lost one. */
const REJOIN_CHECK_INTERVAL: Micros = 12_000_000;

/** Permanent refusals; after all others the request is repeated. */
const PERMANENT_REFUSALS: ReadonlySet<string> = new Set<RefusalCode | string>([
  'INVALID_CHANGE',
  'NOT_JOINT',
  'UNKNOWN_MEMBER',
  'NOT_VOTER',
  'BAD_REQUEST',
]);

/** Requests that travel as frames. The others come from a member's own driver. */
const ON_WIRE: ReadonlySet<string> = new Set([
  'ChangeMembership',
  'TransferLeadership',
  'Snapshot',
]);

export class Operators {
  readonly #world: World;
  readonly #faults: RaftFaultWorld;
  /** The requests for backups that have no answer, with the time at which each was made. */
  readonly #backups = new Set<{ member: SimMember; boots: number; since: Micros }>();

  constructor(world: World, faults: RaftFaultWorld) {
    this.#world = world;
    this.#faults = faults;
  }

  /**
   * Requests a change, and checks before each attempt that it is still safe. Disks may have been
   * lost meanwhile, or another change may have removed voters that this one relied on. The atlas
   * knows only the configurations in force.
   */
  changeMembership(changes: readonly MemberChange[], mode: 'single' | 'joint' | 'explicit'): void {
    const isSafe = () => keepsQuorum(this.#faults, changes);
    const { force } = this.#world.plan;
    const request: ClientRequest = {
      type: 'ChangeMembership',
      changes,
      mode,
      ...(force && { force }),
    };
    // An explicitly requested change is made even if it is unsafe from the beginning.
    this.#retry(request, this.#world.now + TIMEOUT, isSafe() ? isSafe : () => true);
  }

  /** Sends a request to one member, once. */
  ask(member: SimMember, request: ClientRequest): void {
    this.order(member, request, (reply) => this.#count(request, reply));
  }

  askMalformed(member: SimMember, request: ClientRequest): void {
    this.#enter(member, { request, answer: (reply) => checkMalformedReply({ request }, reply) });
  }

  /** Copies the state of this member. */
  backUp(member: SimMember, pause: Micros, onEnd?: Backup['onEnd']): void {
    const request = { type: 'Capture', mode: 'linearizable' } as const;
    const { createMachine } = this.#world.roster;
    const backup = new Backup(this.#world, member, createMachine, pause);
    backup.onEnd = onEnd;
    const open = { member, boots: member.boots, since: this.#world.now };
    this.#backups.add(open);
    this.order(member, request, (reply) => {
      this.#backups.delete(open);
      this.#count(request, reply);
      if (reply.type === 'Ok') backup.read(reply.value as Capture);
      else onEnd?.(null, false);
    });
  }

  /** When the oldest backup was requested that this boot of the member has not begun. */
  oldestBackup(member: SimMember): Micros | undefined {
    return [...this.#backups].find((one) => one.member === member && one.boots === member.boots)
      ?.since;
  }

  /** Asks the leader once to raise the feature level, and checks its answer (S23.level). */
  raiseLevel(): void {
    const leader = this.#faults.leader();
    if (leader === null) return;
    const { level, replica } = this.#world.member(leader.id);
    const before = replica!.level;
    const request = { type: 'RaiseLevel' } as const;
    this.order(this.#world.member(leader.id), request, (reply) => {
      this.#count(request, reply);
      if (reply.type !== 'Ok' || Number(reply.value) > before || before >= level) return;
      throw violated(
        'S23.level',
        msg`${leader} answers that the cluster has all features, but the cluster's level is still ${before}, and ${leader} supports level ${level}`,
      );
    });
  }

  /**
   * Asks until the switches are paused, and returns a function that makes it ask to resume them. A
   * pause without an answer may still commit, so only a resume in the log ends the requests.
   */
  pause(switches: readonly Switch[], onPaused: () => void): () => void {
    let wanted: 'Pause' | 'Resume' = 'Pause';
    let confirmed = '';
    const ask = (): void => {
      if (confirmed === 'Resume') return;
      this.#world.defer(RETRY, EventKind.Later, 0, ask);
      const leader = this.#faults.leader();
      if (leader === null || confirmed === wanted) return;
      const member = this.#world.member(leader.id);
      // Its version has no pauses.
      if (member.level < HISTORY_LEVEL) return;
      const request = { type: wanted, switches };
      this.order(member, request, (reply) => {
        this.#count(request, reply);
        if (reply.type !== 'Ok' || confirmed === 'Resume' || confirmed === request.type) return;
        confirmed = request.type;
        if (confirmed === 'Pause') onPaused();
      });
    };
    ask();
    return () => {
      wanted = 'Resume';
    };
  }

  /** Adds a new member in place of a lost one, and repeats the steps until it has replaced it. */
  rejoin(lost: MemberId, after: Micros): void {
    let successor: SimMember | null = null;
    const check = (): void => {
      const role = this.#roleOf(lost);
      if (role === null) return;
      const joining: SimMember =
        successor === null || successor.gone ? this.#world.roster.spawn() : successor;
      successor = joining;
      if (role === 'voter') replaceMember(this.#faults, lost, joining);
      else this.#replaceLearner(lost, joining);
      this.#world.defer(REJOIN_CHECK_INTERVAL, EventKind.Later, lost, check);
    };
    this.#world.defer(after, EventKind.Later, lost, check);
  }

  #replaceLearner(lost: MemberId, joining: SimMember): void {
    this.changeMembership([{ type: 'add', member: memberOf(joining, 'learner') }], 'single');
    this.changeMembership([{ type: 'remove', id: lost }], 'single');
  }

  /** Returns a member's role in the latest configuration known to be committed. */
  #roleOf(id: MemberId): 'voter' | 'learner' | 'leaving' | null {
    for (const member of this.#world.committedConfiguration.members) {
      if (member.id === id) return member.role;
    }
    return null;
  }

  #retry(request: ClientRequest, until: Micros, isSafe: () => boolean): void {
    const world = this.#world;
    const { faultEpoch } = world;
    const again = (): void => {
      // An answer can arrive long after the faults have ended, and must not revive their request.
      if (world.faultEpoch !== faultEpoch) return;
      if (world.now + RETRY > until) world.note('operator:gave up');
      else world.defer(RETRY, EventKind.Operator, 0, () => this.#retry(request, until, isSafe));
    };

    const leader = this.#faults.leader();
    if (leader === null) {
      again();
      return;
    }
    if (!isSafe()) {
      world.note('operator:thought better of it');
      return;
    }

    let answered = false;
    this.order(world.member(leader.id), request, (reply) => {
      if (answered) return;
      answered = true;
      this.#count(request, reply);
      if (reply.type === 'Unknown') again();
      else if (reply.type === 'Refused' && !PERMANENT_REFUSALS.has(reply.code)) again();
    });

    // The leader may crash before it answers.
    world.defer(NO_ANSWER, EventKind.Later, 0, () => {
      if (answered) return;
      answered = true;
      world.note('operator:no answer');
      again();
    });
  }

  order(member: SimMember, request: Order['request'], answer: (reply: ClientReply) => void): void {
    if (member.replica === null) return;
    const isOnWire = this.#world.plan.bytes && ON_WIRE.has(request.type);
    const decoded = isOnWire ? requestThroughCodec(request as ClientRequest) : request;
    this.#enter(member, { request: decoded, answer });
  }

  #enter(member: SimMember, order: Order): void {
    this.#world.defer(0, EventKind.Later, member.id, () => {
      if (member.replica !== null) member.input(EventKind.Operator, 0, 0, order);
    });
  }

  #count(request: Order['request'], reply: ClientReply): void {
    const outcome = reply.type === 'Refused' ? `refused ${reply.code}` : reply.type.toLowerCase();
    this.#world.note(`operator:${request.type} ${outcome}`);
  }
}
