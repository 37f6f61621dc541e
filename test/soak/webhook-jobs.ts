/** The definition of the campaign `webhooks`: a timer turns each due job into an HTTP request. */
import { request } from 'node:http';
import { defineMachine, table } from 'seedraft';
import * as z from 'zod';

export const TENANTS = 50;

const job = z.object({ id: z.int(), port: z.int(), dueAt: z.number() });
type Job = z.infer<typeof job>;

export default defineMachine({
  name: 'webhooks',
  version: Number(process.env.BANK_VERSION ?? 1),
  state: () => ({
    jobs: table<number, Job>().index('due', ({ dueAt }) => dueAt),
    abandoned: table<number, string>(),
  }),
  commands: {
    add: {
      input: z.array(job),
      run({ jobs }, added) {
        for (const one of added) jobs.set(one.id, one);
      },
    },
    delivered: { internal: true, input: z.object({ input: job }), run() {} },
    lost: {
      internal: true,
      input: z.object({ input: job, reason: z.string() }),
      run: ({ abandoned }, { input, reason }) => void abandoned.set(input.id, reason),
    },
  },
  queries: { abandoned: ({ abandoned }) => [...abandoned.keys()] },
  timers: {
    send: {
      table: 'jobs',
      index: 'due',
      run({ jobs }, { key, row }, { emit }) {
        emit.post({ ...row });
        jobs.delete(key);
      },
    },
  },
  effects: {
    post: {
      input: job,
      owner: ({ id }) => id % TENANTS,
      concurrency: 64,
      concurrencyPerOwner: 4,
      maxAttempts: 1,
      onResult: 'delivered',
      onAbandoned: 'lost',
      run: ({ id, port }, { key, signal }) =>
        new Promise<void>((resolve, reject) => {
          const options = { method: 'POST', headers: { 'Idempotency-Key': key }, signal };
          request(`http://127.0.0.1:${port}/${id}`, options, (response) =>
            response.resume().on('end', resolve),
          )
            .on('error', reject)
            .end();
        }),
    },
  },
});
