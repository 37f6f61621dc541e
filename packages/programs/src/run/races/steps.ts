/** Learns the steps of the user's client from a few of its iterations. */
import { type Phase, UserMistake } from '#simulator';
import { type Flow, keyOf, type Performed, type Step } from './flows.ts';
import type { Trials } from './trials.ts';

export interface KnownStep {
  readonly step: Step;
  /** The one after it, in the iteration in which it first succeeded. */
  readonly next: Step | null;
  readonly choices: number | null;
  /** Why it has never succeeded, or null. */
  readonly error: string | null;
}

/** For a client whose iterations are all alike, and for one whose are not. */
const FEW_ITERATIONS = 3;
const MANY_ITERATIONS = 24;
/** Further calls with one name are a loop. */
const MAX_OCCURRENCE = 3;

const courseOf = ({ performed }: Flow): string =>
  performed.map((one) => `${keyOf(one)} ${one.error === null}`).join();

/** `measured` runs an iteration, and says what it has done to the number of rows. */
export function* learnSteps(
  trials: Trials,
  measured: (choices: number | null) => Phase<{ flow: Flow; rows: string }>,
): Phase<KnownStep[]> {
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
    const [one, other] = [yield* measured(0), yield* measured(0)];
    repeatsChoices = courseOf(one.flow) === courseOf(other.flow) && one.rows === other.rows;
  }

  const known = new Map<string, KnownStep>();
  const learn = ({ performed }: Flow, choices: number | null): void => {
    performed.forEach((one: Performed, at) => {
      if (one.occurrence > MAX_OCCURRENCE || known.get(keyOf(one))?.error === null) return;
      const next = performed[at + 1] ?? null;
      known.set(keyOf(one), { step: one, next, choices, error: one.error });
    });
  };
  if (!repeatsChoices) learn(first, null);

  const names = ({ performed }: Flow): string => performed.map(keyOf).join();
  let isUniform = !first.usesRandom;
  for (let count = 1; count < (isUniform ? FEW_ITERATIONS : MANY_ITERATIONS); count += 1) {
    const choices = repeatsChoices ? count : null;
    const flow = yield* trials.iterate(choices);
    learn(flow, choices);
    const hasFailed = flow.performed.some(({ error }) => error !== null);
    isUniform &&= hasFailed || names(flow) === names(first);
  }
  return [...known.values()];
}

function thrownBy({ performed, end }: Flow): UserMistake {
  const failed = performed.find(({ error }) => error !== null);
  if (failed !== undefined)
    return new UserMistake(`the client's step "${failed.name}" fails even alone: ${failed.error}`);
  return new UserMistake('the client threw outside of an operation:', end!.error);
}
