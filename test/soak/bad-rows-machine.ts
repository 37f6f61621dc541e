/** The definition of the campaign `bad-rows`. A row's `does` says what its timer does. */
import { defineMachine, table } from 'seedraft';
import * as z from 'zod';

const PERIOD = 200;

function compute(milliseconds: number): void {
  for (const end = performance.now() + milliseconds; performance.now() < end;);
}

const ACTIONS = {
  little: () => compute(5),
  /** It is long enough for the member to note it, and within the time limit. */
  much: () => compute(900),
  heap: () => new Array(1e9).fill(false),
  freeze: () => Object.assign([], { 4000000000: 1 }).filter(Boolean),
  loop: () => compute(Infinity),
};
export type Action = keyof typeof ACTIONS;

export default defineMachine({
  name: 'bad-rows',
  state: () => ({
    rows: table<number, { does: Action; dueAt: number; runs: number }>().index(
      'due',
      ({ dueAt }) => dueAt,
    ),
  }),
  commands: {
    add: {
      input: z.object({ ids: z.array(z.int()), does: z.enum(Object.keys(ACTIONS) as Action[]) }),
      run({ rows }, { ids, does }, { time }) {
        for (const id of ids) rows.set(id, { does, dueAt: time + PERIOD, runs: 0 });
      },
    },
    remove: { input: z.int(), run: ({ rows }, id) => rows.delete(id) },
    runs: { input: z.int(), run: ({ rows }, id) => rows.get(id)!.runs },
  },
  timers: {
    work: {
      table: 'rows',
      index: 'due',
      run(_, { key, row }, { time }) {
        ACTIONS[row.does]();
        row.runs += 1;
        row.dueAt = time + (key === 0 ? PERIOD : 3_600_000);
      },
    },
  },
});
