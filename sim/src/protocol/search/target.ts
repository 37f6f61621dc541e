/**
 * Lets the search (sim/src/search) drive a user's protocol. Each action that the search picks is
 * turned into steps of a schedule, and executed by the same code that replays schedules. So a
 * replay does exactly what the search did.
 */

import type { Flight } from '../../engine/link.ts';
import { runUserCode } from '../../machine/system.ts';
import type { SearchTarget, SentMessage } from '../../search/target.ts';
import { combine, purposeOf, type Stream } from '../../time/random.ts';
import { StreamDraw } from '../../workloads/user-workload.ts';
import { maxDriftOf } from '../assumptions.ts';
import { CLIENT_TYPES } from '../contract.ts';
import type { Invocation, ProtocolObserver } from '../early-observer.ts';
import type { SimProtocolMember } from '../member.ts';
import type { ProtocolEffects, ProtocolInput } from '../protocol.ts';
import type { ProtocolPlayer } from '../schedule/player.ts';
import type { ProtocolSystem } from '../system.ts';
import type { ProtocolWorld } from '../world.ts';
import type { Permissions } from './assumptions.ts';
import { SearchClients } from './clients.ts';

interface Message extends SentMessage {
  readonly ordinal: number;
}

/** A restart takes this many µs, since a member may use its boot time as a unique id. */
const DOWNTIME = 5_000;
/** The clock drift, in ppm, if the protocol declares no `clockDriftBound`. */
const UNBOUNDED_DRIFT = 300_000;
/** Waits are scaled to the longest timer that a member has set, clamped to these limits in ms. */
const TIMERS = { shortest: 10, longest: 20_000 };
/** Bounds a loop, since a member may start a new write whenever one completes. */
const MAX_WRITES_AT_ONCE = 100;

export class ProtocolTarget implements SearchTarget<Message>, ProtocolObserver {
  readonly size: number;
  readonly roles: SearchTarget['roles'];
  readonly hasClients: boolean;
  readonly mayReorder: boolean;
  readonly mayLoseDisks: boolean;
  readonly sent: Message[] = [];
  readonly last = { member: 0, kind: 0, isMoment: false };
  steps = 0;
  readonly #world: ProtocolWorld;
  readonly #members: readonly SimProtocolMember[];
  readonly #player: ProtocolPlayer;
  readonly #may: Permissions;
  readonly #draw: StreamDraw;
  readonly #clients: SearchClients | null;
  /**
   * The likely leaders: the last two members that have answered a client, or to which another
   * member has redirected one.
   */
  #servers: number[] = [];
  #moments = 0;
  #longestTimer = TIMERS.shortest;

  constructor(system: ProtocolSystem, may: Permissions, stream: Stream) {
    const { world } = system;
    this.#world = world;
    this.#members = world.members;
    this.#player = system.player!;
    this.#may = may;
    this.#draw = new StreamDraw(stream);
    this.#clients = world.protocol.workload ? new SearchClients(system, stream) : null;
    this.size = world.members.length;
    const roles = Object.values(world.roster.roles);
    this.roles =
      roles.length === 0
        ? undefined
        : roles.map((all) => all.map((one) => world.names.indexOf(one)));
    this.hasClients = this.#clients !== null;
    this.mayReorder = may.reorder;
    this.mayLoseDisks = may.losses.length > 0;
    world.earlyObserver = this;
    this.#player.onSent = this.#onSent;
  }

