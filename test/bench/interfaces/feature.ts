/** What the benchmark of interfaces times, and how it times a call. */
import { setTimeout as pause } from 'node:timers/promises';
import { expandSeed, Randomness } from '../../../sim/src/index.ts';

/** The usual size, and ten times that. */
export const SIZES = [1, 10] as const;
export type Size = (typeof SIZES)[number];

export interface Settings {
  readonly folder: string;
  /** The folder of the build of seedraft that is measured. */
  readonly build: string;
  /** Multiplies the sizes and the length of a round. */
  readonly scale: number;
  readonly seed: string;
}

/** Measures one round, and returns the CPU seconds that the servers spent on one call. */
export type Round = () => Promise<number>;

export interface Feature {
  readonly name: string;
  /** What is ten times as large at the second size. */
  readonly grows: string;
  /** Whether ten times the size is ten times the job, as for a backup. */
  readonly isProportional?: boolean;
  /** Prepares the data of one size. There is no peer's round if the peer lacks the feature. */
  prepare(size: Size): Promise<{ readonly ours: Round; readonly peer: Round | null }>;
}

/** Features that share their servers. */
export interface Group {
  /** Null if the peer is not installed. */
  readonly peer: 'etcd' | 'Redis' | 'PostgreSQL' | null;
  readonly features: readonly Feature[];
  stop(): Promise<void>;
}

/** A cluster of any system. */
export interface Servers {
  /** Of all its processes so far. */
  cpuSeconds(): number;
  /** A write by somebody else, which is repeated while any call is timed. */
  otherWork(): Promise<unknown>;
}

/** Linux counts CPU time in steps of this length, so a round is taken to cost at least one. */
export const TICK_SECONDS = 0.01;
const ROUND_MS = 1000;
const OTHER_WORK_EVERY_MS = 100;

/** A round in which each caller waits for its answer before it calls again. */
export function closedLoop(
  { scale }: Settings,
  servers: Servers,
  callers: number,
  call: (caller: number) => Promise<unknown>,
): Round {
  return async () => {
    const end = performance.now() + scale * ROUND_MS;
    const before = servers.cpuSeconds();
    let calls = 0;
    const loop = async (_: unknown, caller: number): Promise<void> => {
      do {
        await call(caller);
        calls += 1;
      } while (performance.now() < end);
    };
    const otherLoop = async (): Promise<void> => {
      do await servers.otherWork().then(() => pause(scale * OTHER_WORK_EVERY_MS));
      while (performance.now() < end);
    };
    await Promise.all([...Array.from({ length: callers }, loop), otherLoop()]);
    return Math.max(TICK_SECONDS, servers.cpuSeconds() - before) / calls;
  };
}

/** The same feature on our side and on the peer's. */
export async function onBothSides<Side>(
  ours: Side,
  peer: Side | null,
  prepare: (side: Side) => Round | Promise<Round>,
): ReturnType<Feature['prepare']> {
  return { ours: await prepare(ours), peer: peer === null ? null : await prepare(peer) };
}

/** Returns a function that draws integers below a bound. Equal names give equal numbers. */
export function drawing({ seed }: Settings, name: string): (below: number) => number {
  const stream = new Randomness(expandSeed(seed)).stream(name);
  return (below) => stream.below(below);
}

/** A text of drawn letters, which a store cannot compress much. */
export function drawText(settings: Settings, length: number): string {
  const draw = drawing(settings, 'text');
  return Buffer.from(Array.from({ length }, () => 97 + draw(26))).toString();
}

export const scaled = ({ scale }: Settings, count: number): number => Math.ceil(scale * count);
export const keyOf = (number: number): string => `key${String(number).padStart(7, '0')}`;

/** Calls `add` for the numbers from `from` to `before`, a hundred at a time, in several loops. */
export async function fill(
  from: number,
  before: number,
  add: (numbers: readonly number[]) => Promise<unknown>,
): Promise<void> {
  let next = from;
  const loop = async (): Promise<void> => {
    while (next < before) {
      const numbers = Array.from({ length: Math.min(100, before - next) }, (_, n) => next + n);
      next += numbers.length;
      await add(numbers);
    }
  };
  await Promise.all(Array.from({ length: 8 }, loop));
}
