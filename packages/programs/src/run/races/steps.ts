/** Learns the steps of the user's client from a few of its iterations. */
import type { RacePlan } from '../../../../../sim/src/index.ts';
import { type Phase, UserMistake } from '../../../../../sim/src/index.ts';
import { type Flow, type Performed, stepKey } from './flows.ts';
import { raceName } from './trial.ts';
import type { Trials } from './trials.ts';

export interface KnownStep {
  readonly step: Performed;
  /** Holds the next step and, if that only reads, also the next one that writes. */
  readonly partners: readonly Performed[];
  /** Holds the keys of all steps that follow it. */
  readonly later: readonly string[];
  readonly choices: number | null;
  /** The step wrote in the first iteration, and all others send the same requests up to it. */
  readonly repeatsWrite: boolean;
}

/** A few iterations are enough if they are all alike. */
const FEW_ITERATIONS = 3;
const MANY_ITERATIONS = 24;
const FIRST_ROUNDS = 3;
const MAX_LATER_ROUNDS = 6;

/**
 * Of a loop, the search tries the first rounds, the last two, and each round after which the
 * service behaves differently, since that round has taken the last place.
 */
function isWorthTrying(step: Performed, performed: readonly Performed[]): boolean {
  if (step.occurrence <= FIRST_ROUNDS) return true;
  const rounds = performed.filter(({ name }) => name === step.name).slice(FIRST_ROUNDS);
  const before = (differ: (one: Performed, next: Performed) => boolean): Performed[] =>
    rounds.slice(0, -1).filter((one, at) => differ(one, rounds[at + 1]!));
  const chosen = new Set([
    ...rounds.slice(-2),
    ...before((one, next) => one.error === null && next.error !== null),
    ...before((one, next) => one.course !== next.course),
  ]);
  return [...chosen].slice(0, MAX_LATER_ROUNDS).includes(step);
}

function findPartners(step: Performed, later: readonly Performed[]): Performed[] {
  // A refused step may write if it comes earlier.
  const writer = later.find(({ seemsToRead, error }) => !seemsToRead || error !== null);
  return later.filter((one, at) => at === 0 || (one === writer && !step.seemsToRead));
}

/**
 * Returns the pairs of steps that share data and are not neighbours, the most promising first. A
 * table that many steps use, such as that of sessions, says little about two of them.
 */
export function distantPairs(steps: readonly KnownStep[]): RacePlan[] {
  const nameOf = (...pair: Performed[]): string => raceName({ steps: pair });
  const names = new Set(
    steps.flatMap(({ step, partners }) => partners.map((next) => nameOf(step, next))),
  );
  const users = (name: string): number =>
    steps.filter(({ step }) => step.footprint.used.has(name)).length;
  const pairs = steps.flatMap(({ step, later }, first) =>
    steps.flatMap(({ step: other }, second) => {
      const shared = later.includes(stepKey(other))
        ? step.footprint.sharedWith(other.footprint)
        : [];
      // Of the rounds of a loop, only the first is paired.
      if (shared.length === 0 || names.has(nameOf(step, other))) return [];
      names.add(nameOf(step, other));
      const score = shared.reduce((sum, name) => sum + 1 / users(name), 0);
      return { plan: { kind: 'pair', step: first + 1, partner: second + 1 } as const, score };
    }),
  );
  return pairs.sort((one, other) => other.score - one.score).map(({ plan }) => plan);
}

const courseOf = ({ performed }: Flow): string =>
  performed.map((one) => `${stepKey(one)} ${one.error === null}`).join();

export function* learnSteps(trials: Trials): Phase<KnownStep[]> {
  const first = yield* trials.iterate(null);
  if (first.end!.error !== undefined) throw thrownBy(first);
  if (first.performed.length === 0) {
    throw new UserMistake(
      "the client has no steps. Wrap each of its requests: await operation('buy', () => fetch(...))",
    );
  }

  // With the same choices a client may also draw the same ids, and then does nothing new.
  let repeatsChoices = first.usesRandom;
  if (repeatsChoices) {
    const [one, other] = [yield* trials.measure(0), yield* trials.measure(0)];
    repeatsChoices = courseOf(one.flow) === courseOf(other.flow) && one.rows === other.rows;
  }

  const known = new Map<string, Omit<KnownStep, 'repeatsWrite'>>();
  const learn = ({ performed }: Flow, choices: number | null): void => {
    performed.forEach((one: Performed, at) => {
      if (known.get(stepKey(one))?.step.error === null || !isWorthTrying(one, performed)) return;
      known.set(stepKey(one), {
        step: one,
        partners: findPartners(one, performed.slice(at + 1)),
        later: performed.slice(at + 1).map(stepKey),
        choices,
      });
    });
  };
  if (!repeatsChoices) learn(first, null);

  const names = ({ performed }: Flow): string => performed.map(stepKey).join();
  let repeated = first.performed;
  let isUniform = !first.usesRandom;
  for (let count = 1; count < (isUniform ? FEW_ITERATIONS : MANY_ITERATIONS); count += 1) {
    const choices = repeatsChoices ? count : null;
    const flow = yield* trials.iterate(choices);
    learn(flow, choices);
    repeated = commonStart(repeated, flow.performed);
    const hasFailed = flow.performed.some(({ error }) => error !== null);
    isUniform &&= hasFailed || names(flow) === names(first);
  }

  const writes = repeated.filter((one) => one.hasWritten && !one.seemsToRead).map(stepKey);
  // Users' regression tests name a step by its position, so this order must stay.
  const rank = ({ step }: KnownStep): number => Number(step.occurrence > FIRST_ROUNDS);
  return [...known]
    .map(([key, one]) => ({ ...one, repeatsWrite: writes.includes(key) }))
    .sort((one, other) => rank(one) - rank(other));
}

/** Returns the steps before the first one whose request differs between two iterations. */
function commonStart(one: Performed[], other: readonly Performed[]): Performed[] {
  const end = one.findIndex(
    ({ request }, at) => request === null || request !== other[at]?.request,
  );
  return end < 0 ? one : one.slice(0, end);
}

function thrownBy({ performed, end }: Flow): UserMistake {
  const failed = performed.find(({ error }) => error !== null);
  if (failed !== undefined)
    return new UserMistake(
      `the client's step "${failed.name}" fails even when no other request runs: ${failed.error}`,
    );
  return new UserMistake('the client threw outside of an operation:', end!.error);
}