  readonly #onSent = ({ link, type, ordinal }: Flight): void => {
    const { from, to } = link!;
    this.sent.push({ from: from - 1, to: to - 1, type: type - CLIENT_TYPES.length, ordinal });
  };

  /**
   * Stalls all disks, so that the search decides when writes end. In half of the runs, the clocks
   * also drift as much as the protocol allows.
   */
  begin(): void {
    const { names, protocol } = this.#world;
    for (const member of names) this.#player.take({ step: 'stall', member });
    if (!this.#may.drift || this.#draw.chance(0.5)) return;
    const most = protocol.clockDriftBound === undefined ? UNBOUNDED_DRIFT : maxDriftOf(protocol);
    for (const member of names)
      this.#player.take({ step: 'drift', member, amount: this.#draw.pick([-most, most]) });
  }

  heal(): void {
    this.#wait(DOWNTIME);
    this.#world.earlyObserver = null;
    this.#player.take({ step: 'heal' });
  }

  // --- what the search sees

  isRunning(member: number): boolean {
    return this.#members[member]!.isRunning;
  }

  isWriting(member: number): boolean {
    return this.#members[member]!.disk.pending;
  }

  mayTear(member: number): boolean {
    return this.#may.fates.includes('torn') && this.#members[member]!.disk.mayTear;
  }

  dueAt(member: number): number {
    const { time, deadline } = this.#members[member]!;
    return time.reaches(this.#world.now, deadline);
  }

  servers(): readonly number[] {
    const { leads } = this.#world.protocol;
    if (leads === undefined) return this.#servers;
    const isLeader = ({ instance }: SimProtocolMember): boolean =>
      instance !== null && leads.call(this.#world.protocol, instance.state()) === true;
    const leaders = runUserCode('leads', () => this.#members.filter(isLeader));
    return leaders.length > 0 ? leaders.map(({ id }) => id - 1) : this.#servers;
  }

  onStep(name: string, input: ProtocolInput, effects: ProtocolEffects): void {
    const { last } = this;
    const { deadline, persist, send = NONE, replies = NONE } = effects;
    const member = this.#world.names.indexOf(name);
    // Summarise the step's outputs with one bit per type, so that the search treats two steps as
    // the same kind however many outputs of each type they have.
    let outputs = this.#moments | Number(persist !== undefined);
    for (let n = 0, previous = ''; n < send.length; n += 1) {
      const { type } = send[n]!.message;
      if (n === 0 || type !== previous) outputs |= 8 << (purposeOf(type) % 28);
      previous = type;
    }
    for (let n = 0; n < replies.length; n += 1) {
      const reply = replies[n]!;
      const server = 'output' in reply ? member : this.#world.names.indexOf(reply.ask ?? '');
      if (server >= 0 && server !== this.#servers[0])
        this.#servers = [server, ...this.#servers.slice(0, 1)];
      outputs |= 'output' in reply ? 2 : 4;
    }
    const timer = (deadline ?? 0) - input.at;
    if (timer > this.#longestTimer) this.#longestTimer = Math.min(timer, TIMERS.longest);

    this.steps += 1;
    last.member = member;
    last.kind = combine(purposeOf(nameOf(input)), outputs);
    last.isMoment = this.#moments !== 0;
    this.#moments = 0;
  }

  onReached(_member: string, moment: string): void {
    this.#moments |= 8 << ((purposeOf(moment) >>> 8) % 28);
  }

  onInvoke(): void {}

  onComplete(operation: Invocation): void {
    this.#clients!.onComplete(operation);
  }

  // --- what the search does

  deliver({ from, to, type, ordinal }: Message): void {
    const { names, protocol } = this.#world;
    this.#player.take({
      step: 'deliver',
      from: names[from]!,
      member: names[to]!,
      type: protocol.messages[type]!,
      ordinal,
    });
  }

  persist(member: number): void {
    this.#player.take({ step: 'persisted', member: this.#nameOf(member) });
  }

  tick(member: number): void {
    if (this.dueAt(member) === Infinity) return;
    this.#beforeTimePasses();
    this.#player.take({ step: 'tick', member: this.#nameOf(member) });
  }

  crash(position: number, losesDisk: boolean): void {
    const { fates, crashAll, crashWhileWriting, losses } = this.#may;
    const draw = this.#draw;
    const { name: member, disk } = this.#members[position]!;
    const isLastUp = this.#members.every((one) => one.name === member || !one.isRunning);
    const wouldStopAll = isLastUp && this.size > 1;
    if (fates.length === 0 || (wouldStopAll && !crashAll) || (disk.pending && !crashWhileWriting))
      return;

    const fate = this.mayTear(position) && draw.chance(0.5) ? 'torn' : draw.pick(fates);
    const records = disk.pendingRecords;
    const part = draw.integer(1, Math.max(1, records - 1));
    const kept = fate === 'dropped' ? 0 : fate === 'kept' ? Infinity : part;
    const hasCrashed = this.#player.take({ step: 'crash', member, kept });
    if (hasCrashed && losesDisk) this.#player.take({ step: draw.pick(losses), member });
  }

  restart(position: number): void {
    if (this.isRunning(position)) return;
    const member = this.#nameOf(position);
    this.#wait(DOWNTIME);
    this.#player.take({ step: 'restart', member });
    this.#player.take({ step: 'stall', member });
  }

  request(member: number): void {
    if (this.isRunning(member)) this.#clients?.request(this.#nameOf(member));
  }

  disturb(position: number): void {
    const { jump, reorder, ownFaults } = this.#may;
    const draw = this.#draw;
    const { name: member, struck } = this.#members[position]!;
    const micros = draw.integer(1, Math.ceil(this.#longestTimer * draw.pick([100, 1000, 8000])));
    const kind = draw.integer(0, ownFaults.length > 0 ? 4 : 2);
    if (kind > 2) {
      const fault = draw.pick(ownFaults);
      this.#player.take({ step: struck.get(fault) ? 'end' : 'begin', member, fault });
    } else if (kind === 2 && reorder && this.hasClients) this.#clients!.lateRequest(member);
    else if (kind === 1 && jump) this.#player.take({ step: 'jump', member, amount: micros });
    else this.#wait(micros);
  }

  #nameOf(member: number): string {
    return this.#members[member]!.name;
  }

  #wait(micros: number): void {
    this.#beforeTimePasses();
    this.#player.take({ step: 'wait', micros });
  }

  #beforeTimePasses(): void {
    if (this.#may.stall) return;
    for (let member = 0; member < this.size; member += 1) {
      for (let left = MAX_WRITES_AT_ONCE; left > 0 && this.isWriting(member); left -= 1)
        this.persist(member);
    }
  }
}

const NONE: readonly never[] = [];

function nameOf(input: ProtocolInput): string {
  if (input.type === 'Receive') return input.message.type;
  return input.type;
}
