/**
 * How the state of one member's machine came about. Copying it after every entry is too slow for
 * every recording, so the plan is run again for each question. A large state is copied only after
 * some entries. Further runs then look closer at the stretches in which a part of interest changed.
 * So the history misses a change that is undone before the next copy.
 */
import type { Index } from '../../../../packages/core/src/index.ts';
import type { MemberView, Observer } from '../../plan/observer.ts';
import { differencesOf, isSame } from '../../values/compare.ts';
import { countValues } from '../../values/copy.ts';
import type { EventNumber, StateComparison } from '../format/recording.ts';
import type { DiagnosisStep, Evidence } from './evidence.ts';
import type { StateDump } from './inspector.ts';
import { changesText, comparisonOf, entryText, listText } from './text.ts';

/** Two of a member's states, which are numbered in the order in which it had them. */
type Stretch = readonly [first: number, last: number];

/** A machine applies an entry, or restores a snapshot. */
export interface Transition {
  /** The numbers of `before` and `after`. Other entries may lie between them. */
  readonly stretch: Stretch;
  readonly event: EventNumber;
  /** Infinity for an entry that failed. */
  readonly index: Index;
  /** Such as `n1 runs book(3)`. */
  readonly what: string;
  readonly isRestore: boolean;
  readonly before: StateDump;
  readonly after: StateDump;
}

/** A history ends with the transition to `index`, or with one that `failed` and ended the run. */
export type End = { readonly member: string; readonly event: EventNumber } & (
  | { readonly index: Index }
  | { readonly failed: string }
);

/** Reads a part of a state. */
export type Selector = (state: unknown) => unknown;

/** Tells whether to copy a state, which the member has in this event. `copied` is the latest copy. */
type Choice = (number: number, event: EventNumber, copied: Copied) => boolean;

interface Copied {
  readonly number: number;
  readonly state: StateDump;
  readonly values: number;
}

const LATEST_CHANGES = 5;
/** The first run copies a state after one entry for each so many of its values. */
const VALUES_PER_ENTRY = 1000;
/** It also copies the states of so many of the last entries, where the latest changes often are. */
const LAST_ENTRIES = 12;
/** A further run splits a stretch into so many. */
const SPLITS = 16;

/** Returns null if the member never had a machine. */
export function lastTransition(evidence: Evidence, end: End): Transition | null {
  let last: Transition | null = null;
  const keep = (transition: Transition): void => {
    last = transition;
  };
  // The last transition may be in the event of `end`, or in the last one with a change before it.
  const from = earlierChange(evidence, end, 2);
  forEachTransition(evidence, end, (_, event) => event >= from, keep);
  return last;
}

/** Counts `back` from `end` the events in which the member applied entries. 0 if there are fewer. */
function earlierChange({ recording }: Evidence, end: End, back: number): EventNumber {
  const changes = recording.events.filter(
    ({ number, did }) =>
      number < end.event &&
      did.some(({ type, member }) => type === 'apply' && member === end.member),
  );
  return changes.at(-back)?.number ?? 0;
}

/**
 * The first change of each selected part and its latest ones, however long ago they were, together
 * with the latest restore and the last transition.
 */
export function historyOf(
  evidence: Evidence,
  end: End,
  root: string,
  parts: readonly Selector[],
): DiagnosisStep[] {
  const from = earlierChange(evidence, end, LAST_ENTRIES);
  let choice: Choice = (number, event, copied) =>
    event >= from || number >= copied.number + copied.values / VALUES_PER_ENTRY;
  const wanted = new Set<number>();
  for (;;) {
    const { transitions, unseen } = notableTransitions(evidence, end, root, parts, choice);
    const changes = transitions.filter(({ isRestore }) => !isRestore).map(({ stretch }) => stretch);
    const known = wanted.size;
    for (const number of [...changes, ...unseen].flatMap(splitPoints)) wanted.add(number);

    const isExact = unseen.length === 0 && changes.every(([first, last]) => last === first + 1);
    if (isExact || wanted.size === known) return transitions.map((one) => stepOf(one, root));
    choice = (number) => wanted.has(number);
  }
}

function splitPoints([first, last]: Stretch): number[] {
  return Array.from({ length: SPLITS + 1 }, (_, at) =>
    Math.round(first + ((last - first) * at) / SPLITS),
  );
}

