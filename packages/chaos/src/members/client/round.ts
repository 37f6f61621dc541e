/** A round is a few tasks that one client does at the same time, on one connection. */
import { expose, operation } from 'seedraft/programs';
import { isPlain } from '../ports.ts';
import { backup, commands, reads, refusedValue, value } from './common-tasks.ts';
import { pick } from './draw.ts';
import { dataTypes, lock, scans, watches } from './kv-tasks.ts';
import { liveQuery } from './live-task.ts';
import { pipelinedQuery } from './pipelining.ts';
import { BROWSER, type Connection, isClientError, KV, TABLES, type Target } from './targets.ts';
import { type Context, costOf, type DrawTask, type Task } from './task.ts';

export interface Round {
  readonly target: Target;
  readonly tasks: readonly Task[];
}

/** Pairs each task with the probability that a round includes it. */
type Menu<Opened extends Connection> = readonly (readonly [DrawTask<Opened>, number])[];

/** The backup task comes last, because its size depends on what the other tasks write. */
const COMMON: Menu<Connection> = [
  [value, 0.2],
  [refusedValue, 0.03],
  [commands, 0.3],
  [reads, 0.5],
  [backup, 0.15],
];

function drawFrom<Opened extends Connection>(target: Target<Opened>, own: Menu<Opened>): Round {
  const tasks: Task<Opened>[] = [];
  for (const [draw, share] of [...own, ...COMMON])
    if (Math.random() < share) tasks.push(draw(target, costOf(tasks).written));
  return { target, tasks };
}

const drawForKv = (): Round =>
  drawFrom(KV, [
    [lock, 0.5],
    [scans, 0.25],
    [watches, 0.3],
    [dataTypes, 0.2],
    [pipelinedQuery, 0.1],
  ]);
const drawForTables = (): Round => drawFrom(TABLES, [[liveQuery, 0.7]]);
const drawForBrowser = (): Round => drawFrom(BROWSER, [[liveQuery, 0.7]]);

const MAX_DRAWS = 100;

/** Draws random rounds until `fits` accepts one. Returns null after too many attempts. */
export function drawRound(fits: (round: Round) => boolean): Round | null {
  const draw = isPlain(process.env.SCENARIO)
    ? drawForKv
    : pick([drawForKv, drawForTables, drawForBrowser]);
  for (let count = 0; count < MAX_DRAWS; count += 1) {
    const round = draw();
    if (round.tasks.length > 0 && fits(round)) return round;
  }
  return null;
}

export const roundOf = (draw: DrawTask): Round => ({ target: KV, tasks: [draw(KV, 0)] });

export const titleOf = ({ target, tasks }: Round): string =>
  `${target.name} with ${tasks.map(({ title }) => title).join(' and ')}`;

export type Clients = Pick<Context<Connection>, 'connection' | 'open'>;

/**
 * Calls `act` with a connected client and a function that opens more. Afterwards it deletes their
 * data and closes them. The run's history records all of this as one operation.
 */
export async function withClients(
  target: Target,
  title: string,
  isFaultless: boolean,
  act: (clients: Clients) => Promise<void>,
): Promise<void> {
  const name = Math.random().toString(36).slice(2);
  const opened: Connection[] = [];
  const open = async (): Promise<Connection> => {
    const connection = await target.open(name);
    opened.push(connection);
    return connection;
  };
  await operation('round', { title }, async () => {
    try {
      const connection = await open();
      await act({ connection, open }).finally(() => connection.clear());
    } catch (error) {
      if (isFaultless) expose('wrongResult', `${(error as Error).message} (${title})`);
      throw error;
    } finally {
      await Promise.all(opened.map((connection) => connection.close()));
    }
  });
}

/**
 * Runs the tasks, and reports wrong results to the rules. A failed call counts as wrong unless the
 * run has faults.
 */
export async function runTasks(
  round: Round,
  given: Omit<Context<Connection>, 'ended'>,
  onEnd: (task: Task) => void = () => {},
): Promise<void> {
  const run = (task: Task, ended: Promise<unknown>): Promise<void> =>
    task.run({ ...given, ended }).then(
      () => onEnd(task),
      (error: Error) => {
        if (isClientError(error) && !given.isFaultless) return;
        expose('wrongResult', `${task.title}: ${error.message} (${titleOf(round)})`);
      },
    );
  const start = (isBackground: boolean, ended: Promise<unknown>): Promise<unknown> =>
    Promise.all(
      round.tasks
        .filter((task) => (task.isBackground ?? false) === isBackground)
        .map((task) => run(task, ended)),
    );
  const ended = start(false, Promise.resolve());
  await Promise.all([ended, start(true, ended)]);
}
