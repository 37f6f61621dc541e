/**
 * Simulated clusters of a class without `digest`, in the wrapper of a real member. The simulator's
 * own comparison of states is off, so only the members can notice a difference.
 */
import { defineModel } from 'seedraft/check';
import { hash64 } from '../../packages/codec/src/index.ts';
import { GuardedClass } from '../../packages/node/src/index.ts';
import { readScenario, run, scenarioToPlan } from '../../sim/src/index.ts';
import { type Draw, drawFrom, one } from './draw.ts';

type Balance = [name: string, amount: number];

/** How a class cuts its balances into chunks, and reads them again. */
const LAYOUTS = {
  lists: { write: (part: Balance[]) => part, read: (chunk: never) => chunk },
  tagged: { write: (part: Balance[]) => ['balances', part], read: ([, part]: never[]) => part! },
  objects: {
    write: (part: Balance[]) => ({ balances: Object.fromEntries(part) }),
    read: ({ balances }: { balances: object }) => Object.entries(balances),
  },
  /** The hashes of such snapshots differ with their order. */
  text: { write: JSON.stringify, read: JSON.parse },
};

interface Behaviour {
  readonly layout: (typeof LAYOUTS)[keyof typeof LAYOUTS];
  /** For the order of the chunks. */
  readonly draw: Draw;
  /** Code outside the class, which formats its results. */
  readonly helper: (balance: number) => unknown;
  /** What this member adds to a deposit. */
  readonly error: () => number;
}

class Bank {
  readonly machineName = 'bank';
  readonly behaviour: Behaviour;
  #balances = new Map<string, number>();

  constructor(behaviour: Behaviour) {
    this.behaviour = behaviour;
  }

  apply([name, amount]: Balance): unknown {
    const balance = (this.#balances.get(name) ?? 0) + amount + this.behaviour.error();
    this.#balances.set(name, balance);
    return this.behaviour.helper(balance);
  }

  query(): null {
    return null;
  }

  snapshot(): Iterator<unknown> {
    const { draw, layout } = this.behaviour;
    const rest = [...this.#balances];
    const shuffled = rest.slice().map(() => rest.splice(draw(rest.length), 1)[0]!);
    const chunks: unknown[] = [];
    while (shuffled.length > 0) chunks.push(layout.write(shuffled.splice(0, 4)));
    return chunks.values();
  }

  restore(chunks: Iterable<unknown>): void {
    const { read } = this.behaviour.layout;
    this.#balances = new Map([...chunks].flatMap((chunk) => read(chunk as never) as Balance[]));
  }
}

/** An upgrade that changes the text of the class, and its results. */
class NewBank extends Bank {
  override apply(command: Balance): unknown {
    return { balance: super.apply(command) };
  }
}

/** `one`: a member miscounts once. `all`: every member draws other amounts. */
export type Divergence = 'none' | 'one' | 'all';

export interface ClassRun {
  /** Null unless a member has stopped, or has stopped serving. */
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
  const layoutName = one(draw, Object.keys(LAYOUTS) as (keyof typeof LAYOUTS)[]);
  // Results and snapshots that both differ cannot be told from a divergence.
  const editsHelper = layoutName !== 'text' && draw(3) > 0;
  let restores = 0;
  const culprit = 1 + draw(3);
  let world!: { now: number; acting: { id: number } | null };
  let wrongSince = Infinity;

  const create = (Class: typeof Bank) => (): GuardedClass => {
    const id = world?.acting?.id;
    const unit = editsHelper ? one(draw, ['EUR', '€']) : 'EUR';
    const error = (): number => {
      const isOnce = divergence === 'one' && id === culprit && wrongSince === Infinity;
      if (world.now < 2_000_000 || !(isOnce || divergence === 'all')) return 0;
      wrongSince = Math.min(wrongSince, world.now);
      return 1 + draw(1000);
    };
    const helper = (balance: number): string => `${balance} ${unit}`;
    return new GuardedClass(new Class({ layout: LAYOUTS[layoutName], draw, helper, error }));
  };
  const workload = () => ({
    next: (from: { integer(lowest: number, highest: number): number }) => ({
      f: 'deposit',
      command: [`account ${from.integer(1, 30)}`, from.integer(1, 9)],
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
      snapshot: { everyEntries: one(draw, [10, 40, 1000]), keep: 0, storedBytes: 0 },
    },
    workload: {
      kind: 'own',
      clients: 3,
      rate: one(draw, [2, 20]),
      duplicates: '20%',
      for: `${isSound ? SOUND_SECONDS : DIVERGED_SECONDS}s`,
    },
    swarm: isSound ? ['process', 'partition', 'clients'] : 'none',
  });
  if (!read.ok) throw new Error(read.problems[0]!.message);
  const result = run(scenarioToPlan(read.scenario, seed, { own: true }), {
    own: { ...checked, model, forRun: () => checked },
    rules: ['S23'],
    observers: (view) => {
      world = view as never;
      return [
        {
          // As after a power cut. Otherwise a replay with changed results would stop the member.
          onCrash: (member) => void Object.assign(member, { replayRecords: [] }),
          onRestore: () => {
            restores += 1;
          },
        },
      ];
    },
  });

  const { sentence } = result;
  const isAlarm = result.check === 'S23.false-alarm' || /differs from that of/.test(sentence ?? '');
  return {
    restores,
    hashedSnapshots: result.notes['digest:snapshot'] ?? 0,
    alarm: isAlarm ? sentence : null,
    failure: isAlarm || result.verdict === 'pass' ? null : (sentence ?? result.reason),
    secondsToFind: (world.now - wrongSince) / 1_000_000,
    upgrades: result.faults.upgrade ?? 0,
  };
}