/** Runs the plan once, and picks the transitions of a history among those that `choice` shows. */
function notableTransitions(
  evidence: Evidence,
  end: End,
  root: string,
  parts: readonly Selector[],
  choice: Choice,
): { transitions: Transition[]; unseen: Stretch[] } {
  const changes = parts.map((): Transition[] => []);
  const latest: { restore?: Transition; any?: Transition } = {};
  const unseen = forEachTransition(evidence, end, choice, (transition) => {
    latest.any = transition;
    if (transition.isRestore) latest.restore = transition;
    else
      for (const [at, select] of parts.entries())
        noteChange(changes[at]!, transition, root, select);
  });

  const transitions = [...new Set([...changes.flat(), latest.restore, latest.any])]
    .filter((transition) => transition !== undefined)
    .sort((one, other) => one.event - other.event || one.index - other.index);
  return { transitions, unseen };
}

function noteChange(changes: Transition[], next: Transition, root: string, select: Selector): void {
  const value = select(next.after.get(root));
  if (isSame(select(next.before.get(root)), value)) return;
  // A member that restarts applies entries again.
  const earlier = changes.find(({ index }) => index === next.index);
  if (earlier !== undefined && isSame(select(earlier.after.get(root)), value)) return;

  changes.push(next);
  if (changes.length > 1 + LATEST_CHANGES) changes.splice(1, 1);
}

/** The states before and after a transition. None if they could not be read. */
export function beforeAndAfter(transition: Transition | null): StateComparison[] {
  if (transition === null) return [];
  const { what: title, before, after } = transition;
  const root = [...after.keys()].find((one) => before.has(one));
  if (root === undefined) return [];
  const states = [before.get(root), after.get(root)] as const;
  return [comparisonOf({ title, labels: ['before', 'after'] }, root, states)];
}

function stepOf(transition: Transition, root: string): DiagnosisStep {
  const { event, what, isRestore, before, after } = transition;
  const changes = isRestore ? [] : differencesOf(before.get(root), after.get(root));
  if (changes.length === 0) return { event, why: what };
  return { event, why: `${what}: ${changesText(root, changes)}` };
}

/**
 * Visits the transitions to the states that `choice` picks, to restored ones, and to the last.
 * Returns the stretches whose last state was replaced, by a boot or a restore, without a copy.
 */
function forEachTransition(
  { again, inspector, system }: Evidence,
  end: End,
  choice: Choice,
  visit: (transition: Transition) => void,
): Stretch[] {
  let number = 0;
  let copied: Copied = { number, state: new Map(), values: 0 };
  let member: MemberView | undefined;
  let hasEnded = false;
  const unseen: Stretch[] = [];
  const copy = (): void => {
    const state = inspector.dump(member!.machine!);
    copied = { number, state, values: countValues(state) };
  };
  const replace = (): void => {
    if (copied.number < number) unseen.push([copied.number, number]);
    number += 1;
  };
  const advance = (event: EventNumber, index: Index, what: string, isRestore = false): void => {
    const { number: first, state: before } = copied;
    copy();
    visit({ stretch: [first, number], event, index, what, isRestore, before, after: copied.state });
  };

  again(({ choices }) => {
    const now = (): EventNumber => Math.max(0, choices.events - 1);
    const shouldRead = (view: MemberView, index: Index | null): boolean => {
      if (hasEnded || view.name !== end.member || now() > end.event || !view.machine) return false;
      member = view;
      hasEnded = 'index' in end && index === end.index && now() === end.event;
      // The store may be on disk, where reading it would change the rest of the run.
      return system !== 'store' || hasEnded;
    };
    const observer: Observer = {
      onBoot(view) {
        if (!shouldRead(view, null)) return;
        replace();
        copy();
      },
      onApply(view, entry) {
        if (!shouldRead(view, entry.index)) return;
        number += 1;
        if (!hasEnded && !choice(number, now(), copied)) return;
        const ran = inspector.entry?.(view.machine!, entry.index) ?? [];
        const text = ran.length > 0 ? listText(ran) : entryText(entry, inspector);
        advance(now(), entry.index, `${view.name} runs ${text}`);
      },
      onRestore(view, { lastIncludedIndex: index }) {
        if (!shouldRead(view, index)) return;
        replace();
        advance(now(), index, `${view.name} restores the snapshot of entry ${index}`, true);
      },
    };
    return [observer];
  });

  // No observer hears of an entry that fails, but the machine is still as the entry left it.
  number += 1;
  if ('failed' in end && member?.machine) advance(end.event, Infinity, end.failed);
  return unseen;
}
