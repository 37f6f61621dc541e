/**
 * How the state of one member's machine came about. Copying it after every entry is too slow for
 * every recording, so the plan is run again for each question.
 */
import type { Index } from '../../../../packages/core/src/index.ts';
import type { MemberView, Observer } from '../../plan/observer.ts';
import { differencesOf, isSame } from '../../values/compare.ts';
import type { EventNumber, StateComparison } from '../format/recording.ts';
import type { DiagnosisStep, Evidence } from './evidence.ts';
import type { StateDump } from './inspector.ts';
import { changesText, comparisonOf, entryText, listText } from './text.ts';

/** A machine applies an entry, or restores a snapshot. */
export interface Transition {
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

const LATEST_CHANGES = 5;

/** Returns null if the member never had a machine. */
export function lastTransition(evidence: Evidence, end: End): Transition | null {
  let last: Transition | null = null;
  const keep = (transition: Transition): void => {
    last = transition;
  };
  forEachTransition(evidence, end, keep, previousChange(evidence, end));
  return last;
}

/**
 * An event in which the member's machine changed before its last transition, or 0. That transition
 * may be in the event of `end` or in the last such event before it, so this is the one before that.
 */
function previousChange({ recording }: Evidence, end: End): EventNumber {
  const changes = recording.events.filter(
    ({ number, did }) =>
      number < end.event &&
      did.some(({ type, member }) => type === 'apply' && member === end.member),
  );
  return changes.at(-2)?.number ?? 0;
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
  const changes = parts.map((): Transition[] => []);
  const latest: { restore?: Transition; any?: Transition } = {};
  forEachTransition(evidence, end, (transition) => {
    latest.any = transition;
    if (transition.isRestore) latest.restore = transition;
    else
      for (const [at, select] of parts.entries())
        noteChange(changes[at]!, transition, root, select);
  });

  return [...new Set([...changes.flat(), latest.restore, latest.any])]
    .filter((transition) => transition !== undefined)
    .sort((one, other) => one.event - other.event || one.index - other.index)
    .map((transition) => stepOf(transition, root));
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

/** Entries before the event `from` are left out, so the first `before` may be an older state. */
function forEachTransition(
  { again, inspector, system }: Evidence,
  end: End,
  visit: (transition: Transition) => void,
  from: EventNumber = 0,
): void {
  let state: StateDump = new Map();
  let member: MemberView | undefined;
  let hasEnded = false;
  const advance = (event: EventNumber, index: Index, what: string, isRestore = false): void => {
    const before = state;
    state = inspector.dump(member!.machine!);
    visit({ event, index, what, isRestore, before, after: state });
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
        if (shouldRead(view, null)) state = inspector.dump(view.machine!);
      },
      onApply(view, entry) {
        if (!shouldRead(view, entry.index) || now() < from) return;
        const ran = inspector.entry?.(view.machine!, entry.index) ?? [];
        const text = ran.length > 0 ? listText(ran) : entryText(entry, inspector);
        advance(now(), entry.index, `${view.name} runs ${text}`);
      },
      onRestore(view, { lastIncludedIndex: index }) {
        if (!shouldRead(view, index)) return;
        advance(now(), index, `${view.name} restores the snapshot of entry ${index}`, true);
      },
    };
    return [observer];
  });

  // No observer hears of an entry that fails, but the machine is still as the entry left it.
  if ('failed' in end && member?.machine) advance(end.event, Infinity, end.failed);
}
