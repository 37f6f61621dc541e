/**
 * A member is cut off with something that nobody else has: a leader with a change of members or
 * with many entries, or a candidate with its new term. When it returns, the others take snapshots,
 * so that its log cannot always be repaired entry by entry. Must stay recoverable: nothing that
 * only this member has is committed, and only messages are lost.
 */

import { z } from 'zod';
import type { Injected, RaftFaultWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import type { MemberView } from '../plan/observer.ts';
import type { Draw } from '../time/random.ts';
import { duration } from '../time/units.ts';
import { msg } from '../violations/text.ts';
import { defineFault } from './define.ts';
import { planJointChange } from './joint-change.ts';
import { resolveOne } from './target.ts';

const VARIANTS = ['change', 'entries', 'term'] as const;

interface Stranded extends Injected {
  readonly heal: () => void;
}

export const stranded = defineFault({
  name: 'stranded',
  group: 'membership',
  needs: ['simulation', 'members'],
  summary: 'a member is cut off while it alone has a change of members, some entries or a term',
  schema: z.strictObject({
    with: z.enum(VARIANTS).default('entries'),
    /** Number of entries. */
    count: z.int().min(1).max(1_000).default(50),
    /**
     * Stalls the leader's disk for this long, so that its entries may be overwritten while they are
     * being written.
     */
    stall: duration().default(0),
  }),
  main: 'with',
  variants: VARIANTS,
  window: [400_000, 4_000_000],
  draw(draw, variant = draw.pick('variant', VARIANTS)) {
    const kind = VARIANTS.find((one) => one === variant)!;
    const stall = kind === 'term' ? 0 : draw.pick('stall', [0, 0, 2_000_000, 4_500_000]);
    return { with: kind, count: draw.pick('count', [5, 20, 100]), stall };
  },
  inject(world: RaftFaultWorld, parameters, draw) {
    const leader = world.leader();
    if (leader === null || world.current.length < 2) return null;
    if (parameters.stall > 0) world.disk(leader.id, { kind: 'stall', duration: parameters.stall });
    const classes = [`stranded:${parameters.with}`];
    const injected =
      parameters.with === 'change'
        ? strandWithChange(world, leader, draw)
        : parameters.with === 'term'
          ? strandWithTerm(world, leader, draw)
          : strandWithEntries(world, leader, parameters.count);
    return injected && { ...injected, classes };
  },
});

/** Opens sessions, since these entries are valid for any state machine. */
function strandWithEntries(world: RaftFaultWorld, leader: MemberView, count: number): Stranded {
  const heal = cutOff(world, leader);
  for (let left = count; left > 0; left -= 1) {
    world.ask(leader.id, { type: 'OpenSession', timeout: 1_000 + 10 * left });
  }
  return {
    ...described(
      msg`${leader} is cut off, and then asked to open ${count} sessions, which it cannot commit`,
    ),
    heal,
  };
}

function strandWithChange(world: RaftFaultWorld, leader: MemberView, draw: Draw): Stranded | null {
  const wanted = { add: ['new'], remove: ['follower'], demote: [] };
  const planned = planJointChange(world, wanted, draw);
  if (planned === null) return null;
  const heal = cutOff(world, leader);
  const { changes } = planned;
  world.ask(leader.id, { type: 'ChangeMembership', changes, mode: 'joint', force: true });
  return {
    ...described(
      msg`${leader} is cut off, and then asked for this change of members: ${planned.description}`,
    ),
    heal,
  };
}

/** A candidate sends nothing before its own vote is durable, so no other member learns its term. */
function strandWithTerm(world: RaftFaultWorld, leader: MemberView, draw: Draw): Stranded | null {
  const successor = resolveOne(world, 'follower', draw);
  if (successor === null) return null;

  let heal = (): void => {};
  world.ask(leader.id, { type: 'TransferLeadership', target: successor.id });
  world.when(
    () => successor.raft?.role === 'candidate',
    400_000,
    () => {
      heal = cutOff(world, successor);
    },
  );

  const message = msg`${leader} hands over to ${successor}, which is cut off when it stands for election`;
  return { ...described(message), heal: () => heal() };
}

function cutOff(world: RaftFaultWorld, { id }: MemberView): () => void {
  const others = world.current.filter((member) => member.id !== id);
  const heals = others.flatMap((other) => [world.block(id, other.id), world.block(other.id, id)]);
  return () => {
    for (const other of others) world.ask(other.id, { type: 'Snapshot' });
    for (const heal of heals) heal();
  };
}
