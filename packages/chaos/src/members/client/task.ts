/** A task exercises one feature of the client API with random sizes, and checks the results. */
import type { Connection, Target } from './targets.ts';

/** The network traffic that a task causes. Sizes are in bytes. */
export interface Cost {
  readonly written: number;
  /** The largest of the written values. */
  readonly largest: number;
  readonly read: number;
  /** The number of requests and events. */
  readonly messages: number;
  /** How many sequential calls the task makes. */
  readonly steps: number;
}

export interface Context<Opened extends Connection> {
  readonly connection: Opened;
  /** Connects another client to the same data. That client is closed when the round ends. */
  open(): Promise<Opened>;
  /** Whether the run has no faults. */
  readonly isFaultless: boolean;
  /** How long the round's writes may delay a small write, in ms. */
  readonly writeDelay: number;
  /** Resolves when all tasks of the round have ended, except those in the background. */
  readonly ended: Promise<unknown>;
}

export interface Task<Opened extends Connection = Connection> {
  readonly title: string;
  readonly cost: Partial<Cost>;
  /** Whether the task keeps running until `ended` resolves. */
  readonly isBackground?: boolean;
  /** Whether the task may send more than its `cost` when the links have spare capacity. */
  readonly isElastic?: boolean;
  run(context: Context<Opened>): Promise<void>;
}

/** Creates a random task. `written` is the number of bytes that the round's earlier tasks write. */
export type DrawTask<Opened extends Connection = Connection> = (
  target: Target,
  written: number,
) => Task<Opened>;

export function costOf(tasks: readonly Pick<Task, 'cost'>[]): Cost {
  const all = (field: keyof Cost): number[] => tasks.map(({ cost }) => cost[field] ?? 0);
  const sum = (field: keyof Cost): number => all(field).reduce((a, b) => a + b, 0);
  return {
    written: sum('written'),
    largest: Math.max(0, ...all('largest')),
    read: sum('read'),
    messages: sum('messages'),
    steps: sum('steps'),
  };
}

/** Returns `number` as a string padded to `size`. `Number.parseInt` reads the number back. */
export const textOf = (size: number, number = 0): string => `${number} `.padEnd(size, 'x');

export const atOnce = <T>(count: number, act: (at: number) => Promise<T>): Promise<T[]> =>
  Promise.all(Array.from({ length: count }, (_, at) => act(at)));

export function check(holds: boolean, otherwise: string): void {
  if (!holds) throw new Error(otherwise);
}
