/**
 * A member restarts several times in quick succession, and each boot is asked the same things.
 * Messages from and to its earlier boots are held, and then delivered: an answer at the moment when
 * the new boot has sent a request like the one that it answers. Must stay recoverable: a network
 * may delay and duplicate any message.
 */

import { z } from 'zod';
import { described, type RaftFaultWorld } from '../engine/fault.ts';
import type { HeldCopy } from '../engine/network.ts';
import type { MemberView } from '../plan/observer.ts';
import type { Draw } from '../time/random.ts';
import { msg } from '../violations/text.ts';
import { restartIfDown } from './crash.ts';
import { memberFault } from './define.ts';

/**
 * For each type and link, this many of the previous boot's last messages are delivered even if the
 * new boot sends no matching request.
 */
const LATE_COPIES = 2;

export const reboots = memberFault({
  name: 'reboots',
  group: 'raft',
  needs: ['simulation', 'raft'],
  inSwarms: false,
  summary: 'a member restarts repeatedly, and messages of its earlier boots arrive late',
  targets: ['leader', 'follower', 'follower', 'lagging follower'],
  parameters: { times: z.int().min(1).max(100).default(3) },
  draw: (draw) => ({ times: draw.between('times', 2, 4) }),
  hit(world: RaftFaultWorld, member, { times }, draw) {
    if (member.status !== 'up') return null;
    new Reboots(world, member, draw).work(times);
    return described(msg`${member} will restart ${times} times, while its messages are held`);
  },
});

class Reboots {
  readonly #world: RaftFaultWorld;
  readonly #member: MemberView;
  readonly #draw: Draw;
  /** A leader tries to lead again after each start. */
  readonly #leads: boolean;
  readonly #asks: readonly string[];
  readonly #stop: () => void;
  /** The messages of this boot and of the previous one, by type and link. */
  #current = new Map<string, HeldCopy[]>();
  #earlier = new Map<string, HeldCopy[]>();

  constructor(world: RaftFaultWorld, member: MemberView, draw: Draw) {
    this.#world = world;
    this.#member = member;
    this.#draw = draw;
    this.#leads = world.leader() === member;
    this.#asks = draw.pick('asks', [['read'], ['read', 'write'], ['write', 'read']]);
    this.#stop = world.copyMessages(member.id, (copy) => this.#onSend(copy));
  }

  /** Lets one boot work for a short time. */
  work(left: number): void {
    const world = this.#world;
    const { id } = this.#member;
    const heartbeat = world.plan.raft.heartbeatInterval * 1000;
    for (const ask of this.#asks) {
      if (ask === 'read') world.backUp(id, 0);
      else world.ask(id, { type: 'OpenSession', timeout: 1_000 });
    }
    const life = this.#draw.between('life', Math.ceil(heartbeat / 10), 2 * heartbeat);
    world.after(this.#draw.between('late', 0, life >> 1), () => {
      for (const copies of this.#earlier.values()) {
        for (const copy of copies.splice(-LATE_COPIES)) this.#deliver(copy);
      }
    });
    world.after(life, () => (left > 0 ? this.#reboot(left - 1) : this.#stop()));
  }

  #reboot(left: number): void {
    const world = this.#world;
    const member = this.#member;
    if (member.status !== 'up') {
      this.#stop();
      return;
    }
    world.crash(member.id, 'drawn');
    world.report('reboots', msg`${member} crashes, and restarts at once`, []);
    this.#earlier = this.#current;
    this.#current = new Map();
    world.after(1_000, () => {
      restartIfDown(world, member);
      if (this.#leads) {
        for (const { id } of world.current) if (id !== member.id) world.hears(id, member.id);
        world.campaign(member.id);
      }
      const work = (): void => this.work(left);
      const within = 2_000 * world.plan.raft.electionTimeoutMax;
      world.when(() => (member.raft?.leader ?? 0) !== 0, within, work, work);
    });
  }

  #onSend(copy: HeldCopy): void {
    const { from, to, type } = copy;
    const key = `${from} ${to} ${type}`;
    const copies = this.#current.get(key) ?? [];
    copies.push(copy);
    this.#current.set(key, copies);
    const answer = this.#earlier.get(`${to} ${from} ${type}Reply`)?.shift();
    if (answer !== undefined) this.#deliver(answer);
  }

  #deliver(copy: HeldCopy): void {
    // An acknowledgement is no longer true if a fault has destroyed the entries since.
    const { impaired } = this.#world;
    if (!impaired.includes(copy.from) && !impaired.includes(copy.to)) copy.deliver();
  }
}
