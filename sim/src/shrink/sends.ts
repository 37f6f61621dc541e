/**
 * Removes steps from a schedule together with the messages they sent: the steps that deliver these
 * go too, and later messages are renumbered, since steps refer to messages by number. The result is
 * a guess that must be played, because a removed step may change what other steps send.
 */
import type { MemberMessage } from '../../../packages/replica/src/index.ts';
import type { Observer, WorldView } from '../plan/observer.ts';
import type { Plan } from '../plan/plan.ts';
import { run } from '../run/run.ts';
import { formatStep, type ScheduleStep } from '../steps/step.ts';
import { ScheduleWorld, STEP } from '../steps/world.ts';

type Carried = Extract<ScheduleStep, { readonly ordinal: number }>;

/** By link and type: the position of the step that sent each message, by ordinal. */
export type Sends = ReadonlyMap<string, readonly number[]>;

const linkOf = ({ from, to, type }: Carried): string => `${from} ${to} ${type}`;

/** Runs the steps once, to find which step sent each message. */
export function sendsOf(plan: Plan, steps: readonly ScheduleStep[]): Sends {
  const sends = new Map<string, number[]>();
  const watch = (world: WorldView): readonly Observer[] => {
    if (!(world instanceof ScheduleWorld)) return [];
    const onPosted = ({ from, to, type }: MemberMessage): void => {
      const link = `n${from} n${to} ${type}`;
      const senders = sends.get(link) ?? [];
      senders.push(world.now / STEP - 1);
      sends.set(link, senders);
    };
    world.mail = { onPosted, onDropped: () => {} };
    return [];
  };
  run({ ...plan, schedule: steps.map(formatStep) }, { observers: watch });
  return sends;
}

/** Keeps only the steps at these positions (ascending). */
export function onlySteps(
  steps: readonly ScheduleStep[],
  positions: readonly number[],
  sends: Sends,
): ScheduleStep[] {
  const kept = new Set(positions);
  const left: ScheduleStep[] = [];
  for (const position of positions) {
    const step = steps[position]!;
    const moved = 'ordinal' in step ? movedUp(step, sends.get(linkOf(step)) ?? [], kept) : step;
    if (moved !== null) left.push(moved);
  }
  return left;
}

/** Renumbers a step's message. Returns null if the message is no longer sent. */
function movedUp(
  step: Carried,
  senders: readonly number[],
  kept: ReadonlySet<number>,
): Carried | null {
  const isSent = (ordinal: number): boolean => {
    const sender = senders[ordinal];
    // What was sent before the first step is always sent.
    return sender === undefined || sender < 0 || kept.has(sender);
  };
  if (!isSent(step.ordinal)) return null;
  let ordinal = 0;
  for (let other = 0; other < step.ordinal; other += 1) if (isSent(other)) ordinal += 1;
  return { ...step, ordinal };
}
