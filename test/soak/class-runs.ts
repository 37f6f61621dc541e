/**
 * Simulated clusters of a class without `digest`, in the wrapper of a real member. The simulator's
 * own comparison of states is off, so only the members can notice a difference.
 */

import { defineModel } from 'seedraft/check';
import { hash64 } from '../../packages/codec/src/index.ts';
import { GuardedClass } from '../../packages/node/src/index.ts';
import { readScenario, run, scenarioToPlan } from '../../sim/src/index.ts';
import { clusterPlanner } from '../../sim/src/scenario/draw-plan.ts';
import { type Draw, drawFrom, one } from './draw.ts';

type Balance = [name: string, amount: number];

interface Layout {
  /** The chunks for some of the balances. */
  write(part: Balance[]): unknown[];
  read(chunk: never): Balance[];
}

/** How a class cuts its balances into chunks, and reads them again. */
const LAYOUTS = {
  lists: { write: (part) => [part], read: (chunk) => chunk },
  tagged: { write: (part) => [['balances', part]], read: ([, part]: [string, Balance[]]) => part },
  objects: {
    write: (part) => [{ balances: Object.fromEntries(part) }],
    read: ({ balances }: { balances: object }) => Object.entries(balances),
  },
  pairs: { write: (part) => part, read: (pair) => [pair] },
  records: {
    write: (part) => part.map(([name, amount]) => ({ name, amount })),
    read: ({ name, amount }: { name: string; amount: number }) => [[name, amount]],
  },
  /** The hashes of such snapshots differ with their order. */
  text: { write: (part) => [JSON.stringify(part)], read: JSON.parse },
} satisfies Record<string, Layout>;

interface Behaviour {
  readonly layout: Layout;
  /** For the order and the sizes of the chunks. */
  readonly draw: Draw;
  /** Code outside the class, which formats its results. */
  readonly helper: (balance: number) => unknown;
  /** Lets this member spoil the balances, after a deposit to that account. */
  readonly spoil: (balances: Map<string, number>, name: string) => void;
}

class Bank {
  readonly machineName = 'bank';
  readonly behaviour: Behaviour;
  #balances = new Map<string, number>();

  constructor(behaviour: Behaviour) {
    this.behaviour = behaviour;
  }

