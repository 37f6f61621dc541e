/** The definition of the campaign `backlog`: the same jobs under both forms of a timer. */
import { defineMachine, table } from 'seedraft';
import * as z from 'zod';

const BATCH = 100;

interface Job {
  dueAt: number | null;
  readonly rule: string;
  /** The process and the date of each run. */
  readonly runs: [pid: number, time: number][];
}

const jobs = () => table<number, Job>().index('due', ({ dueAt }) => dueAt);
const form = z.enum(['rows', 'batch']);
export type Form = z.infer<typeof form>;
const range = z.object({ form, from: z.int(), count: z.int() });

/** A bad rule throws after the row has changed, so a failed run that is not undone would show. */
function work(job: Job, time: number): void {
  job.runs.push([process.pid, time]);
  job.dueAt = null;
  JSON.parse(job.rule);
}

export default defineMachine({
  name: 'overdue-jobs',
  state: () => ({ rows: jobs(), batch: jobs() }),
  commands: {
    add: {
      input: range.extend({ bad: z.array(z.int()) }),
      run(state, { form, from, count, bad }, { time }) {
        for (let id = from; id < from + count; id += 1)
          state[form].set(id, { dueAt: time, rule: bad.includes(id) ? '{' : '{}', runs: [] });
      },
    },
  },
  queries: {
    due: {
      input: z.object({ form, limit: z.int() }),
      run: (state, { form, limit }) => [...state[form].by.due.keys({ limit })],
    },
    runs: {
      input: range,
      run: (state, { form, from, count }) =>
        Array.from(state[form].values({ from, limit: count }), ({ runs }) => runs),
    },
  },
  timers: {
    rows: { table: 'rows', index: 'due', run: (_, { row }, { time }) => work(row, time) },
    batch: {
      at: ({ batch }) => batch.by.due.first()?.dueAt ?? undefined,
      run({ batch }, { time }) {
        for (const job of [...batch.by.due.values({ to: time, limit: BATCH })]) work(job, time);
      },
    },
  },
});
