/** Diagnoses a violation of `logsAgree`, by showing how each conflicting entry got into its log. */
import { isSame, type Path, stepOf as pathStepOf } from '../../values/compare.ts';
import { isRecord } from '../../values/copy.ts';
import { shown } from '../../values/show.ts';
import type { LogConflict, SeenEntry } from '../../violations/conflict.ts';
import type { StateComparison } from '../format/recording.ts';
import type { DiagnosisStep, Findings } from './evidence.ts';
import type { ProtocolLog, ProtocolStep } from './protocol-log.ts';
import { inputText, STEPS_PER_MEMBER, stepOf, touches } from './protocol-steps.ts';
import { comparisonOf, valueText } from './text.ts';

export function logConflict(
  log: ProtocolLog,
  { index, entries }: LogConflict,
  states: readonly StateComparison[],
): Findings {
  const [first, later] = entries;
  const sides = entries.map((entry) => {
    const steps = log.steps.filter(({ member }) => member === entry.member).slice(0, entry.steps);
    const last = steps.at(-1)!;
    const why = `${inputText(last)}, and then ${index} is committed as ${valueText(entry.value)}`;
    return { commit: { event: last.event, why }, history: historyOf(entry, steps) };
  });
  const commits = sides.map(({ commit }) => commit);
  // If two steps belong to the same event, the later one in this list is shown.
  const steps = [...sides.flatMap(({ history }) => history), ...commits];
  const labels: StateComparison['labels'] =
    first.member === later.member ? ['before', 'after'] : [first.member, later.member];
  return {
    details: commits.map(({ event, why }) => `In event #${event}, ${why}.`),
    subject: index,
    steps: [...new Map(steps.map((step) => [step.event, step])).values()],
    states: [
      comparisonOf({ title: `the entry at ${index}`, labels }, 'entry', [first.value, later.value]),
      ...states,
    ],
  };
}

/**
 * Returns the last steps that changed the part of a member's state in which the entry is stored, or
 * none if that part cannot be found.
 */
function historyOf(entry: SeenEntry, steps: readonly ProtocolStep[]): DiagnosisStep[] {
  const path = pathOf(entry, steps);
  if (path === undefined) return [];
  const changes = steps.filter((step) => touches(step, path));
  return changes.slice(-STEPS_PER_MEMBER).map((step) => stepOf(step, path));
}

/** Finds the entry in the member's state. `logsAgree` may have seen only one field of each item. */
function pathOf({ place, value }: SeenEntry, steps: readonly ProtocolStep[]): Path | undefined {
  const ends = [`[${shown(place)}]`, `.get(${shown(place)})`, pathStepOf(String(place))];
  const holdsEntry = (item: unknown): boolean =>
    [item, ...(isRecord(item) ? Object.values(item) : [])].some((one) => isSame(one, value));
  return steps
    .flatMap(({ changes }) => changes)
    .findLast(({ path, values }) => ends.includes(path.at(-1)!) && holdsEntry(values[1]))?.path;
}
