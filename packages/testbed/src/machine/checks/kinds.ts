/** How the findings differ between a definition with tables and a replayed one. */

export interface CheckedKind {
  /** What the reference runs a step on. It explains a mismatch that has no other cause. */
  readonly referenceRunsOn: 'committed rows' | 'snapshot';
  /** The end of the finding, and its advice, if a handler calls a forbidden host function. */
  readonly ambient: { readonly consequence: string; readonly advice: string };
  /** The advice for a command or query that throws. */
  readonly howToReject: string;
}

export const TABLES: CheckedKind = {
  referenceRunsOn: 'committed rows',
  ambient: {
    consequence: '',
    advice:
      'Commands, queries and the run() of a timer may use the clock and randomness, but no functions such as setTimeout. A library that does I/O belongs in an effect. migrate, the at() of a timer, and index functions must depend on their arguments alone.',
  },
  howToReject:
    "A member would answer MACHINE_ERROR and keep running. To refuse an operation, return reject('CODE').",
};

export const REPLAYED: CheckedKind = {
  referenceRunsOn: 'snapshot',
  ambient: {
    consequence: ', so members would differ',
    advice:
      'Use the cluster time, run: (state, input, { time }), or a timer; let the caller send random values in the input.',
  },
  howToReject: "To refuse an operation, return reject('CODE') before changing the state.",
};
