/** Explains two members that computed different things from the same log. */
import { differencesOf, type Part, pathText, stepOf } from '../../values/compare.ts';
import type { Diagnosis } from '../format/recording.ts';
import { faultsOf, keysOf, operationSteps, placesOf } from './circumstances.ts';
import type { Evidence, Findings } from './evidence.ts';
import { type Disagreement, haveSameAnswer, type Side } from './machine-log.ts';
import { code, comparisonOf, entryText, type Held, type Terms, valueText } from './terms.ts';
import { lastChange, stepsOf, trailOf } from './trail.ts';

const LOSSY =
  'Likely cause: `snapshot()` and `restore()` do not keep the whole state, or a chunk shares an object with it.';
const IMPURE =
  'Likely cause: `apply()` depends on more than the command and the state, such as chance, a clock, or a variable outside of the machine; or `query()` changes the state.';

/** The maximum of differences that are spelled out. */
const SHOWN = 2;

export function divergence(evidence: Evidence, disagreement: Disagreement): Findings {
  const { terms, system } = evidence;
  const { index, sides } = disagreement;
  const [first, second] = sides;
  const trails = sides.map((side) => (side.held ? [] : trailOf(evidence, { ...side, index })));
  const [one, other] = sides.map((side, at) => side.held ?? trails[at]!.at(-1)?.held ?? new Map());
  const { root, parts } = firstDifferences(one!, other!);

  const [headline, when] = summaryOf(evidence, disagreement);
  const labels = labelsOf(sides);
  const isRestored = sides.some(({ restored }) => restored > 0);
  const likely = isRestored ? LOSSY : IMPURE;
  const members = [second.member, first.member];
  const details = [
    ...differencesText(root, parts, labels, terms).map((text) => `${when}, ${text}`),
    ...(system === 'store' ? [...placesOf(evidence, members), ...faultsOf(evidence, members)] : []),
    ...(system === 'class' ? [likely] : []),
  ];

  // The member that restored is the suspect, even if it got there first.
  const suspect = first.restored > 0 && second.restored === 0 ? 0 : 1;
  const trail = trails[suspect]!;
  const path = parts[0]?.path.slice(0, 1) ?? [];
  const title = `Both states at index ${index}`;
  const states = [one!.get(root), other!.get(root)] as const;
  return {
    headline,
    details,
    ...(system === 'class' && { kind: likely }),
    subject: path.length === 0 ? null : pathText(root, path),
    steps:
      system === 'store'
        ? writesTo(evidence, pathText('', path))
        : stepsOf(trail, root, path, terms),
    isComplete: system !== 'store',
    states: [
      ...(parts.length === 0 ? [] : [comparisonOf({ title, labels }, root, states, terms)]),
      ...lastChange(trail, trail.at(-1)?.what ?? '', terms),
    ],
  };
}

function writesTo(evidence: Evidence, name: string): Diagnosis['steps'] {
  const isNamed = (key: unknown): boolean => pathText('', [stepOf(String(key))]) === name;
  const writes = evidence.recording.operations.filter(
    (one) => !one.readOnly && keysOf(one).some(isNamed),
  );
  return operationSteps(evidence, writes);
}

/** Returns the headline, and the words with which the differences are introduced. */
function summaryOf(
  { terms, machines }: Evidence,
  { index, request, sides }: Disagreement,
): [headline: string, when: string] {
  const [first, second] = sides;
  const entry = machines.entries.get(index);
  const what = request ?? (entry === undefined ? `entry ${index}` : entryText(entry, terms));
  if (!haveSameAnswer(first, second)) {
    const [here, there] = [describeSide(first, second), describeSide(second, first)];
    const [one, other] = sides.map(({ answer }) => terms.answer(answer!.value));
    return [`${what} returned ${one} ${here}, but ${other} ${there}`, 'After it'];
  }

  const when = second.answer === undefined ? `At index ${index}` : `After ${what}`;
  const restorer = sides.findLast(({ restored }) => restored > 0);
  if (first.member === second.member) {
    const how = restorer === second ? 'restored a snapshot' : 'started again';
    return [`${first.member} has another state than before it ${how}`, when];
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
function firstDifferences(one: Held, other: Held): { root: string; parts: readonly Part[] } {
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
  terms: Terms,
): string[] {
  const texts = parts.slice(0, SHOWN).map(({ path, values: [one, other] }) => {
    const values = `${valueText(one, terms)} ${here} and ${valueText(other, terms)} ${there}`;
    return `${code(pathText(root, path))} is ${values}`;
  });
  const more = parts.length > SHOWN ? `; ${parts.length - SHOWN} more parts differ` : '';
  return texts.length === 0 ? [] : [`${texts.join('; ')}${more}.`];
}
