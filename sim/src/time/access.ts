/** Decides what happens when code asks the host for the time, for randomness or for I/O. */
import { framesIn, packageAround } from '../../../packages/basics/src/index.ts';
import { type SealedRun, sealedIn } from '../seal/context.ts';
import { current, type HostUse } from './host.ts';
import { failLate } from './late.ts';

/** Thrown when a trapped or guarded function is called. */
export class AmbientAccess extends Error {
  /** The function, such as `Date.now`. */
  readonly called: string;
  /** Whether it would have reached outside the simulation, as `fetch` does. */
  readonly isOutside: boolean;
  /** The package that made the call, unless the user's own code did. */
  readonly library: string | null;

  constructor(name: string, isOutside = false) {
    const library = runningLibrary();
    const by = library === null ? '' : `, by the package ${library}`;
    const remedy = isOutside
      ? 'a simulation reaches nothing real. Do I/O in an effect (docs/applications/effects.md) or in a client, and read fixed data while your file loads'
      : library === null
        ? 'take time and random values from the run instead'
        : 'see "Libraries that use the clock or random numbers" in docs/fuzzing/properties.md';
    super(`${name} was called during a simulated run${by}: ${remedy}`);
    this.name = 'AmbientAccess';
    this.called = name;
    this.isOutside = isOutside;
    this.library = library;
  }
}

/** The usual ten frames may all be those of a trap and of a library. */
export function withDeepStack<T>(create: () => T): T {
  const v8 = Error as { stackTraceLimit?: number | undefined };
  const { stackTraceLimit } = v8;
  v8.stackTraceLimit = 30;
  try {
    return create();
  } finally {
    v8.stackTraceLimit = stackTraceLimit;
  }
}

/** Returns the package that made a trapped call, unless the user's own code made it. */
export function callingLibrary({ stack }: Error): string | null {
  const caller = framesIn(stack).find(({ owner }) => owner === 'user' || owner === 'library');
  return caller?.owner === 'library' ? packageAround(caller.file) : null;
}

export const runningLibrary = (): string | null =>
  withAmbient(() => callingLibrary(withDeepStack(() => new Error())));

/** What trapped functions return in place of throwing, by names such as `Date.now`. */
export type Substitutes = (name: string) => ((...given: never[]) => unknown) | undefined;

export const access: {
  isRunning: boolean;
  substitutes: Substitutes | null;
  /** Whether `failingIfRefused` is running. The rules of services are sealed without any trap. */
  isJudged: boolean;
  /** The first refusal that the running function of the user's has got; I/O comes first. */
  refused: AmbientAccess | null;
} = { isRunning: false, substitutes: null, isJudged: false, refused: null };

/** Whether a trap has anything to do. */
export const isWatched = (): boolean =>
  access.isRunning || access.substitutes !== null || current.listener !== null;

/** With null, the traps throw again. */
export function withSubstitutes<T>(given: Substitutes | null, action: () => T): T {
  const outer = access.substitutes;
  access.substitutes = given;
  try {
    return action();
  } finally {
    access.substitutes = outer;
  }
}

/**
 * Runs `action` with the real functions, even during a run. Modules are loaded this way, since a
 * hook of `require` may read the clock.
 */
export function withAmbient<T>(action: () => T): T {
  const { isRunning, isJudged } = access;
  const { listener } = current;
  access.isRunning = false;
  access.isJudged = false;
  current.listener = null;
  try {
    return sealedIn(undefined, () => withSubstitutes(null, action));
  } finally {
    access.isRunning = isRunning;
    access.isJudged = isJudged;
    current.listener = listener;
  }
}

const TIMER = /set(Timeout|Interval|Immediate)$/;

function refusal(called: string, isOutside: boolean): AmbientAccess {
  const refused = withDeepStack(() => new AmbientAccess(called, isOutside));
  // A library may do without a timer, as a logger does without its throttle.
  if (!isOutside && refused.library !== null && TIMER.test(called)) return refused;
  if (!access.isRunning && !access.isJudged) failLate(refused);
  else if (access.refused === null || (isOutside && !access.refused.isOutside))
    access.refused = refused;
  return refused;
}

/**
 * Runs a function of the user's, and throws its refusal even if it has caught that. In production
 * the call would have succeeded, so the code that caught the error never runs there. Around a
 * workload only I/O counts, since the simulator tries out schemas there that may read the clock.
 */
export function failingIfRefused<T>(action: () => T, counted: 'all' | 'I/O' = 'all'): T {
  const { refused: outer, isJudged } = access;
  const refused = (): AmbientAccess | null =>
    counted === 'all' || access.refused?.isOutside ? access.refused : null;
  access.refused = null;
  access.isJudged = true;
  try {
    const result = action();
    if (refused() !== null) throw refused();
    return result;
  } catch (thrown) {
    throw refused() ?? thrown;
  } finally {
    access.refused = outer;
    access.isJudged = isJudged;
  }
}

/**
 * Returns the run's substitute for the function `like`, which `called` uses. In a run without one,
 * this throws. Outside of runs it returns undefined, and the real function applies.
 */
export function substituteFor(
  called: string,
  like: string,
  trap: HostUse['trap'],
): ((...given: unknown[]) => unknown) | undefined {
  const substitute = access.substitutes?.(like);
  if (substitute !== undefined) return substitute as (...given: unknown[]) => unknown;
  if (access.isRunning) throw refusal(called, false);
  current.listener?.({ kind: 'ambient', called: `${called}()`, trap });
  return undefined;
}

/** Like `substituteFor`, for a function that returns a number. */
export function numberFrom(like: string, called: string): number | undefined {
  return substituteFor(called, like, numberFrom)?.() as number | undefined;
}

/** The directories that classes own at the moment, with their real paths. */
export const ownDirectories = new Map<string, string>();

export const SEALED_RUN: SealedRun = {
  refuse: (called) => refusal(called, true),
  now: (called) => numberFrom('Date.now', called),
  random: (called) => numberFrom('Math.random', called),
  directories: ownDirectories,
};
