/**
 * Checks a history for linearizability by searching for a legal order. Linearizability is local (a
 * history is linearizable exactly when each of its objects is), so each partition is searched
 * separately. Partitions take turns with doubling budgets, so that a hard one cannot hide an easy
 * illegal one.
 */
import { canonical } from './canonical.ts';
import type { HistoryEvent, Linearized, Model, Operation, Verdict } from './history.ts';
import { pairHistory } from './pairing.ts';
import { Automaton, OutOfRoom } from './search/automaton.ts';
import { layOut, type Problem } from './search/problem.ts';
import { type Progress, Search, type StrategyName } from './search/search.ts';
import { explainSearch } from './search/window.ts';

export interface CheckOptions {
  /**
   * Gives up as `unknown` after about this many steps. The limit is not a time, so that verdicts do
   * not depend on the machine. Default 100 million: some ten seconds, and well under 1 GB. It
   * also limits the total size of the states that the search keeps.
   */
  readonly maxSteps?: number;
  /** Steps spent on minimizing the window of an illegal history. Default 2 million. */
  readonly windowSteps?: number;
  /** Includes a legal order in an `ok` verdict. */
  readonly linearization?: boolean;
  /** The search strategy. Default `both`, which alternates between them. */
  readonly strategy?: StrategyName;
}

const MAX_STEPS = 100_000_000;
const WINDOW_STEPS = 2_000_000;
const FIRST_SLICE = 1024;
/** Characters that all states may have together: a minimum, and a share for each step. */
const MIN_ROOM = 64_000_000;
const ROOM_PER_STEP = 16;

interface Partition {
  readonly name: string | null;
  readonly operations: readonly Operation[];
  readonly automaton: Automaton;
  readonly problem: Problem;
  readonly search: Search;
  /** A legal order that a shortcut has found. */
  order?: readonly Operation[];
}

/**
 * Pairs and checks events. A history that cannot be paired is `unknown`, with the first error as
 * the reason.
 */
export function checkHistory<S>(
  events: readonly HistoryEvent[],
  model: Model<S>,
  options: CheckOptions = {},
): Verdict {
  const paired = pairHistory(events);
  if (paired.ok) return checkLinearizability(paired.operations, model, options);
  const [first] = paired.errors;
  const reason = `the history is not well formed: event ${first!.position}: ${first!.sentence}`;
  return { verdict: 'unknown', steps: 0, reason };
}

/**
 * Checks whether the operations have an order that respects real time and that the model allows.
 */
export function checkLinearizability<S>(
  operations: readonly Operation[],
  model: Model<S>,
  options: CheckOptions = {},
): Verdict {
  const reason = validateOperations(operations, model as Model);
  if (reason !== null) return { verdict: 'unknown', steps: 0, reason };

  const all = split(operations, model as Model, options.strategy);
  const maxSteps = options.maxSteps ?? MAX_STEPS;
  const room = { left: Math.max(MIN_ROOM, ROOM_PER_STEP * maxSteps) };
  for (const { automaton } of all) automaton.room = room;

  let open = all;
  let steps = 0;
  for (let slice = FIRST_SLICE; open.length > 0; slice *= 2) {
    const undecided: Partition[] = [];
    for (const partition of open) {
      if (steps >= maxSteps) return exhausted('steps', partition, steps);
      const { search } = partition;
      const spent = search.steps;
      const progress = runWithinRoom(search, Math.min(slice, maxSteps - steps));
      steps += search.steps - spent;
      if (progress === null) return exhausted('memory', partition, steps);
      if (progress === 'illegal') return illegal(partition, steps, options);
      if (progress === 'legal') continue;

      const shortcut = slice === FIRST_SLICE ? model.shortcut?.(partition.operations) : null;
      if (shortcut && 'suspects' in shortcut) {
        const verdict = checkSuspects(shortcut.suspects, model, options, maxSteps - steps);
        steps += verdict.steps;
        if (verdict.verdict === 'illegal') return { ...verdict, steps };
      } else if (shortcut && isLegalOrder(partition, shortcut.order)) {
        partition.order = shortcut.order;
        continue;
      }
      undecided.push(partition);
    }
    open = undecided;
  }

  const verdict: Verdict = { verdict: 'ok', operations: operations.length, steps };
  return options.linearization ? { ...verdict, linearization: linearize(all) } : verdict;
}

