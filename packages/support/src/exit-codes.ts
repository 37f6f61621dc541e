/** Exit codes, the same for all commands. An error of the tool must never look like a finding. */
export const EXIT = {
  pass: 0,
  /** A negative result, such as a key that was not found. */
  missing: 1,
  safety: 10,
  liveness: 11,
  nondeterminism: 12,
  inconclusive: 13,
  vacuity: 14,
  unfinished: 15,
  usage: 64,
  refused: 69,
  internal: 70,
  interrupted: 130,
} as const;

/** Descriptions for --help. */
export const EXIT_MEANINGS: readonly (readonly [code: number, meaning: string])[] = [
  [EXIT.pass, 'passed'],
  [
    EXIT.missing,
    'negative result: key not found, value not as expected, operation rejected, no leader, or damaged backup',
  ],
  [EXIT.safety, 'a safety rule or linearizability was violated'],
  [EXIT.liveness, 'a liveness rule was violated'],
  [EXIT.nondeterminism, 'a repeated run gave different events'],
  [EXIT.inconclusive, 'a history could not be decided, or too many runs were inconclusive'],
  [EXIT.vacuity, 'something was not tested, and has no waiver'],
  [EXIT.unfinished, 'a handler did not return, or a run exceeded fuzz --unit-timeout'],
  [EXIT.usage, 'an error in the arguments or in a file'],
  [
    EXIT.refused,
    'the cluster or the object store could not be reached, or refused the request; or a result could not be written',
  ],
  [EXIT.internal, 'seedraft itself failed; this is not a bug in your code'],
  [EXIT.interrupted, 'interrupted, with a partial summary'],
];

/** A simulated program has not returned to the event loop. Exits with 15. */
export class EndlessProgram extends Error {}

/** An error in the user's input. The message names its location and a remedy. Exits with 64. */
export class UsageError extends Error {
  constructor(message: string) {
    super(message);
    this.name = 'UsageError';
  }
}
