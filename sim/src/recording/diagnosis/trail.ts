/** The last states of one member's machine before a failure, read in another run of the plan. */
import type { Index } from 'seedraft/core';
import type { MemberView } from '../../plan/observer.ts';
import { differencesOf, isSame, type Path, valueAt } from '../../values/compare.ts';
import type { Diagnosis, EventNumber, StateComparison } from '../format/recording.ts';
import type { Evidence } from './evidence.ts';
import { changesText, comparisonOf, entryText, type Held, type Terms } from './terms.ts';

export interface Stage {
  readonly event: EventNumber;
  /** How it got here, as in `n1 runs …`. Empty at a boot. */
  readonly what: string;
  readonly isRestore: boolean;
  readonly held: Held;
}

/** Where a trail ends: in this event, and at this index if one is given. */
export interface End {
  readonly member: string;
  readonly event: EventNumber;
  readonly index?: Index;
}

const MAX_STAGES = 60;
const MAX_STEPS = 6;

/** Without an index, the last stage is the state that the run left, after `last`. */
export function trailOf({ again, terms, system }: Evidence, end: End, last = ''): readonly Stage[] {
  const stages: Stage[] = [];
  let seen: MemberView | null = null;
  let isOver = false;

  again(({ choices }) => {
    const reached = (member: MemberView, index: Index, what: () => string, isRestore = false) => {
      const event = Math.max(0, choices.events - 1);
      if (member.name !== end.member || event > end.event || isOver || !member.machine) return;
      seen = member;
      isOver = event === end.event && index === end.index;
      // Reading a state on disk could change the rest of the run.
      if (system === 'store' && !isOver) return;

      stages.push({ event, what: what(), isRestore, held: terms.held(member.machine) });
      const oldest = stages[0]!.isRestore && !stages.slice(1).some((one) => one.isRestore) ? 1 : 0;
      if (stages.length > MAX_STAGES) stages.splice(oldest, 1);
    };

    const { member: name } = end;
    return [
      {
        onBoot: (member) => reached(member, -1, () => ''),
        onApply: (member, entry) =>
          reached(member, entry.index, () => `${name} runs ${entryText(entry, terms)}`),
        onRestore: (member, { lastIncludedIndex: index }) =>
          reached(member, index, () => `${name} restores the snapshot of entry ${index}`, true),
      },
    ];
  });

  const machine = (seen as MemberView | null)?.machine;
  if (end.index !== undefined || !machine) return stages;
  return [...stages, { event: end.event, what: last, isRestore: false, held: terms.held(machine) }];
}

/** Returns the last stages that changed the part at `path`, and the latest restore. */
export function stepsOf(
  trail: readonly Stage[],
  root: string,
  path: Path,
  terms: Terms,
): Diagnosis['steps'] {
  const restore = trail.findLast(({ isRestore }) => isRestore);
  const steps = trail.flatMap((stage, at) => {
    const { event, what, held } = stage;
    if (stage === restore) return [{ event, why: what, stage }];
    const previous = trail[at - 1];
    // Stages after an old restore may have been dropped.
    if (previous === undefined || what === '' || (at === 1 && trail.length >= MAX_STAGES))
      return [];

    const [before, after] = [previous.held, held].map((one) => valueAt(one.get(root), path));
    if (isSame(before, after)) return [];
    const parts = differencesOf(before, after).map((part) => ({
      ...part,
      path: [...path, ...part.path],
    }));
    return [{ event, why: `${what}: ${changesText(root, parts, terms)}`, stage }];
  });
  return steps
    .filter(({ stage }, at) => stage === restore || at >= steps.length - MAX_STEPS)
    .map(({ event, why }) => ({ event, why }));
}

/** Compares the last two states of a trail. Returns none if they could not be read. */
export function lastChange(
  trail: readonly Stage[],
  title: string,
  terms: Terms,
): StateComparison[] {
  const [before, after] = [trail.at(-2)?.held, trail.at(-1)?.held];
  const root = [...(after?.keys() ?? [])].find((one) => before?.has(one));
  if (root === undefined) return [];
  const states = [before!.get(root), after!.get(root)] as const;
  return [comparisonOf({ title, labels: ['before', 'after'] }, root, states, terms)];
}

/** Returns the steps that changed what the last stage changed, or else the whole state. */
export function stepsToLastChange(trail: readonly Stage[], terms: Terms): Diagnosis['steps'] {
  const [root = ''] = trail.at(-1)?.held.keys() ?? [];
  const [before, after] = [trail.at(-2), trail.at(-1)].map((stage) => stage?.held.get(root));
  const [first] = differencesOf(before, after);
  return stepsOf(trail, root, first?.path.slice(0, -1) ?? [], terms);
}
