/**
 * Brings about the two rarest writes of a driver of the core, and crashes the member before a later
 * write hides what it has stored. The leader restarts, and messages of the next candidate are held.
 */

import { z } from 'zod';
import { described } from '../../engine/fault.ts';
import type { MemberView } from '../../plan/observer.ts';
import { msg } from '../../violations/text.ts';
import { crashFor } from '../crash.ts';
import { defineFault, together } from '../define.ts';
import { names } from '../target.ts';
import type { ProgramFaultWorld } from './world.ts';

const NAME = 'election-cut';
const WRITES = ['truncation', 'vote'] as const;
type Write = (typeof WRITES)[number];

/** Each stage is awaited for so long, in µs. */
const WITHIN = 3_000_000;
const RESTART = 1_000;

export const electionCut = defineFault({
  name: NAME,
  group: 'process',
  needs: ['programs', 'cores'],
  summary:
    'a disturbed election makes a member truncate its log, or vote in a term that it already has; the fault then crashes that member',
  schema: z.strictObject({ write: z.enum(WRITES).default('truncation') }),
  main: 'write',
  variants: WRITES,
  draw: (_, variant) => ({ write: WRITES.find((one) => one === variant) ?? WRITES[0] }),

  inject(world: ProgramFaultWorld, { write }) {
    const { members } = world;
    if (members.length < 3) return null;
    const leader = world.leader();
    if (leader !== null) reboot(world, leader);

    const peersOf = (member: MemberView): MemberView[] =>
      members.filter((one) => one !== member && one.raft !== null);
    // To get an entry of its own, the candidate must have asked a majority before it is cut off.
    const hasAsked = (member: MemberView): boolean =>
      peersOf(member).filter((one) => termOf(one) === termOf(member)).length * 2 >=
      peersOf(member).length;
    const isDue = (one: MemberView): boolean =>
      one.raft?.role === 'candidate' && (write === 'vote' || hasAsked(one));
    const cut = (): void => {
      const candidate = members.find(isDue)!;
      const term = termOf(candidate);
      const peers = peersOf(candidate);
      // The member with the shortest log will grant its vote, once a third has told it the term.
      const held = write === 'vote' ? peers.sort(byLogLength).slice(0, 1) : peers;
      if (held.length === 0) return;
      const isOver = (one: MemberView): boolean =>
        write === 'vote' ? termOf(one) >= term : termOf(one) > term && one.raft!.role === 'leader';

      const release = together(held.map(({ id }) => world.clog(candidate.id, id)));
      const message = msg`messages of the candidate ${candidate} to ${names(held)} are held`;
      world.report(NAME, message, [`${NAME}:${write}`]);
      const end = (): void => {
        release();
        world.report(NAME, msg`the held messages of ${candidate} are delivered`, []);
        crashAfter(world, members, write);
      };
      world.when(() => held.some(isOver), WITHIN, end, end);
    };
    world.when(() => members.some(isDue), WITHIN, cut);

    const message =
      leader === null
        ? msg`messages of the next candidate will be held`
        : msg`the leader ${leader} crashes, and restarts at once`;
    return { ...described(message), classes: [], isPending: leader === null };
  },
});

const termOf = ({ raft }: MemberView): number => raft?.currentTerm ?? 0;

const byLogLength = (one: MemberView, other: MemberView): number =>
  one.raft!.log.lastIndex - other.raft!.log.lastIndex;

function crashAfter(world: ProgramFaultWorld, members: readonly MemberView[], write: Write): void {
  const hasStored = ({ id }: MemberView): boolean => world.hasStored(id, write);
  const crash = (): void => {
    const victim = members.find(hasStored)!;
    reboot(world, victim);
    world.report(NAME, msg`${victim} crashes after a ${write}, and restarts at once`, []);
  };
  world.when(() => members.some(hasStored), WITHIN, crash);
}

function reboot(world: ProgramFaultWorld, member: MemberView): void {
  crashFor(world, member, 'drawn', RESTART);
}
