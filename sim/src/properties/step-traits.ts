/** The traits of a step as bits, so that the rulebook skips most rules with one comparison each. */
import type { Message } from '../../../packages/core/src/index.ts';
import type { CoreStep, StepTrait } from './rule.ts';

const BIT = {
  Receive: 1 << 0,
  Tick: 1 << 1,
  Applied: 1 << 2,
  Propose: 1 << 3,
  Read: 1 << 4,
  Compact: 1 << 5,
  PersistFailed: 1 << 6,
  persist: 1 << 7,
  replies: 1 << 8,
  events: 1 << 9,
  leader: 1 << 10,
  Arriving: 1 << 11,
  SnapshotUnavailable: 1 << 12,
} as const satisfies Record<StepTrait, number>;
const ANY_STEP = 1 << 13;

export function maskOf(traits: readonly StepTrait[] | undefined): number {
  return traits?.reduce((mask, trait) => mask | BIT[trait], 0) ?? ANY_STEP;
}

export function traitsOf({ message, effects, role, shadow }: CoreStep): number {
  let traits = ANY_STEP | bitOf(message.type);
  if (effects.persist !== null) traits |= BIT.persist;
  if (effects.replies.length > 0) traits |= BIT.replies;
  if (effects.events.length > 0) traits |= BIT.events;
  return role === 'leader' || shadow.role === 'leader' ? traits | BIT.leader : traits;
}

function bitOf(type: Message['type']): number {
  // A lookup by a name that varies is slow.
  if (type === 'Receive') return BIT.Receive;
  if (type === 'Persisted') return 0;
  if (type === 'Applied') return BIT.Applied;
  return type === 'Tick' ? BIT.Tick : (BIT[type as StepTrait] ?? 0);
}
