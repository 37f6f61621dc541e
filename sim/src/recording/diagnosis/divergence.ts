/** Explains two members that computed different things from the same log. */
import { HOST_ADVICE } from '../../machine/host-uses.ts';
import { differencesOf, type Part, pathText, stepOf, valueAt } from '../../values/compare.ts';
import type { DiagnosisStep, Evidence, Findings } from './evidence.ts';
import type { StateDump } from './inspector.ts';
import { type Disagreement, haveSameAnswer, type Side } from './machine-log.ts';
import { keysOf, operationSteps } from './operations.ts';
import { beforeAndAfter, historyOf, lastTransition } from './state-history.ts';
import { storageFaults } from './storage-faults.ts';
import { code, comparisonOf, entryText, valueText } from './text.ts';

const LOSSY =
  'Likely cause: `snapshot()` and `restore()` do not keep the whole state, or a chunk shares an object with the live state.';
const IMPURE =
  'Likely cause: `apply()` depends on more than the command and the state, such as random numbers, a clock, or a variable outside of the machine; or `query()` changes the state.';
const LOCAL =
  'Likely cause: members differ in time zone and locale, and the machine uses them (see the note).';

/** The maximum of differences that are spelled out. */
const SHOWN = 2;

export function divergence(evidence: Evidence, disagreement: Disagreement): Findings {
  const { system, recording } = evidence;
  const { index, sides } = disagreement;
  const [first, second] = sides;
  const ends = sides.map(({ member, event }) => ({ member, event, index }));
  const lasts = sides.map(({ dump }, at) => (dump ? null : lastTransition(evidence, ends[at]!)));
  const [one, other] = sides.map(({ dump }, at) => dump ?? lasts[at]?.after ?? new Map());
  const { root, parts } = firstDifferences(one!, other!);
  const path = parts[0]?.path.slice(0, 1) ?? [];

  const [headline, when] = summaryOf(evidence, disagreement);
  const labels = labelsOf(sides);
  const details = differencesText(root, parts, labels).map((text) => `${when}, ${text}`);
  const title = `Both states at index ${index}`;
  const both = comparisonOf({ title, labels }, root, [one!.get(root), other!.get(root)]);
  // The member that restored is the suspect, even if it got there first.
  const suspect = first.restored > 0 && second.restored === 0 ? 0 : 1;
  const found = {
    headline,
    details,
    subject: path.length === 0 ? null : pathText(root, path),
    states: [...(parts.length === 0 ? [] : [both]), ...beforeAndAfter(lasts[suspect]!)],
  };
  if (system === 'store') {
    const faults = storageFaults(recording, [second.member, first.member]);
    const steps = writesTo(evidence, pathText('', path));
    return { ...found, details: [...details, ...faults], steps };
  }

  const steps = historyOf(evidence, ends[suspect]!, root, [(state) => valueAt(state, path)]);
  const likelyCause = likelyCauseOf(evidence, sides);
  const guess = system === 'class' && { likelyCause, kind: likelyCause };
  return { ...found, ...guess, steps, isComplete: true };
}

/** Late in a run most members have restored a snapshot, so a use of the host says more. */
function likelyCauseOf({ result: { warnings = [] } }: Evidence, sides: readonly Side[]): string {
  const notes = [HOST_ADVICE['time zone'], HOST_ADVICE.locale];
  if (warnings.some((warning) => notes.some((note) => warning.endsWith(note)))) return LOCAL;
  return sides.some(({ restored }) => restored > 0) ? LOSSY : IMPURE;
}

function writesTo(evidence: Evidence, name: string): readonly DiagnosisStep[] {
  const isNamed = (key: unknown): boolean => pathText('', [stepOf(String(key))]) === name;
  const writes = evidence.recording.operations.filter(
    (one) => !one.readOnly && keysOf(one).some(isNamed),
  );
  return operationSteps(evidence, writes);
}

/** Returns the headline, and the words with which the differences are introduced. */
function summaryOf(
  { inspector, machines }: Evidence,
  { index, request, sides }: Disagreement,
): [headline: string, when: string] {
  const [first, second] = sides;
  const entry = machines.entries.get(index);
  const what = request ?? (entry === undefined ? `entry ${index}` : entryText(entry, inspector));
  if (!haveSameAnswer(first, second)) {
    const [here, there] = [describeSide(first, second), describeSide(second, first)];
    const [one, other] = sides.map(({ answer }) => inspector.answer(answer!.value));
    return [`${what} returned ${one} ${here}, but ${other} ${there}`, 'After it'];
  }

  const when = second.answer === undefined ? `At index ${index}` : `After ${what}`;
  const restorer = sides.findLast(({ restored }) => restored > 0);
  if (first.member === second.member) {
    const how = restorer === second ? 'restored a snapshot' : 'started again';
    return [`${first.member} has a different state than before it ${how}`, when];
  }
  const why =
    restorer === undefined
      ? 'applying the same commands'
      : `${restorer.member} restored a snapshot`;
  return [`${second.member} and ${first.member} differ after ${why}`, when];
}

/** Describes a side as `on n2 before it went down` or `on n2 after it restored a snapshot`. */
function describeSide({ member, restored, event }: Side, other: Side): string {
  if (restored > 0) return `on ${member} after it restored a snapshot`;
  if (member !== other.member) return `on ${member}`;
  return `on ${member} ${event < other.event ? 'before it went down' : 'after it started again'}`;
}

function labelsOf([first, second]: Disagreement['sides']): readonly [string, string] {
  if (first.member === second.member) return ['before the restart', 'after the restart'];
  return [`on ${first.member}`, `on ${second.member}`];
}

/** Compares the first of the copies that differs. */
function firstDifferences(
  one: StateDump,
  other: StateDump,
): { root: string; parts: readonly Part[] } {
  for (const [root, state] of one) {
    const parts = other.has(root) ? differencesOf(state, other.get(root)) : [];
    if (parts.length > 0) return { root, parts };
  }
  return { root: '', parts: [] };
}

function differencesText(
  root: string,
  parts: readonly Part[],
  [here, there]: readonly [string, string],
): string[] {
  const texts = parts.slice(0, SHOWN).map(({ path, values: [one, other] }) => {
    const values = `${valueText(one)} ${here} and ${valueText(other)} ${there}`;
    return `${code(pathText(root, path))} is ${values}`;
  });
  const more = parts.length > SHOWN ? `; ${parts.length - SHOWN} more parts differ` : '';
  return texts.length === 0 ? [] : [`${texts.join('; ')}${more}.`];
}
