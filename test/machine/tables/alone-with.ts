/** Small state machines for the tests of commands, queries and timers. */
import { defineMachine, table } from 'seedraft';
import { Alone, Disk, handlers } from './alone.ts';

export const fill = ({ rows }, [from, count, value = 0]) => {
  for (let n = from; n < from + count; n += 1) rows.set(n, { value });
};

export function aloneWith(commands, more = {}) {
  return new Alone(
    defineMachine({
      state: () => ({
        rows: table().index('value', (row) => row.value?.length ?? row.value),
        total: 0,
      }),
      commands: handlers({ fill, ...commands }),
      queries: handlers({ size: ({ rows }) => rows.size, total: ({ total }) => total }),
      ...more,
    }),
    new Disk(),
  );
}

export const expiring = (run) => ({
  timers: {
    expire: { at: ({ rows }) => rows.by.value.first()?.value, run },
  },
});
