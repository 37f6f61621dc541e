/**
 * A second event strikes while a change of members, a catch-up or a handover is half done.
 * Afterwards leadership often moves to a member that was involved, since state that is left from
 * the unfinished work does harm only on a leader. Must stay recoverable: crashed members restart,
 * and every cut is healed.
 */

import { z } from 'zod';
import { described, type RaftFaultWorld } from '../engine/fault.ts';
import type { MemberView } from '../plan/observer.ts';
import type { Draw } from '../time/random.ts';
import { msg, type Text } from '../violations/text.ts';
import { crashFor, isRunning, restartIfDown } from './crash.ts';
import { defineFault } from './define.ts';
import { beginCatchUp, beginChange, beginTransfer, drawChange } from './half-done.ts';
import { establishedLeader, keepsQuorum, MIN_VOTERS } from './operator.ts';
import { isolate } from './partition.ts';
import { names, resolveOne } from './target.ts';

const WORKS = { change: beginChange, 'catch-up': beginCatchUp, transfer: beginTransfer };
const EVENTS = { election: elect, restart, overwrite, change };

interface Scene {
  readonly world: RaftFaultWorld;
  readonly draw: Draw;
  readonly leader: MemberView;
  readonly subject: MemberView;
  /** The longest election timeout, in microseconds. */
  readonly timeout: number;
}

export const interrupt = defineFault({
  name: 'interrupt',
  group: 'membership',
  needs: ['simulation', 'members'],
  inSwarms: false,
  summary: 'a second event strikes in the middle of a change of members, a catch-up or a handover',
  schema: z.strictObject({
    work: z.enum(['change', 'catch-up', 'transfer']).default('change'),
    by: z.enum(['election', 'restart', 'overwrite', 'change']).default('election'),
  }),
  main: 'work',
  draw: (draw) => ({
    work: draw.pick('work', [
      'change',
      'change',
      'change',
      'change',
      'change',
      'catch-up',
      'catch-up',
      'transfer',
    ] as const),
    by: draw.pick('by', [
      'election',
      'election',
      'election',
      'restart',
      'restart',
      'overwrite',
      'overwrite',
      'change',
    ] as const),
  }),
  inject(world: RaftFaultWorld, { work, by }, draw) {
    const timeout = world.plan.raft.electionTimeoutMax * 1000;
    const begin = (): void => {
      const leader = world.leader()!;
      const begun = WORKS[work](world, leader, draw, by === 'overwrite');
      if (begun === null) return;
      const { subject, isHalfDone } = begun;
      const strike = (): void => {
        const what = EVENTS[by]({ world, draw, leader, subject, timeout });
        world.report('interrupt', msg`during a ${work} of ${subject}, ${what}`, ['interrupt']);
      };
      world.when(isHalfDone, 4 * timeout, () => world.after(0, strike));
    };
    whenLeaderIsEstablished(world, 2 * timeout, begin);
    const plan = msg`a ${work} will be interrupted (${by})`;
    return { ...described(plan), classes: [], isPending: true };
  },
});

/** Runs `action` once a leader can begin a change. */
function whenLeaderIsEstablished(world: RaftFaultWorld, within: number, action: () => void): void {
  const hasLeader = (): boolean => establishedLeader(world) !== null;
  world.when(hasLeader, within, () => world.after(0, () => hasLeader() && action()));
}

function elect(scene: Scene): Text {
  const { world, draw, leader, subject } = scene;
  const other = resolveOne(world, 'follower', draw, 'rival') ?? subject;
  const rival = draw.pick('rival', [other, other, other, subject]);
  followUp(scene);
  if (draw.chance('handover', 600_000)) {
    world.ask(leader.id, { type: 'TransferLeadership', target: rival.id });
    return msg`${leader} is asked to hand over to ${rival}`;
  }
  reportDown(world, leader);
  world.campaign(rival.id);
  return msg`${rival} stands for election`;
}

function restart(scene: Scene): Text {
  const { world, draw, leader, subject, timeout } = scene;
  const drawn = draw.pick('victims', [[subject], [subject], [leader], world.current]);
  const victims = drawn.filter(isRunning);
  for (const { id } of victims) world.crash(id, 'drawn');
  world.after(draw.pick('down', [1_000, 1_000, timeout]), () => {
    for (const victim of victims) restartIfDown(world, victim);
    followUp(scene);
  });
  return msg`the power fails for ${names(victims)}`;
}

/** Cuts the leader off with its newest entries, until another leader is elected. */
function overwrite(scene: Scene): Text {
  const { world, draw, leader, subject, timeout } = scene;
  const canSpare =
    world.voters.length >= 5 || !world.voters.includes(subject) || subject.raft?.commitIndex === 0;
  const side =
    canSpare && subject !== leader && draw.chance('together', 700_000)
      ? [leader, subject]
      : [leader];
  const heal = isolate(world, side);
  for (let left = draw.between('entries', 0, 3); left > 0; left -= 1) {
    world.ask(leader.id, { type: 'OpenSession', timeout: 1_000 });
  }
  const meanwhile = draw.pick('meanwhile', ['nothing', 'nothing', 'snapshot', 'restart', 'change']);
  if (meanwhile === 'snapshot') for (const { id } of side) world.ask(id, { type: 'Snapshot' });
  if (draw.chance('noticed', 500_000)) reportDown(world, leader);

  const isReplaced = (): boolean => !side.includes(world.leader() ?? leader);
  const end = (): void => {
    if (meanwhile === 'change') change(scene);
    if (meanwhile === 'restart' && isRunning(leader)) {
      crashFor(world, leader, 'kept', 1_000);
    }
    world.after(draw.pick('return', [0, timeout >> 3]), heal);
    followUp(scene);
  };
  world.when(isReplaced, 2 * timeout, end, end);
  return msg`the others lose contact with ${names(side)}`;
}

function change({ world, draw, subject }: Scene): Text {
  const leader = world.leader();
  if (leader === null) return msg`no leader is left`;
  const mayLeave = world.voters.length >= MIN_VOTERS && draw.chance('same member', 600_000);
  const type = draw.pick('second change', ['remove', 'demote', 'promote'] as const);
  const changes = mayLeave ? [{ type, id: subject.id }] : drawChange(world, leader, draw).changes;
  if (keepsQuorum(world, changes)) {
    world.changeMembership(changes, changes.length > 1 ? 'joint' : 'single');
  }
  return msg`the operator asks for another change of members`;
}

/** Tells the other members that this one is down, so that they need not wait for a timeout. */
function reportDown(world: RaftFaultWorld, gone: MemberView): void {
  for (const { id } of world.current) if (id !== gone.id) world.hears(id, gone.id);
}

function followUp({ world, draw, leader, subject, timeout }: Scene): void {
  const next = draw.pick('next leader', [leader, leader, subject, null]);
  if (next === null) return;
  const handOver = (): void =>
    world.ask(world.leader()!.id, { type: 'TransferLeadership', target: next.id });
  world.after(timeout >> 1, () => whenLeaderIsEstablished(world, timeout, handOver));
}
