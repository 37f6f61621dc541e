/**
 * Proves that a state machine which diverges between members is explained to its author: what each
 * member answered or holds, and the likely cause. Each test plants one bug.
 */
import { defineModel } from 'seedraft/check';
import { describe, expect, test } from 'vitest';
import type { StateMachine } from '../../../packages/replica/src/index.ts';
import {
  readScenario,
  record,
  scenarioToPlan,
  subjectOf,
  type UserSystem,
} from '../../../sim/src/index.ts';

class Counters implements StateMachine {
  protected counts = new Map<string, number>();
  apply(command: unknown): unknown {
    const [name, by] = command as [string, number];
    const count = (this.counts.get(name) ?? 0) + by;
    this.counts.set(name, count);
    return count;
  }
  query(): number {
    return this.counts.size;
  }
  snapshot(): Iterator<unknown> {
    return [...this.counts].values();
  }
  restore(chunks: Iterable<unknown>): void {
    this.counts = new Map(chunks as Iterable<[string, number]>);
  }
}

const model = defineModel({
  name: 'counters',
  initial: 0,
  partition: ([name]: [string, number]) => name,
  operations: {
    add: {
      apply: (count: number, [, by]: [string, number]) => ({
        state: count + by,
        output: count + by,
      }),
    },
    sum: { readOnly: true, apply: (count: number) => ({ state: count, output: count }) },
  },
});

interface Setting {
  readonly snapshot: boolean;
  /** Some: the last member keeps its memory until it leaves the others alone. */
  readonly crash?: 'all' | 'some';
  /** Half of the operations are queries. */
  readonly queries?: boolean;
  readonly seed?: string;
  readonly voters?: number;
  readonly length?: string;
}

function headerOf(
  machine: () => StateMachine,
  { snapshot, crash = 'all', queries = false, seed = '1', voters = 3, length = '2s' }: Setting,
) {
  const read = readScenario({
    name: 'restarts',
    cluster: { voters, snapshot: { everyEntries: snapshot ? 20 : 100_000 } },
    workload: { for: length, clients: 2, rate: 60, keys: 2 },
    faults: [
      crash === 'all'
        ? { at: '1s', 'crash-all': { restart: '100ms' } }
        : { at: '1s', crash: 'n1', restart: '100ms' },
      ...(crash === 'all'
        ? []
        : [
            { at: '1500ms', crash: 'n2', restart: '100ms' },
            { at: '2s', crash: 'n3', restart: '1s' },
          ]),
    ],
    liveness: false,
  });
  if (!read.ok) throw new Error(read.problems[0]?.message);
  const own: UserSystem = {
    machine,
    workload: () => ({
      next: (draw) =>
        queries && draw.chance(0.5)
          ? { f: 'sum', query: [draw.key()] }
          : { f: 'add', command: [draw.key(), draw.integer(1, 9)] },
    }),
    model,
  };
  const plan = scenarioToPlan(read.scenario, seed, subjectOf(own));
  return record(plan, { own }).recording.header;
}

const LOSSY =
  'Likely cause: `snapshot()` and `restore()` do not keep the whole state, or a chunk shares an object with the live state.';

test('a snapshot that loses state is explained by both answers and the snapshot between them', () => {
  class Forgetful extends Counters {
    override snapshot(): Iterator<unknown> {
      return [].values();
    }
  }
  const { rule, cause } = headerOf(() => new Forgetful(), { snapshot: true });
  expect(rule).toBe('S18');
  expect(cause).toMatch(
    /^`apply\(\["k\d",\d\]\)` returned \d+ on n\d( before it went down)?, but \d+ on n\d after it restored a snapshot\. /,
  );
  expect(cause).toContain(LOSSY);
});

describe('a snapshot that loses what it does not compare, as a replay shows', () => {
  class Silent extends Counters {
    readonly sums = new Map<string, number>();
    override apply(command: unknown): unknown {
      const [name, by] = command as [string, number];
      this.sums.set(name, (this.sums.get(name) ?? 0) + by);
      return super.apply(command);
    }
    override query(query?: unknown): number {
      return this.sums.get((query as [string])[0]) ?? 0;
    }
  }
  /** Answers from what is lost only long after the crash, so that no entry gets two answers. */
  class Rare extends Silent {
    override apply(command: unknown): unknown {
      const answer = super.apply(command) as number;
      const [name] = command as [string, number];
      return answer > 230 ? this.sums.get(name) : answer;
    }
  }
  const apart =
    /^`\w+\(\["k\d".*\]\)` returned (\d+); the model expects (\d+)\. .* returned \2 on a machine that applied every entry, but \1 on n\d after it restored a snapshot\. After it, `this\.sums\.get\("k\d"\)` is /;
  test.each([
    ['a query, lost by some', Silent, { crash: 'some', queries: true, length: '4s' }],
    ['a query, lost by all', Silent, { queries: true, length: '4s' }],
    ['a command, lost by the only member', Rare, { voters: 1, seed: '2', length: '4s' }],
  ] as const)('%s', (_, Machine, setting) => {
    const { rule, cause } = headerOf(() => new Machine(), { snapshot: true, ...setting });
    expect(rule).toBe('LIN');
    expect(cause).toMatch(apart);
    expect(cause).toContain(LOSSY);
  });
});

test('a snapshot that restores a different state is explained by the difference', () => {
  class Skewed extends Counters {
    override restore(chunks: Iterable<unknown>): void {
      super.restore(chunks);
      this.counts.set('k0', -1);
    }
  }
  const { rule, cause } = headerOf(() => new Skewed(), { snapshot: true });
  expect(rule).toBe('S19');
  expect(cause).toMatch(
    /, `k0` is \d+ (on n\d|before the restart) and -1 (on n\d|after the restart)\. /,
  );
  expect(cause).toContain(LOSSY);
});

test('a member that answers differently after replaying its log is explained', () => {
  let started = 0;
  class Dated extends Counters {
    readonly #start = Math.floor((started - 1) / 3);
    override apply(command: unknown): unknown {
      return (super.apply(command) as number) + this.#start;
    }
  }
  const machine = () => {
    started += 1;
    return new Dated();
  };
  const { rule, cause } = headerOf(machine, { snapshot: false });
  expect(rule).toBe('S18');
  expect(cause).toMatch(
    / on n\d( before it went down)?, but \d+ on n\d( after it started again)?\. /,
  );
  expect(cause).toMatch(/Likely cause: `apply\(\)` depends on more than the command and the state/);
});

test('members that differ from the start violate S20, and the difference is shown', () => {
  let last = 0;
  class Shared extends Counters {
    override apply(command: unknown): unknown {
      last += 1;
      this.counts.set('last', last);
      return super.apply(command);
    }
  }
  const { rule, cause } = headerOf(() => new Shared(), { snapshot: false });
  expect(rule).toBe('S20');
  expect(cause).toMatch(/, `last` is \d+ on n\d and \d+ on n\d\. /);
});

test('mutating a command during apply affects no other member, since each decodes its own copy', () => {
  class Rude extends Counters {
    override apply(command: unknown): unknown {
      const answer = super.apply(command);
      (command as unknown[]).fill(0);
      return answer;
    }
  }
  const header = headerOf(() => new Rude(), { snapshot: true });
  expect(header).toMatchObject({ verdict: 'pass', rule: null });
  expect(header.cause).toBeUndefined();
});