  apply([name, amount]: Balance): unknown {
    this.#balances.set(name, (this.#balances.get(name) ?? 0) + amount);
    this.behaviour.spoil(this.#balances, name);
    return this.behaviour.helper(this.#balances.get(name)!);
  }

  query(): null {
    return null;
  }

  snapshot(): Iterator<unknown> {
    const { draw, layout } = this.behaviour;
    const rest = [...this.#balances];
    const shuffled = rest.slice().map(() => rest.splice(draw(rest.length), 1)[0]!);
    const chunks: unknown[] = [];
    while (shuffled.length > 0) chunks.push(...layout.write(shuffled.splice(0, 1 + draw(8))));
    return chunks.values();
  }

  restore(chunks: Iterable<unknown>): void {
    const { read } = this.behaviour.layout;
    this.#balances = new Map([...chunks].flatMap((chunk) => read(chunk as never)));
  }
}

/** An upgrade that changes the text of the class, and its results. */
class NewBank extends Bank {
  override apply(command: Balance): unknown {
    return { balance: super.apply(command) };
  }
}

/**
 * `one`: a member swaps two balances once, which no later result shows. `unwitnessed`: a sound member
 * then restarts from a snapshot, too. `all`: every member draws other amounts.
 */
export const DIVERGENCES = ['one', 'unwitnessed', 'all'] as const;
export type Divergence = 'none' | (typeof DIVERGENCES)[number];

export interface ClassRun {
  /** Null unless a member has stopped, or has stopped serving. A single culprit must have stopped. */
  readonly alarm: string | null;
  /** Null unless the run has failed for another reason. */
  readonly failure: string | null;
  /** The virtual seconds from the first wrong result to the end of the run. */
  readonly secondsToFind: number;
  readonly upgrades: number;
  readonly restores: number;
  /** How many reports of results had the hash of a snapshot. */
  readonly hashedSnapshots: number;
}

const SOUND_SECONDS = 15;
const DIVERGED_SECONDS = 65;

export function runClass(seed: string, divergence: Divergence): ClassRun {
  const draw = drawFrom(hash64(seed).lo);
  const isSound = divergence === 'none';
  const isUnwitnessed = divergence === 'unwitnessed';
  const hasCulprit = isUnwitnessed || divergence === 'one';
  // A member that has compared no results can only take a side by its snapshot.
  const names = Object.keys(LAYOUTS).filter((name) => !isUnwitnessed || name !== 'text');
  const layoutName = one(draw, names as (keyof typeof LAYOUTS)[]);
  // Results and snapshots that both differ cannot be told from a divergence.
  const editsHelper = layoutName !== 'text' && !isUnwitnessed && draw(3) > 0;
  let restores = 0;
  const culprit = 1 + draw(3);
  const third = `n${1 + (culprit % 3)}`;
  let accounts = 0;
  let falseAlarm: string | null = null;
  let world!: { now: number; acting: { id: number } | null };
  let wrongSince = Infinity;

  const create = (Class: typeof Bank) => (): GuardedClass => {
    const id = world?.acting?.id;
    const unit = editsHelper ? one(draw, ['EUR', '€']) : 'EUR';
    const spoil = (balances: Map<string, number>, name: string): void => {
      const isOnce = hasCulprit && id === culprit && wrongSince === Infinity;
      if (world.now < 2_000_000 || !(isOnce || divergence === 'all')) return;
      const balance = balances.get(name)!;
      if (isOnce) {
        const other = [...balances].find(([, amount]) => amount !== balance);
        if (other === undefined) return;
        balances.set(name, other[1]).set(other[0], balance);
      } else balances.set(name, balance + 1 + draw(1000));
      wrongSince = Math.min(wrongSince, world.now);
    };
    const helper = (balance: number): string => `${balance} ${unit}`;
    return new GuardedClass(new Class({ layout: LAYOUTS[layoutName], draw, helper, spoil }));
  };
  const workload = () => ({
    next: (from: { integer(lowest: number, highest: number): number }) => ({
      f: 'deposit',
      command: [`account ${hasCulprit ? ++accounts : from.integer(1, 30)}`, from.integer(1, 9)],
      output: () => null,
    }),
  });
  const operations = { deposit: { apply: (state: number) => ({ state, output: null }) } };
  const before = isSound && draw(3) > 0 ? { before: create(Bank) } : {};
  const checked = { ...before, machine: create(NewBank), workload, observed: () => ({}) };
  const model = defineModel({ name: 'any', initial: 0, operations });

  const read = readScenario({
    name: 'classes',
    cluster: {
      voters: isSound ? one(draw, [2, 3, 3, 5]) : 3,
      snapshot: {
        everyEntries: isUnwitnessed ? 1000 : one(draw, [10, 40, 1000]),
        keep: 0,
        storedBytes: 0,
      },
    },
    workload: {
      kind: 'own',
      clients: 3,
      rate: isUnwitnessed ? 20 : one(draw, [2, 20]),
      duplicates: '20%',
      for: `${isSound ? SOUND_SECONDS : DIVERGED_SECONDS}s`,
    },
    faults: isUnwitnessed
      ? [
          { at: '2300ms', snapshot: third },
          { at: '2400ms', crash: third, restart: '100ms' },
        ]
      : [],
    swarm: isSound ? ['process', 'partition', 'clients'] : 'none',
  });
  if (!read.ok) throw new Error(read.problems[0]!.message);
  const result = run(scenarioToPlan(read.scenario, seed, clusterPlanner({})), {
    own: { ...checked, model, forRun: () => checked },
    // The rule would end the run before the culprit has stopped.
    rules: hasCulprit ? [] : ['S23'],
    observers: (view) => {
      world = view as never;
      return [
        {
          // As after a power cut. Otherwise a replay with changed results would stop the member.
          onCrash: (member) => void Object.assign(member, { replayRecords: [] }),
          onStep: ({ id, name, replica }) => {
            if (hasCulprit && id !== culprit && replica?.dispute)
              falseAlarm = `${name} stops serving, although its state is sound`;
          },
          onRestore: () => {
            restores += 1;
          },
        },
      ];
    },
  });

  const sentence = falseAlarm ?? result.sentence;
  const stopped = /\bn(\d) stopped .* differs from that of/.exec(sentence ?? '')?.[1];
  const isAlarm = hasCulprit
    ? stopped === `${culprit}`
    : stopped !== undefined || result.check === 'S23.false-alarm';
  return {
    restores,
    hashedSnapshots: result.notes['digest:snapshot'] ?? 0,
    alarm: isAlarm ? sentence : null,
    failure:
      falseAlarm ?? (isAlarm || result.verdict === 'pass' ? null : (sentence ?? result.reason)),
    secondsToFind: (world.now - wrongSince) / 1_000_000,
    upgrades: result.faults.upgrade ?? 0,
  };
}
