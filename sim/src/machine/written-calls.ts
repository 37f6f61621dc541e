/** Sends a scenario's `workload.calls` to a state machine class, instead of generated calls. */
import type { RunSetting, UserClient, UserOperation } from './system.ts';

/** The ending of the note for a run that did not send all of its scripted calls. */
export const UNSENT = 'of workload.calls were sent';

export const unsentNotes = (count: number): string[] =>
  count > 0 ? [`the run has ended before ${count} ${UNSENT}`] : [];

/**
 * A placeholder for a client that has no calls left. The client cannot send a dummy query instead,
 * because there is no query that every user's state machine would accept.
 */
export const NO_CALL: UserOperation = { f: 'no call', command: null };

export function writtenWorkload({ calls, clients }: NonNullable<RunSetting['written']>): {
  readonly client: (number: number) => UserClient;
  notes(): string[];
} {
  let unsent = calls.length;
  return {
    notes: () => unsentNotes(unsent),
    client(number) {
      const left = calls.filter(({ client = 0 }) => client % clients === number);
      return {
        nextAt: () => left[0]?.at ?? Infinity,
        next() {
          if (left.length === 0) return NO_CALL;
          unsent -= 1;
          return left.shift() as UserOperation;
        },
      };
    },
  };
}
