// In this queue a running job can create children, and resumes after them. With the bug, a resumed
// parent finishes and is deleted although one of its children has failed, which leaves an orphan.
// The report is https://github.com/Expensify/Bedrock/pull/550.
import { defineMachine, reject, table } from 'seedraft';
import { z } from 'zod';

type Status = 'held' | 'queued' | 'running' | 'paused' | 'finished' | 'failed';
type Job = { id: number; queue: string; data: string; status: Status; parentId?: number };

const id = z.int().positive();
const queue = z.string().min(1).max(64);
const isOver = ({ status }: Job) => status === 'finished' || status === 'failed';

export const create = (hasBug: boolean) =>
  defineMachine({
    name: 'job-queue',
    state: () => ({
      jobs: table<number, Job>()
        .index('ready', (job) => (job.status === 'queued' ? job.queue : undefined))
        .index('parent', (job) => job.parentId),
      lastJob: 0,
    }),
    commands: {
      enqueue: {
        input: z.object({ queue, data: z.string().max(1000), parentId: id.optional() }),
        run(state, input) {
          if (input.parentId) {
            const parent = state.jobs.get(input.parentId);
            if (parent?.status !== 'running') return reject('PARENT_NOT_RUNNING');
            if (parent.parentId) return reject('NO_GRANDCHILDREN');
          }
          const id = ++state.lastJob;
          state.jobs.set(id, { ...input, id, status: input.parentId ? 'held' : 'queued' });
          return { id };
        },
      },
      take: {
        input: z.object({ queue }),
        run({ jobs }, { queue }) {
          const job = jobs.by.ready.get(queue);
          if (!job) return reject('EMPTY');
          job.status = 'running';
          return job;
        },
      },
      finish: {
        input: z.object({ id }),
        run({ jobs }, { id }) {
          const job = jobs.get(id);
          if (job?.status !== 'running') return reject('NOT_RUNNING');
          const children = jobs.by.parent.getAll(id);
          if (job.parentId) {
            job.status = 'finished';
            const parent = jobs.get(job.parentId);
            if (parent?.status === 'paused' && jobs.by.parent.getAll(parent.id).every(isOver)) {
              parent.status = 'queued';
            }
          } else if (!children.every(isOver)) {
            job.status = 'paused';
            for (const child of children) if (child.status === 'held') child.status = 'queued';
          } else if (!hasBug && children.some((child) => child.status === 'failed')) {
            job.status = 'failed';
          } else {
            for (const child of children) if (child.status === 'finished') jobs.delete(child.id);
            jobs.delete(id);
          }
        },
      },
      // A failure resumes no parent: it waits for an operator to retry the job, or to remove all.
      fail: {
        input: z.object({ id }),
        run({ jobs }, { id }) {
          const job = jobs.get(id);
          if (job?.status !== 'running') return reject('NOT_RUNNING');
          job.status = 'failed';
        },
      },
      retry: {
        input: z.object({ id }),
        run({ jobs }, { id }) {
          const job = jobs.get(id);
          if (job?.status !== 'failed') return reject('NOT_FAILED');
          job.status = 'queued';
        },
      },
      remove: {
        input: z.object({ id }),
        run({ jobs }, { id }) {
          const job = jobs.get(id);
          if (!job || job.parentId) return reject('NO_TOP_LEVEL_JOB');
          const family = [job, ...jobs.by.parent.getAll(id)];
          if (family.some(({ status }) => status === 'running')) return reject('RUNNING');
          for (const member of family) jobs.delete(member.id);
        },
      },
    },
    queries: {
      job: { input: id, run: ({ jobs }, id) => jobs.get(id) },
      children: { input: id, run: ({ jobs }, id) => jobs.by.parent.getAll(id) },
      backlog: { input: queue, run: ({ jobs }, queue) => jobs.by.ready.getAll(queue).length },
    },
    invariants: {
      'every child has its parent': ({ jobs }) =>
        [...jobs.values()].every(({ parentId }) => !parentId || jobs.has(parentId)),
      'a paused job has children': ({ jobs }) =>
        [...jobs.values()].every(({ id, status }) => status !== 'paused' || jobs.by.parent.has(id)),
    },
  });
