/**
 * A search strategy that runs in phases. Each phase blocks some links, disks and timers, and lets
 * everything else settle before the next tick or request. A phase may end whenever a kind of step
 * occurs for the first time in it. So faults strike in the middle of rare exchanges, and few steps
 * are spent on steady replication.
 */

import { combine } from '../time/random.ts';
import { EVERYONE, has, type MemberSet, type Moves, type Strategy } from './moves.ts';

const CUTS = [
  'none',
  'last member',
  'last member',
  'minority',
  'minority',
  'links',
  'one way',
  'types',
  'pair',
] as const;

/** A link's blocked message types form a bit mask. With more than 30 types, some share a bit. */
const ALL_TYPES = -1;
const TYPE_BITS = 30;
const WORDS = 1 << TYPE_BITS;

export const phases: Strategy = (moves) => {
  const strategy = new Phases(moves);
  return () => strategy.move();
};

function drawSettings({ draw, target }: Moves) {
  const cuts = CUTS.filter(() => draw.chance(0.4));
  return {
    cuts: cuts.length > 0 ? cuts : [draw.pick(CUTS)],
    /** The probability that a phase ends when a kind of step occurs in it for the first time. */
    ends: draw.pick([0.04, 0.08, 0.15, 0.3]),
    /** If true, the same kinds of steps end the phases throughout the run. */
    isAimed: draw.chance(0.5),
    salt: draw.integer(0, WORDS),
    /** A phase ends after so many ticks and requests without a new kind of step. */
    patience: draw.pick([6, 12, 30]),
    crashes: draw.pick([0, 0, 0.2, 0.5, 0.8]),
    staysDown: draw.pick([0, 0, 0.4]),
    /** The share of step kinds after which the member that took the step may reboot. */
    reboots: draw.pick([0, 0, 0.08, 0.2]),
    stalls: draw.pick([0, 0, 0.15, 0.4]),
    /** The probability that a phase delays its blocked messages, and does not drop them. */
    holds: draw.pick([0, 0.5, 1]),
    oldMessages: draw.pick([0, 0, 0.05, 0.3]),
    loss: draw.pick([0, 0, 0, 0.1, 0.25]),
    disturbances: draw.pick([0, 0.03, 0.15]),
    requests: target.hasClients ? draw.pick([0.2, 0.4, 0.7]) : 0,
    /** The probability of a tick or request although messages could be delivered. */
    interruptions: draw.pick([0, 0.03, 0.1, 0.3]),
    shuffles: draw.chance(0.67),
    /** The probability that a tick goes to the member whose deadline is next. */
    punctuality: draw.pick([0.3, 0.9, 1]),
  };
}

class Phases {
  readonly #moves: Moves;
  readonly #settings: ReturnType<typeof drawSettings>;
  /** For each link, the bit mask of the message types that it blocks. */
  readonly #blocked: number[];
  readonly #kindsSeen = new Set<number>();
  /** The possible steps: an index into `inTransit`, or `~member` for a member's pending write. */
  readonly #enabled: number[] = [];
  #ticking: MemberSet = EVERYONE;
  #stalled: MemberSet = 0;
  #holds = false;
  #idleMoves = 0;

  constructor(moves: Moves) {
    this.#moves = moves;
    this.#settings = drawSettings(moves);
    this.#blocked = new Array<number>(moves.target.size * moves.target.size).fill(0);
    if (moves.draw.chance(0.5)) this.#nextPhase();
  }

