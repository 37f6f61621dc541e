/**
 * Bare majorities. Each move picks a group that is just large enough to decide, and lets one thing
 * happen in it: a tick, requests, a reboot or an old message. Its consequences then run within the
 * group until they are cut off at a random step. So successive quorums share as little as they can.
 */

import { EVERYONE, has, type MemberSet, type Moves, type Strategy } from './moves.ts';
import type { SentMessage } from './target.ts';

type Cause = 'tick' | 'request' | 'reboot' | 'late message' | 'disturbance';

/** The most steps that follow from one cause. */
const MAX_CONSEQUENCES = 60;
/** A late message is one of so many that were cut off last. */
const RECENT = 12;

export const bareMajorities: Strategy = (moves) => {
  const strategy = new BareMajorities(moves);
  return () => strategy.move();
};

function drawSettings({ draw, target }: Moves) {
  const crashes = draw.pick([0, 0.3, 0.8]);
  const times = (count: number, cause: Cause): Cause[] => new Array<Cause>(count).fill(cause);
  return {
    causes: [
      ...times(3, 'tick'),
      ...times(target.hasClients ? draw.pick([1, 3]) : 0, 'request'),
      ...times(draw.pick([0, 1, 4]), 'late message'),
      ...times(crashes > 0 ? draw.pick([0, 1, 3]) : 0, 'reboot'),
      ...times(draw.pick([0, 0, 1]), 'disturbance'),
    ],
    /** The probability that the consequences end after a step, and its increase at a moment. */
    cuts: draw.pick([0.02, 0.1, 0.2]),
    cutsAtMoment: draw.pick([0, 0.2, 0.5]),
    /** The probabilities that a cut only changes the group, and that it reboots a member. */
    regroups: draw.pick([0, 0.7]),
    crashes,
    /** The probability that the next cause is at the member that took the last step. */
    stays: draw.pick([0, 0.5]),
  };
}

class BareMajorities {
  readonly #moves: Moves;
  readonly #settings: ReturnType<typeof drawSettings>;
  readonly #cutOff: SentMessage[] = [];
  #group: MemberSet = 0;

  constructor(moves: Moves) {
    this.#moves = moves;
    this.#settings = drawSettings(moves);
  }

  move(): void {
    const moves = this.#moves;
    const { target, draw } = moves;
    const cause = draw.pick(this.#settings.causes);
    const late = cause === 'late message' && draw.chance(0.5) ? this.#anyCutOff() : undefined;
    const stays = cause !== 'tick' && draw.chance(this.#settings.stays);
    const other = cause === 'request' ? moves.anyServer() : moves.anyMember();
    const member = late?.to ?? (stays ? target.last.member : other);
    if (!has(this.#group, member) || draw.chance(0.6)) this.#regroup(member);

    if (late !== undefined) moves.deliver(late);
    else this.#cause(cause, member);
    if (!draw.chance(0.15)) this.#runConsequences();
    this.#cutOff.push(...moves.inTransit.splice(0));
  }

  #cause(cause: Cause, member: number): void {
    const moves = this.#moves;
    if (cause === 'late message') moves.deliverOld(member);
    else if (cause === 'reboot' || !moves.target.isRunning(member)) moves.reboot(member);
    else if (cause === 'disturbance') moves.disturb(member);
    else if (cause === 'tick' && moves.target.dueAt(member) < Infinity) moves.tick(member);
    else for (let left = moves.draw.pick([1, 1, 4]); left > 0; left -= 1) moves.request(member);
  }

  #runConsequences(): void {
    const moves = this.#moves;
    const { target, draw } = moves;
    const { cuts, cutsAtMoment, regroups, crashes } = this.#settings;
    const isDiskSlow = draw.chance(0.5);
    for (let left = MAX_CONSEQUENCES; left > 0 && this.#nextStep(isDiskSlow); left -= 1) {
      const { member, isMoment } = target.last;
      if (!draw.chance(isMoment ? cuts + cutsAtMoment : cuts)) continue;
      if (draw.chance(regroups)) this.#regroup(member);
      else {
        if (draw.chance(crashes)) moves.reboot(this.#anyWriter(EVERYONE) ?? member);
        return;
      }
    }
  }

  /** Returns false if the group has come to rest. */
  #nextStep(isDiskSlow: boolean): boolean {
    const moves = this.#moves;
    const { inTransit } = moves;
    while (inTransit.length > 0 && !has(this.#group, inTransit[0]!.to))
      this.#cutOff.push(moves.take(0));
    const writer = isDiskSlow && inTransit.length > 0 ? undefined : this.#anyWriter(this.#group);
    if (writer !== undefined) moves.persist(writer);
    else if (inTransit.length > 0) moves.deliverAt(0);
    else return false;
    return true;
  }

  #regroup(member: number): void {
    const moves = this.#moves;
    const majority = (moves.target.size >> 1) + 1;
    this.#group = moves.draw.chance(0.25) ? EVERYONE : moves.anySet(majority, member);
  }

  #anyWriter(among: MemberSet): number | undefined {
    const { target } = this.#moves;
    const first = this.#moves.anyMember();
    for (let offset = 0; offset < target.size; offset += 1) {
      const member = (first + offset) % target.size;
      if (has(among, member) && target.isWriting(member)) return member;
    }
    return undefined;
  }

  /** A rare type is as likely as a common one. */
  #anyCutOff(): SentMessage | undefined {
    const { draw } = this.#moves;
    const recent = this.#cutOff.slice(-RECENT);
    if (recent.length === 0) return undefined;
    const type = draw.pick([...new Set(recent.map((one) => one.type))]);
    return draw.pick(recent.filter((one) => one.type === type));
  }
}
