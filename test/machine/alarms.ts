/** Sixteen rows that are due again and again, for the faults that make some of them bad. */
import { defineMachine, table } from 'seedraft';

const ROWS = 16;
const PERIOD = 400;

const machine = defineMachine({
  state: () => ({
    alarms: table<number, { dueAt: number; rungAt: number }>().index('due', ({ dueAt }) => dueAt),
  }),
  commands: {
    /** Returns how many rows have rung in the last second. */
    wind({ alarms }, _, { time }) {
      for (let id = alarms.size; id < ROWS; id += 1)
        alarms.set(id, { dueAt: time + (id * PERIOD) / ROWS + 1, rungAt: 0 });
      return [...alarms.values()].filter(({ rungAt }) => time - rungAt < 1000).length;
    },
  },
  timers: {
    ring: {
      table: 'alarms',
      index: 'due',
      run(_, { row }, { time }) {
        row.rungAt = time;
        row.dueAt = time + PERIOD;
      },
    },
  },
});

export default { machine };