  move(): void {
    const { target, draw } = this.#moves;
    const before = target.steps;
    const count = this.#findEnabled();
    if (count === 0 || draw.chance(this.#settings.interruptions)) this.#tickOrRequest();
    else this.#take(this.#enabled[this.#settings.shuffles ? this.#moves.below(count) : 0]!);

    if (target.steps > before && !this.#kindsSeen.has(target.last.kind)) this.#afterNewKind();
    else if (this.#idleMoves > this.#settings.patience) this.#nextPhase();
  }

  /** Drops the blocked messages unless this phase holds them, and counts the possible steps. */
  #findEnabled(): number {
    const { target, inTransit } = this.#moves;
    const enabled = this.#enabled;
    let count = 0;
    for (let member = 0; member < target.size; member += 1) {
      if (!has(this.#stalled, member) && target.isWriting(member)) enabled[count++] = ~member;
    }
    for (let position = 0; position < inTransit.length; position += 1) {
      const { from, to, type } = inTransit[position]!;
      const isBlocked = has(this.#blocked[from * target.size + to]!, type % TYPE_BITS);
      if (!isBlocked && target.isRunning(to)) enabled[count++] = position;
      else if (!this.#holds) this.#moves.take(position--);
    }
    return count;
  }

  #take(enabled: number): void {
    const moves = this.#moves;
    if (enabled < 0) moves.persist(~enabled);
    else if (moves.draw.chance(this.#settings.loss)) moves.take(enabled);
    else moves.deliverAt(enabled);
  }

  #tickOrRequest(): void {
    const moves = this.#moves;
    const { disturbances, requests, punctuality } = this.#settings;
    const member = moves.anyMember();
    this.#idleMoves += 1;
    if (moves.draw.chance(disturbances)) moves.disturb(member);
    else if (moves.draw.chance(requests)) moves.request();
    else if (has(this.#ticking, member) && !moves.draw.chance(punctuality)) moves.tick(member);
    else moves.tick(moves.nextDue(this.#ticking));
  }

  #afterNewKind(): void {
    const moves = this.#moves;
    const { draw } = moves;
    const { kind, member } = moves.target.last;
    const { ends, isAimed, salt, reboots, oldMessages } = this.#settings;
    const isChosen = (purpose: number, share: number): boolean =>
      combine(salt + purpose, kind) >>> 2 < share * WORDS;
    this.#kindsSeen.add(kind);
    this.#idleMoves = 0;

    if (isAimed ? isChosen(0, 1.5 * ends) && draw.chance(0.7) : draw.chance(ends))
      this.#nextPhase();
    else if (isChosen(1, reboots) && draw.chance(0.6)) moves.reboot(member);
    if (draw.chance(oldMessages)) moves.deliverOld(draw.chance(0.7) ? member : moves.anyMember());
  }

  #nextPhase(): void {
    const moves = this.#moves;
    const { target, draw } = moves;
    const { holds, stalls } = this.#settings;
    const { member: last } = target.last;
    this.#kindsSeen.clear();
    this.#idleMoves = 0;
    this.#holds = draw.chance(holds);
    this.#stalled = 0;
    for (let member = 0; member < target.size; member += 1) {
      if (!target.isRunning(member) && draw.chance(0.7)) moves.restart(member);
      if (draw.chance(stalls)) this.#stalled |= 1 << member;
    }
    this.#crashSome(last);
    const cutOff = this.#cutLinks(last);
    this.#ticking = draw.chance(0.5) ? ~cutOff : EVERYONE;
  }

  #crashSome(last: number): void {
    const moves = this.#moves;
    const { target, draw } = moves;
    for (let chance = this.#settings.crashes; draw.chance(chance); chance /= 2) {
      let writer = target.size - 1;
      while (writer >= 0 && !target.isWriting(writer)) writer -= 1;
      const any = moves.anyMember();
      const victim = draw.pick([last, moves.lastSender, any, writer < 0 ? any : writer]);
      if (draw.chance(this.#settings.staysDown)) moves.crash(victim);
      else moves.reboot(victim);
    }
  }

  /** Chooses which links the next phase blocks, and returns the members on the smaller side. */
  #cutLinks(last: number): MemberSet {
    const moves = this.#moves;
    const { draw } = moves;
    const { size } = moves.target;
    const cut = draw.pick(this.#settings.cuts);
    const count = draw.chance(0.7) ? (size - 1) >> 1 : 1 + moves.below(Math.max(1, size >> 1));
    const isAimed = cut !== 'minority' && draw.chance(0.8);
    const first = isAimed ? draw.pick([last, moves.anyServer()]) : moves.anyMember();
    const side = cut === 'none' ? 0 : moves.anySet(count, first);
    const isOutbound = draw.chance(0.5);
    const types = moves.below(WORDS) & moves.below(WORDS);
    const other = moves.anyMember();

    const blockedTypes = (from: number, to: number): number => {
      const crosses = has(side, from) !== has(side, to);
      if (cut === 'links') return draw.chance(0.3) ? ALL_TYPES : 0;
      if (cut === 'types') return crosses || isOutbound ? types : 0;
      if (cut === 'one way' && has(side, from) !== isOutbound) return 0;
      if (cut === 'pair' && from !== other && to !== other) return 0;
      return crosses ? ALL_TYPES : 0;
    };
    for (let link = 0; link < size * size; link += 1)
      this.#blocked[link] = blockedTypes(Math.floor(link / size), link % size);
    return side;
  }
}
