import { defineMachine, reject } from 'seedraft';
import { z } from 'zod';

export const LIMIT = 3;
export const WINDOW_MS = 500;

/** Admits each user three times in any half second. */
export default defineMachine({
  name: 'rate-limiter',
  state: () => ({ admitted: new Map<string, number[]>() }),
  commands: {
    admit: {
      input: z.string().min(1).max(64),
      run({ admitted }, user, { time }) {
        const recent = (admitted.get(user) ?? []).filter((at) => at > time - WINDOW_MS);
        if (recent.length >= LIMIT) return reject('LIMITED', { until: recent[0]! + WINDOW_MS });
        admitted.set(user, [...recent, time]);
        return { left: LIMIT - recent.length - 1 };
      },
    },
  },
  timers: {
    forget: {
      at: ({ admitted }) => [...admitted.values()].map(endOf).reduce(earlier, Infinity),
      run({ admitted }, { time }) {
        for (const [user, times] of admitted) if (endOf(times) <= time) admitted.delete(user);
      },
    },
  },
  invariants: {
    'within the limit': ({ admitted }) => [...admitted.values()].every((at) => at.length <= LIMIT),
  },
});

const endOf = (times: number[]): number => times.at(-1)! + WINDOW_MS;
const earlier = (one: number, other: number): number => Math.min(one, other);
