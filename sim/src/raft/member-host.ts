/** The timers and proposals of a member's machine, in one boot. They run in its ticks. */
import { isVoterIn, type MemberId } from '../../../packages/core/src/index.ts';
import { type About, OwnCommands } from '../../../packages/replica/src/index.ts';
import { CLOCK_READ, type ClockReading, type MachineHost } from '../machine/application.ts';
import { allVoters } from '../properties/quorum.ts';
import { MemberHandlerTime } from './handler-time.ts';
import type { SimMember } from './member.ts';
import type { World } from './world.ts';

interface Timer {
  /** On the member's clock, in ms. */
  readonly at: number;
  readonly action: () => void;
}

export class MemberHost implements MachineHost {
  readonly name: string;
  readonly time: MemberHandlerTime;
  readonly #member: SimMember;
  readonly #world: World;
  readonly #epoch: number;
  readonly #bootedAt: number;
  /** In the order in which they are due. */
  readonly #timers: Timer[] = [];
  readonly #ownCommands: OwnCommands;
  /** The members from which an announcement has arrived. */
  readonly #heard = new Set<MemberId>();

  constructor(member: SimMember, world: World) {
    this.name = member.name;
    this.time = new MemberHandlerTime(member, world);
    this.#member = member;
    this.#world = world;
    this.#epoch = member.epoch;
    this.#bootedAt = member.clock();
    this.#ownCommands = new OwnCommands(member.settings.maxEntryBytes, (commands) =>
      member.machine!.evaluation!.usageOf(commands),
    );
  }

  get isUp(): boolean {
    return this.#member.epoch === this.#epoch;
  }

  get deadline(): number {
    return this.#timers[0]?.at ?? Infinity;
  }

  get effectGrace(): number {
    return this.#member.replica!.settings.effectGrace;
  }

  get paused(): readonly string[] | undefined {
    return this.#member.replica?.paused;
  }

  readClocks(): ClockReading {
    this.#world.note!(CLOCK_READ);
    const date = this.#world.roster!.wallClockOf(this.#member)();
    return { date, uptime: this.#member.clock() - this.#bootedAt };
  }

  runDue(at: number): void {
    while (this.deadline <= at) this.#timers.shift()!.action();
    this.time.onTick();
  }

  after(milliseconds: number, action: () => void): void {
    const at = this.#member.clock() + milliseconds;
    this.#timers.splice(this.#timers.findLastIndex((one) => one.at <= at) + 1, 0, { at, action });
    this.wake();
  }

  /** The machine may call this in the middle of the replica's step. */
  propose(command: unknown, done: (answer: unknown) => void): void {
    if (this.#ownCommands.isEmpty)
      this.after(0, () => {
        for (const own of this.#ownCommands.take()) this.#member.propose(own);
      });
    this.#ownCommands.add(command, done);
  }

  /** A member sets its tick by itself at the end of each input. */
  wake(): void {
    if (this.#world.acting !== this.#member) this.#member.arm();
  }

  noteAnnouncement({ from, machine }: About): void {
    // The replica ignores a sender with another data directory than the configuration names.
    if (this.#member.replica?.peers.get(from)?.machine === machine) this.#heard.add(from);
  }

  votersHeard(): About[] {
    const { raft, peers } = this.#member.replica!;
    return [...this.#heard]
      .filter((id) => isVoterIn(raft.configuration, id))
      .flatMap((id) => peers.get(id) ?? []);
  }

  /** Whether a majority of the voters, with this member, have announced themselves in this boot. */
  hasHeardMajority(): boolean {
    const { id: self, configuration } = this.#member.raft!;
    const others = allVoters(configuration).filter((id) => id !== self);
    return 2 * (1 + others.filter((id) => this.#heard.has(id)).length) > 1 + others.length;
  }

  note(effect: string, line: () => string): void {
    for (const observer of this.#world.observers.effect)
      observer.onEffect(this.#member, effect, line());
  }
}
