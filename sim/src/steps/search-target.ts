/**
 * Lets the search (sim/src/search) drive a Raft cluster. Each action that the search picks is
 * turned into steps of a schedule, and executed by the same code that replays schedules. So a
 * replay does exactly what the search did.
 */

import type { MemberMessage } from '../../../packages/replica/src/index.ts';
import { typeNumber } from '../engine/link.ts';
import type { SimMember } from '../raft/member.ts';
import type { SearchTarget, SentMessage } from '../search/target.ts';
import { Clock, type Micros } from '../time/clock.ts';
import { combine, purposeOf } from '../time/random.ts';
import type { StreamDraw } from '../workloads/user-workload.ts';
import { SearchRequests } from './search-requests.ts';
import type { ScheduleStep } from './step.ts';
import type { StepsSystem } from './system.ts';

interface Message extends SentMessage {
  readonly name: MemberMessage['type'];
  readonly ordinal: number;
  /**
   * The step that last delivered this message. It becomes `duplicate` if another delivery follows.
   */
  delivery: { step: 'deliver' | 'duplicate' } | null;
}

export class ClusterTarget implements SearchTarget<Message> {
  readonly size: number;
  readonly hasClients = true;
  readonly mayReorder = true;
  readonly sent: Message[] = [];
  readonly last = { member: 0, kind: 0, isMoment: false };
  steps = 0;
  readonly #system: StepsSystem;
  readonly #members: readonly SimMember[];
  readonly #draw: StreamDraw;
  readonly #requests: SearchRequests;
  readonly #schedule: ScheduleStep[];
  /**
   * The true time, from which a member's clock is set before each of its steps. A schedule could
   * move each clock freely, but that would break the assumptions behind leases.
   */
  #now: Micros = 0;
  readonly #clocks: readonly Clock[];
  /** One bit for each type of message that the current step has sent. */
  #sentTypes = 0;

  /** The system must have started. The target appends its steps to `schedule`. */
  constructor(system: StepsSystem, draw: StreamDraw, schedule: ScheduleStep[]) {
    const { world } = system;
    this.#system = system;
    this.#members = world.members;
    this.#draw = draw;
    this.#schedule = schedule;
    this.#requests = new SearchRequests(system, draw);
    world.mail = { onPosted: (message, ordinal) => this.#post(message, ordinal), onDropped() {} };
    for (let left = this.#requests.newMembers; left > 0; left -= 1)
      this.#perform({ step: 'spawn', member: `n${world.members.length + 1}` });
    this.size = world.members.length;
    this.#clocks = world.members.map(({ time }) => new Clock(time.micros(world.now), time.drift));
  }

  // --- what the search sees

  isRunning(member: number): boolean {
    return this.#members[member]!.isRunning;
  }

  isWriting(member: number): boolean {
    return this.#system.world.hasDiskWork(this.#members[member]!);
  }

  dueAt(member: number): number {
    if (!this.isRunning(member)) return Infinity;
    return this.#clocks[member]!.reaches(this.#now, this.#members[member]!.deadline);
  }

  servers(): readonly number[] {
    return this.#members.filter(({ raft }) => raft?.role === 'leader').map(({ id }) => id - 1);
  }

  // --- what the search does

  deliver(message: Message): void {
    if (!this.isRunning(message.to)) return;
    const { name: type, ordinal } = message;
    const [from, to] = [this.#nameOf(message.from), this.#nameOf(message.to)];
    // Execute the step as `duplicate`, which leaves the message in transit, since the search may
    // deliver it again. In the recorded schedule, only its last delivery is a `deliver`.
    const delivery = { step: 'duplicate' as 'deliver' | 'duplicate', from, to, type, ordinal };
    if (message.delivery !== null) message.delivery.step = 'duplicate';
    message.delivery = delivery;
    this.#take(message.to, delivery, type);
    delivery.step = 'deliver';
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
    if (!this.isRunning(member)) return;
    const kept = Number(this.isWriting(member) && this.#draw.chance(0.3));
    this.#perform({ step: 'crash', member: this.#nameOf(member), kept });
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

  #post({ from, to, type: name }: MemberMessage, ordinal: number): void {
    const type = typeNumber(name);
    this.#sentTypes |= 1 << type;
    this.sent.push({ from: from - 1, to: to - 1, type, name, ordinal, delivery: null });
  }

  /**
   * Advances a member's clock to the current time and executes its step. Records what kind of step
   * it was, by which the search recognises similar ones.
   */
  #take(position: number, step: ScheduleStep, input: string = step.step): void {
    const member = this.#members[position]!;
    const shows = this.#clocks[position]!.millis(this.#now);
    const reached = step.step === 'tick' ? member.deadline : 0;
    if (shows > Math.max(member.clock(), reached))
      this.#perform({ step: 'clock', member: member.name, shows });

    const role = member.raft?.role;
    const commitIndex = member.raft?.commitIndex ?? Infinity;
    this.#sentTypes = 0;
    this.#perform(step);

    const { raft } = member;
    const hasCommitted = raft !== null && raft.commitIndex > commitIndex;
    const effects = 4 * this.#sentTypes + 2 * Number(hasCommitted) + Number(raft?.role !== role);
    this.steps += 1;
    this.last.member = position;
    this.last.kind = combine(purposeOf(input), effects);
    this.last.isMoment = raft?.role === 'leader' && (role !== 'leader' || hasCommitted);
  }

  #perform(step: ScheduleStep): void {
    this.#schedule.push(step);
    this.#system.take(step);
  }
}
