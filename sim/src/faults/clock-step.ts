/**
 * A member's clock jumps forward, never back, since monotonic time stays monotonic. Must stay
 * recoverable: nothing is lost. This exceeds the assumptions of leases, so the plan is marked.
 */

import { z } from 'zod';
import type { StateMachine } from '../../../packages/replica/src/index.ts';
import { described, type RaftFaultWorld } from '../engine/fault.ts';
import type { MemberView } from '../plan/observer.ts';
import type { Micros } from '../time/clock.ts';
import { type DatedTimers, type FarDeadlines, TIMER_HORIZON } from '../time/deadlines.ts';
import type { Draw } from '../time/random.ts';
import { duration, type Unit } from '../time/units.ts';
import { msg } from '../violations/text.ts';
import { memberFault } from './define.ts';

/** Six weeks, for the timers of a user's machine. A jump costs no simulated time. */
const MAX_HOURS = 1_000;

const LENGTH = `expected a duration with its unit, such as 2s, of at most ${MAX_HOURS}h; or deadline`;

const NOT_BACK =
  'clock-step moves a monotonic clock, which only goes forward. To set a date back, use the fault wall-clock-step instead';

export const clockStep = memberFault({
  name: 'clock-step',
  group: 'clock',
  needs: ['simulation'],
  steps: ['jump', 'clock'],
  summary: "a member's clock jumps forward",
  targets: ['leader', 'follower', 'random'],
  parameters: {
    /** `deadline` is as far as a timer of the machine needs to fall due. */
    by: z
      .union([duration(MAX_HOURS, NOT_BACK), z.literal('deadline')], {
        error: ({ input }) => (String(input).startsWith('-') ? NOT_BACK : LENGTH),
      })
      .meta({ unit: 'duration' satisfies Unit }),
  },
  draw: (draw) => ({ by: draw.pick('by', [1_000, 50_000, 500_000, 5_000_000, 60_000_000]) }),
  hit(world: RaftFaultWorld, member, parameters, draw) {
    const by = parameters.by === 'deadline' ? untilDeadline(member, draw) : parameters.by;
    if (by === null) return null;
    world.clockStep(member.id, by);
    if (parameters.by === 'deadline' && world.leader() === member) passOnTime(world, member);
    const { name } = member;
    return { ...described(msg`the clock of ${{ name }} jumps ${by / 1000} ms ahead`) };
  },
});

/**
 * To a leader whose clock has jumped the others seem silent, so it steps down. An entry first takes
 * the new time into the log, and once a follower has that, the others need not wait for a timeout.
 */
function passOnTime(world: RaftFaultWorld, leader: MemberView): void {
  const others = world.current.filter((member) => member !== leader);
  const lastIndex = ({ raft }: MemberView): number => raft?.log.lastIndex ?? 0;
  world.ask(leader.id, { type: 'OpenSession', timeout: 1_000 });
  world.when(
    () => world.leader() === null && others.some((one) => lastIndex(one) >= lastIndex(leader)),
    200_000,
    () =>
      world.after(0, () => {
        for (const { id } of others) world.hears(id, leader.id);
      }),
  );
}

function untilDeadline({ replica, machine }: MemberView, draw: Draw): Micros | null {
  if (replica === null || !machine) return null;
  const timers: StateMachine & Partial<FarDeadlines & DatedTimers> = machine;
  if (timers.untilFarDeadline !== undefined) {
    const wait = Math.ceil(timers.untilFarDeadline());
    return wait > 0 && wait <= TIMER_HORIZON ? wait * 1_000 : null;
  }
  const deadline =
    timers.farDeadline?.(draw.pick('runs', [1, 1, 5, 500])) ?? timers.nextDeadline?.() ?? Infinity;
  const wait = deadline - replica.clusterTime;
  return wait > 0 && deadline <= TIMER_HORIZON ? wait * 1_000 : null;
}
