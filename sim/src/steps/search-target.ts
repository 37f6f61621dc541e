/**
 * Lets the search (sim/src/search) drive a Raft cluster. Each action that the search picks is
 * turned into steps of a schedule, and executed by the same code that replays schedules. So a
 * replay does exactly what the search did.
 */

import { type Flight, LINK_TYPES } from '../engine/link.ts';
import type { SimMember } from '../raft/member.ts';
import type { ScheduleStep } from '../schedule/step.ts';
import type { SearchTarget, SentMessage } from '../search/target.ts';
import { Clock, type Micros } from '../time/clock.ts';
import { combine, purposeOf } from '../time/random.ts';
import type { StreamDraw } from '../workloads/user-workload.ts';
import type { RaftPlayer } from './player.ts';
import { SearchRequests } from './search-requests.ts';
import type { StepsSystem } from './system.ts';

interface Message extends SentMessage {
  readonly ordinal: number;
}

export class ClusterTarget implements SearchTarget<Message> {
  readonly size: number;
  readonly hasClients = true;
  readonly mayReorder = true;
  readonly sent: Message[] = [];
  readonly last = { member: 0, kind: 0, isMoment: false };
  steps = 0;
  readonly #player: RaftPlayer;
  readonly #members: readonly SimMember[];
  readonly #draw: StreamDraw;
  readonly #requests: SearchRequests;
  /**
   * The true time, from which a member's clock is set before each of its steps. A schedule could
   * move each clock freely, but that would break the assumptions behind leases.
   */
  #now: Micros = 0;
  readonly #clocks: readonly Clock[];
  /** One bit for each type of message that the current step has sent. */
  #sentTypes = 0;

  /** The system must have started. */
  constructor(system: StepsSystem, draw: StreamDraw) {
    const { world, player } = system;
    this.#player = player;
    this.#members = world.members;
    this.#draw = draw;
    this.#requests = new SearchRequests(system, draw);
    player.onSent = (flight) => this.#post(flight);
    for (let left = this.#requests.newMembers; left > 0; left -= 1)
      player.take({ step: 'spawn', member: `n${world.members.length + 1}` });
    this.size = world.members.length;
    this.#clocks = world.members.map(({ time }) => new Clock(time.micros(world.now), time.drift));
  }

  heal(): void {
    for (let member = 0; member < this.size; member += 1) this.#setClock(member);
    this.#player.take({ step: 'heal' });
  }

  // --- what the search sees

  isRunning(member: number): boolean {
    return this.#members[member]!.isRunning;
  }

  isWriting(member: number): boolean {
    return this.#player.diskWorkOf(this.#members[member]!).length > 0;
  }

  dueAt(member: number): number {
    if (!this.isRunning(member)) return Infinity;
    return this.#clocks[member]!.reaches(this.#now, this.#members[member]!.deadline);
  }

  servers(): readonly number[] {
    return this.#members.filter(({ raft }) => raft?.role === 'leader').map(({ id }) => id - 1);
  }

  // --- what the search does

  deliver({ from, to, type: number, ordinal }: Message): void {
    if (!this.isRunning(to)) return;
    const type = LINK_TYPES[number]!;
    const link = { from: this.#nameOf(from), member: this.#nameOf(to) };
    // `duplicate` leaves the message in transit, since the search may deliver it again.
    this.#take(to, { step: 'duplicate', ...link, type, ordinal }, type);
  }

  persist(member: number): void {
    if (this.isWriting(member))
      this.#take(member, { step: 'persisted', member: this.#nameOf(member) });
  }

  tick(member: number): void {
    const due = this.dueAt(member);
    if (due === Infinity) return;
    this.#now = due;
    this.#take(member, { step: 'tick', member: this.#nameOf(member) });
  }

  crash(member: number): void {
    const kept = Number(this.isWriting(member) && this.#draw.chance(0.3));
    this.#player.take({ step: 'crash', member: this.#nameOf(member), kept });
  }

  restart(member: number): void {
    if (!this.isRunning(member))
      this.#take(member, { step: 'restart', member: this.#nameOf(member) });
  }

  request(member: number): void {
    if (this.isRunning(member)) this.#take(member, this.#requests.next(this.#members[member]!));
  }

  disturb(position: number): void {
    const draw = this.#draw;
    const step = draw.pick(['wait', 'campaign', 'snapshot', 'peer-down'] as const);
    const { name: member, settings } = this.#members[position]!;
    if (step === 'wait') this.#now += draw.integer(1, 1000 * settings.electionTimeoutMax);
    else if (!this.isRunning(position)) return;
    else if (step !== 'peer-down') this.#take(position, { step, member });
    else {
      const subject = draw.pick(this.#members).name;
      if (subject !== member) this.#take(position, { step, member, subject });
    }
  }

  #nameOf(member: number): string {
    return this.#members[member]!.name;
  }

  #post({ link, type, ordinal }: Flight): void {
    this.#sentTypes |= 1 << type;
    this.sent.push({ from: link!.from - 1, to: link!.to - 1, type, ordinal });
  }

  /**
   * Advances a member's clock to the current time and executes its step. Records what kind of step
   * it was, by which the search recognises similar ones.
   */
  #take(position: number, step: ScheduleStep, input: string = step.step): void {
    const member = this.#members[position]!;
    this.#setClock(position, step.step === 'tick' ? member.deadline : 0);

    const role = member.raft?.role;
    const commitIndex = member.raft?.commitIndex ?? Infinity;
    this.#sentTypes = 0;
    this.#player.take(step);

    const { raft } = member;
    const hasCommitted = raft !== null && raft.commitIndex > commitIndex;
    const effects = 4 * this.#sentTypes + 2 * Number(hasCommitted) + Number(raft?.role !== role);
    this.steps += 1;
    this.last.member = position;
    this.last.kind = combine(purposeOf(input), effects);
    this.last.isMoment = raft?.role === 'leader' && (role !== 'leader' || hasCommitted);
  }

  /** Moves a member's clock to the current time, unless the next step moves it to `reached`. */
  #setClock(position: number, reached = 0): void {
    const member = this.#members[position]!;
    const shows = this.#clocks[position]!.millis(this.#now);
    if (shows > Math.max(member.clock(), reached))
      this.#player.take({ step: 'clock', member: member.name, shows });
  }
}
