/**
 * A member is cut off with something that nobody else has: a leader with a change of members or
 * with many entries, or a candidate with its new term. When it returns, the others take snapshots,
 * so that its log cannot always be repaired entry by entry. Must stay recoverable: nothing that
 * only this member has is committed, and only messages are lost.
 */
import { z } from 'zod';
import type { RaftFaultWorld } from '../engine/fault.ts';
import type { MemberView } from '../plan/observer.ts';
import type { Draw } from '../time/random.ts';
import { duration } from '../time/units.ts';
import { defineFault } from './define.ts';
import { planJointChange } from './joint-change.ts';
import { resolveOne } from './target.ts';

const POSSESSIONS = ['change', 'entries', 'term'] as const;

interface Stranded {
  readonly sentence: string;
  readonly heal: () => void;
}

export const stranded = defineFault({
  name: 'stranded',
  group: 'membership',
  summary: 'a member is cut off with a change, entries or a term that nobody else has',
  schema: z.strictObject({
    with: z.enum(POSSESSIONS).default('entries'),
    /** Number of entries. */
    count: z.int().min(1).max(1_000).default(50),
    /**
     * The leader's disk does nothing for so long, so that its entries may be overwritten while they
     * are being written.
     */
    stall: duration().default(0),
  }),
  subject: 'with',
  variants: POSSESSIONS,
  window: [400_000, 4_000_000],
  draw(draw, variant = draw.pick('variant', POSSESSIONS)) {
    const possession = POSSESSIONS.find((one) => one === variant)!;
    const stall = possession === 'term' ? 0 : draw.pick('stall', [0, 0, 2_000_000, 4_500_000]);
    return { with: possession, count: draw.pick('count', [5, 20, 100]), stall };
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

/** Sessions are entries that any state machine can take. */
function strandWithEntries(world: RaftFaultWorld, leader: MemberView, count: number): Stranded {
  const heal = cutOff(world, leader);
  for (let left = count; left > 0; left -= 1) {
    world.ask(leader.id, { type: 'OpenSession', timeout: 1_000 + 10 * left });
  }
  return { sentence: `${leader.name} is cut off, and asked for ${count} sessions`, heal };
}

function strandWithChange(world: RaftFaultWorld, leader: MemberView, draw: Draw): Stranded | null {
  const wanted = { add: ['new'], remove: ['follower'], demote: [] };
  const planned = planJointChange(world, wanted, draw);
  if (planned === null) return null;
  const heal = cutOff(world, leader);
  world.ask(leader.id, { type: 'ChangeMembership', changes: planned.changes, mode: 'joint' });
  return { sentence: `${leader.name} is cut off, and asked for: ${planned.sentence}`, heal };
}

/** A candidate sends nothing before its own vote is durable, so nobody hears of its term. */
function strandWithTerm(world: RaftFaultWorld, leader: MemberView, draw: Draw): Stranded | null {
  const heir = resolveOne(world, 'follower', draw);
  if (heir === null) return null;
  let heal = (): void => {};
  world.ask(leader.id, { type: 'TransferLeadership', target: heir.id });
  world.when(
    () => heir.raft?.role === 'candidate',
    400_000,
    () => {
      heal = cutOff(world, heir);
    },
  );
  const sentence = `${leader.name} hands over to ${heir.name}, which is cut off when it stands for election`;
  return { sentence, heal: () => heal() };
}

function cutOff(world: RaftFaultWorld, { id }: MemberView): () => void {
  const others = world.current.filter((member) => member.id !== id);
  const heals = others.flatMap((other) => [world.block(id, other.id), world.block(other.id, id)]);
  return () => {
    for (const other of others) world.ask(other.id, { type: 'Snapshot' });
    for (const heal of heals) heal();
  };
}
