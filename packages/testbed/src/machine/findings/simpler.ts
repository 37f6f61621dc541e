/** The simpler forms of a step and of its values, which the shrinker tries. */
import { isRecord, isSame } from '../../../../../sim/src/index.ts';
import type { RunnerStep } from '../runner/steps.ts';
import type { LinkedStep } from './references.ts';

/** Matches the edge cases of drawn texts: all but printable ASCII, and long runs of one letter. */
export const ODD_TEXT = /[^ -~]+|([a-z])\1{7,}/g;

/** `isValid` tells whether the schemas accept a text in place of this one. */
export function simplerTexts(
  text: string,
  letter: string,
  isValid: (text: string) => boolean,
): string[] {
  const shortest = (make: (run: string) => string): string[] => {
    for (let length = 1; length <= text.length; length += 1) {
      const candidate = make(letter.repeat(length));
      if (isValid(candidate)) return [candidate];
    }
    return [];
  };
  if (text.search(ODD_TEXT) < 0) return shortest((run) => run);
  // The text may need its prefix, its length or one of its odd characters.
  const characters = [...text];
  const starts = [1, 2, 4, 8, 16, 32, 64].map((length) => characters.slice(0, length).join(''));
  const all = [
    ...shortest((run) => run),
    ...shortest((run) => text.replace(ODD_TEXT, run)),
    ...[
      ...starts.map((start) => letter.repeat(start.length)),
      letter.repeat(text.length),
      ...starts,
    ].filter(isValid),
  ];
  return [...new Set(all)].filter((one) => one !== text);
}

export function simplerSteps(step: LinkedStep, all: readonly RunnerStep[]): LinkedStep[] {
  if ('wait' in step) return step.wait > 0 ? [{ ...step, wait: 0, afterTimer: true }] : [];
  if (!('f' in step)) return [];
  // A caller that appears in no other step, as in a sign-up, is probably irrelevant.
  const isAlone = all.every(
    (other) => other === step || !('f' in other && isSame(other.caller, step.caller)),
  );
  const anonymous =
    step.caller !== undefined && isAlone && step !== all.at(-1)
      ? [{ ...step, caller: undefined }]
      : [];
  return [...anonymous, ...simplerValues(step.input, 0).map((input) => ({ ...step, input }))];
}

const MAX_DEPTH = 4;

function simplerValues(value: unknown, depth: number): unknown[] {
  if (typeof value === 'number') return [1, 2, 3, 10, 100].filter((small) => small < value);
  if (depth === MAX_DEPTH) return [];
  if (Array.isArray(value)) {
    const half = value.length >> 1;
    if (half > 4)
      return [value.slice(0, half), value.slice(half), value.slice(1), value.slice(0, -1)];
    return value.flatMap((item, at) => [
      value.toSpliced(at, 1),
      ...simplerValues(item, depth + 1).map((one) => value.with(at, one)),
    ]);
  }
  if (!isRecord(value)) return [];
  return Object.keys(value).flatMap((key) => {
    const { [key]: item, ...others } = value;
    return [others, ...simplerValues(item, depth + 1).map((one) => ({ ...value, [key]: one }))];
  });
}