/** Checks a part of a history, with at most half of the remaining steps. */
function checkSuspects<S>(
  suspects: readonly Operation[],
  model: Model<S>,
  options: CheckOptions,
  stepsLeft: number,
): Verdict {
  const ofPart: Model<S> = {
    ...model,
    shortcut: () => null,
    show: (state) => `${model.show?.(state) ?? model.key(state)} (unrelated items left out)`,
  };
  return checkLinearizability(suspects, ofPart, { ...options, maxSteps: stepsLeft / 2 });
}

/** Whether an order has every completed operation, respects real time, and fits the model. */
function isLegalOrder(
  { name, operations, automaton: { model } }: Partition,
  order: readonly Operation[],
): boolean {
  const placed = new Set(order);
  if (operations.some((one) => one.returned !== Infinity && !placed.has(one))) return false;
  let state = model.initial(name);
  let point = -Infinity;
  for (const operation of order) {
    point = Math.max(point, operation.invoked);
    state = model.step(state, operation);
    if (state === null || operation.returned < point) return false;
  }
  return placed.size === order.length;
}

/** Returns null if the states have used up their room. */
function runWithinRoom(search: Search, budget: number): Progress | null {
  try {
    return search.run(budget);
  } catch (thrown) {
    if (thrown instanceof OutOfRoom) return null;
    throw thrown;
  }
}

/** The independent object that an operation is about, by its key and by the model. */
export function partitionOf<S>(operation: Operation, model: Model<S>): string | null {
  const part = model.partition?.(operation) ?? null;
  if (operation.key === undefined) return part;
  const key = canonical(operation.key);
  return part === null ? key : `${key}/${part}`;
}

/**
 * Returns why the model cannot check these operations, or null. An unsupported operation must not
 * look like a violation.
 */
export function validateOperations(operations: readonly Operation[], model: Model): string | null {
  const keyed = operations.find(({ key }) => key !== undefined);
  const keyless = keyed && operations.find(({ key }) => key === undefined);
  if (keyless !== undefined) return `${where(keyless)} has no key, but other operations have one`;
  for (const operation of operations) {
    if (!(operation.invoked < operation.returned)) {
      return `${where(operation)} has an end that is not later than its beginning`;
    }
    const refused = model.refuses?.(operation) ?? null;
    if (refused !== null) return `${where(operation)}: ${refused}`;
  }
  return null;
}

function where({ f, process, client, invoked, lines }: Operation): string {
  const place = lines === undefined ? `event ${invoked}` : `line ${lines[0]}`;
  return `${f} of process ${client ?? process} (${place})`;
}

function split(
  operations: readonly Operation[],
  model: Model,
  strategy: StrategyName = 'both',
): Partition[] {
  const byName = new Map<string | null, Operation[]>();
  for (const operation of operations) {
    const name = partitionOf(operation, model);
    const members = byName.get(name);
    if (members) members.push(operation);
    else byName.set(name, [operation]);
  }
  return Array.from(byName, ([name, members]) => {
    const automaton = new Automaton(model, name);
    const problem = layOut(automaton, members);
    const search = new Search(automaton, problem, [automaton.initial], strategy);
    return { name, operations: members, automaton, problem, search };
  });
}

function illegal(partition: Partition, steps: number, options: CheckOptions): Verdict {
  const { name, automaton, problem, search } = partition;
  const budget = options.windowSteps ?? WINDOW_STEPS;
  const found = explainSearch(automaton, problem, search, budget);
  return { verdict: 'illegal', partition: name, ...found, steps };
}

function exhausted(what: 'steps' | 'memory', partition: Partition, steps: number): Verdict {
  const { name, search, problem } = partition;
  const where = name === null ? '' : ` of partition ${name}`;
  const reason = `the search ran out of ${what} after it had ordered ${search.deepest} of ${problem.completed.length} operations${where}`;
  return { verdict: 'unknown', steps, reason };
}

/**
 * Merges the partitions' orders. An operation's point is the latest invocation up to it in its own
 * partition.
 */
function linearize(partitions: readonly Partition[]): Linearized[] {
  const all = partitions.flatMap(({ search, order = search.order() }) => {
    let point = -Infinity;
    return order.map((operation): Linearized => {
      point = Math.max(point, operation.invoked);
      return { operation, point };
    });
  });
  return all.sort((a, b) => a.point - b.point);
}
