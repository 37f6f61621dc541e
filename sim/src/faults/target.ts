/**
 * Targets of faults. Words such as `leader`, `lagging follower` and `majority` are resolved when
 * the fault begins, so that a scenario can refer to roles that depend on the run; the fault's
 * description names the resolved members. Choices among several depend on random draws.
 */

import { z } from 'zod';
import type { Member, MemberId } from '../../../packages/core/src/index.ts';
import type { FaultWorld } from '../engine/fault.ts';
import type { MemberView } from '../plan/observer.ts';
import type { FaultPlan } from '../plan/plan.ts';
import type { Draw } from '../time/random.ts';
import type { Text } from '../violations/text.ts';
import { join, msg } from '../violations/text.ts';

export const TARGET_WORDS = [
  'leader',
  'follower',
  'followers',
  'lagging follower',
  'learner',
  'majority',
  'minority',
  'random',
  'all',
] as const;

/** `n1`, or a machine with a program of the user's: `shop-1`. */
export const MEMBER_NAME = /^(n|([a-z0-9-]+\.)*[a-z][a-z0-9-]*-)[1-9][0-9]*$/;
/** With a trigger: the member that took the step, the other end of its message, and the rest. */
export const TRIGGER_WORDS: readonly string[] = ['self', 'peer', 'others'];
const TARGET = new RegExp(`^(${TARGET_WORDS.join('|')}|self|peer)$|${MEMBER_NAME.source}`);
const GROUP_MEMBER = new RegExp(`^(${TRIGGER_WORDS.join('|')})$|${MEMBER_NAME.source}`);
const EXPECTED = `expected a member (n1, n2, ...) or one of: ${TARGET_WORDS.join(', ')}`;

/** The name of a member, or a word for one or several. */
export function target() {
  return z.string().regex(TARGET, EXPECTED).meta({ target: true });
}

/** A parameter that accepts only a member's name, or a word of a trigger. */
export function memberName() {
  return z
    .string()
    .regex(GROUP_MEMBER, 'expected a member: n1, n2, ...')
    .meta({ target: true, member: true });
}

/**
 * A member that joins: a name in the order of joining (n6 after five members), or `new` for the
 * next one.
 */
export function newcomer() {
  return z
    .string()
    .regex(/^(new|n[1-9][0-9]*)$/, 'expected a new member: n6, ..., or new for the next one')
    .meta({ newcomer: true });
}

/**
 * For a Raft cluster: the members in the configuration of the leader, or of the member with the
 * highest term.
 */
export function currentMembers(world: FaultWorld): readonly Member[] {
  let best = world.leader();
  if (best === null) {
    for (const member of world.current) {
      if (best === null || (member.raft?.currentTerm ?? 0) > (best.raft?.currentTerm ?? 0)) {
        best = member;
      }
    }
  }
  return best?.raft?.configuration.members ?? [];
}

/**
 * For a Raft cluster: the voters in that configuration whose disks are not lost, in order of id
 * (FaultWorld.voters).
 */
export function currentVoters(world: FaultWorld): MemberView[] {
  const voters: MemberView[] = [];
  for (const member of currentMembers(world)) {
    if (member.role !== 'voter') continue;
    const view = find(world, member.id);
    if (view !== null && view.status !== 'gone') voters.push(view);
  }
  return voters;
}

/** Replaces the words among a fault's parameters. In a list, several may take the place of one. */
export function replaceWords(
  parameters: FaultPlan['parameters'],
  words: ReadonlyMap<unknown, string | readonly string[]>,
): FaultPlan['parameters'] {
  const replaced = (value: unknown): unknown =>
    Array.isArray(value)
      ? value.flatMap((one): unknown => words.get(one) ?? [replaced(one)])
      : (words.get(value) ?? value);
  // The names of a user's messages and faults may equal any word.
  const entries = Object.entries(parameters).map(([key, value]) => [
    key,
    key === 'types' || key === 'name' ? value : replaced(value),
  ]);
  return Object.fromEntries(entries);
}

/** Whether `word` names this member. Machines of programs also answer to n1, n2, ... by id. */
export function isNamed({ name, id }: MemberView, word: string): boolean {
  return name === word || (word === `n${id}` && !/^n\d+$/.test(name));
}

/**
 * All members that the target currently stands for, in order of id; may be empty. Random draws
 * depend on `purpose`.
 */
export function resolve(
  world: FaultWorld,
  word: string,
  draw: Draw,
  purpose = 'target',
): MemberView[] {
  const leader = world.leader();
  switch (word) {
    case 'leader':
      return leader === null ? [] : [leader];
    case 'all':
      return [...world.current];
    case 'followers':
      return world.current.filter((member) => member !== leader);
    case 'follower':
      return one(
        world.voters.filter((member) => member !== leader && member.status !== 'down'),
        draw,
        purpose,
      );
    case 'learner':
      return one(learners(world), draw, purpose);
    case 'random':
      return one(world.current, draw, purpose);
    case 'lagging follower':
      return lagging(world, leader);
    case 'majority':
      return some(world, draw, purpose, (voters) => Math.floor(voters / 2) + 1);
    case 'minority':
      return some(world, draw, purpose, (voters) => Math.floor((voters - 1) / 2));
    default: {
      const named = world.members.find((member) => isNamed(member, word));
      return named === undefined || named.status === 'gone' ? [] : [named];
    }
  }
}

/** The first member that the target stands for, or null. */
export function resolveOne(
  world: FaultWorld,
  word: string,
  draw: Draw,
  purpose = 'target',
): MemberView | null {
  return resolve(world, word, draw, purpose)[0] ?? null;
}

/** Formats a list of members: "n1", "n1 and n4", "n1, n2 and n5", or "nobody" if it is empty. */
export function names(members: readonly MemberView[]): Text {
  const last = members.at(-1);
  if (last === undefined) return msg`nobody`;
  return members.length === 1 ? msg`${last}` : msg`${join(members.slice(0, -1))} and ${last}`;
}

export function find(world: FaultWorld, id: MemberId): MemberView | null {
  return world.members.find((member) => member.id === id) ?? null;
}

function one(from: readonly MemberView[], draw: Draw, purpose: string): MemberView[] {
  return from.length === 0 ? [] : [draw.pick(purpose, from)];
}

function some(
  world: FaultWorld,
  draw: Draw,
  purpose: string,
  count: (voters: number) => number,
): MemberView[] {
  const { voters } = world;
  const chosen = draw.shuffle(purpose, voters).slice(0, Math.max(0, count(voters.length)));
  return chosen.sort((left, right) => left.id - right.id);
}

function learners(world: FaultWorld): MemberView[] {
  const configuration = world.leader()?.raft?.configuration;
  return world.current.filter((member) =>
    configuration?.members.some((other) => other.id === member.id && other.role === 'learner'),
  );
}

function lagging(world: FaultWorld, leader: MemberView | null): MemberView[] {
  let least: MemberView | null = null;
  for (const member of world.current) {
    if (member === leader || member.raft === null) continue;
    const index = member.raft.log.lastIndex;
    if (least === null || index < (least.raft?.log.lastIndex ?? 0)) least = member;
  }
  return least === null ? [] : [least];
}
