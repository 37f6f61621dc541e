/**
 * The workload `sketches`: HyperLogLogs and Bloom filters on the built-in state machine. Clients
 * add elements, query, merge and delete them. The model knows the exact sets, and the permitted
 * error of a sketch.
 */
import { sketches } from '../../../packages/check/src/index.ts';
import {
  bloomAdd,
  bloomHas,
  bloomMerge,
  bloomReserve,
  hllAdd,
  hllCount,
  hllMerge,
  KvMachine,
  type KvResult,
  remove,
} from '../../../packages/kv/src/index.ts';
import type { UserDraw, UserOperation, UserSystem } from '../machine/system.ts';
import type { WorkloadPlan } from '../plan/plan.ts';

const COUNTERS = 'counters';
const FILTERS = 'filters';
/** The number of distinct elements. It is small, so that many are added more than once. */
const ELEMENTS = 40;
/**
 * Maximum number of elements in one operation. With so few elements that were not added, a correct
 * filter hardly ever reports a false positive.
 */
const MAX_ELEMENTS_PER_OPERATION = 8;
const RESERVED = { capacity: 1_000, error: 0.001, fixed: true };

const weightsOf = ({ get, add = 3, merge = 2, remove: removals = 1 }: WorkloadPlan['mix']) => ({
  pfadd: Math.max(1, add),
  pfcount: get,
  pfmerge: merge,
  pfdel: removals,
  bfreserve: removals + 1,
  bfadd: Math.max(1, add),
  bfexists: get,
  bfmerge: merge,
  bfdel: removals,
});
type OperationName = keyof ReturnType<typeof weightsOf>;

export function sketchesSystem({ mix }: WorkloadPlan): UserSystem {
  const weights = weightsOf(mix);
  return {
    machine: () => new KvMachine(),
    model: sketches(),
    workload: () => ({ next: (draw) => operation(draw.weighted(weights), draw) }),
  };
}

function operation(f: OperationName, draw: UserDraw): UserOperation {
  return f.startsWith('pf') ? onCounter(f, draw) : onFilter(f, draw);
}

function onCounter(f: OperationName, draw: UserDraw): UserOperation {
  const key = draw.key();
  const others = [draw.key(), draw.key()];
  switch (f) {
    case 'pfcount': {
      const keys = [key, ...others];
      return { f, input: { keys }, query: hllCount(COUNTERS, keys), output: count };
    }
    case 'pfmerge': {
      const command = hllMerge(COUNTERS, key, others);
      return { f, input: { key, from: others }, command, output: isChanged };
    }
    case 'pfdel':
      return deleted(f, COUNTERS, key);
    default: {
      const elements = elementsOf(draw);
      const command = hllAdd(COUNTERS, key, elements);
      return { f, input: { key, elements }, command, output: isChanged };
    }
  }
}

function onFilter(f: OperationName, draw: UserDraw): UserOperation {
  const key = draw.key();
  switch (f) {
    case 'bfreserve': {
      const command = bloomReserve(FILTERS, key, RESERVED);
      return { f, input: { key }, command, output: (answer) => is('stored', answer) };
    }
    case 'bfmerge': {
      const from = [draw.key()];
      const command = bloomMerge(FILTERS, key, from);
      return { f, input: { key, from }, command, output: merged };
    }
    case 'bfdel':
      return deleted(f, FILTERS, key);
    default: {
      const elements = elementsOf(draw);
      const input = { key, elements };
      return f === 'bfadd'
        ? { f, input, command: bloomAdd(FILTERS, key, elements), output: added }
        : { f, input, query: bloomHas(FILTERS, key, elements), output: contained };
    }
  }
}

function elementsOf(draw: UserDraw): string[] {
  const many = draw.integer(1, MAX_ELEMENTS_PER_OPERATION);
  return Array.from({ length: many }, () => `e${draw.integer(1, ELEMENTS)}`);
}

function deleted(f: OperationName, namespace: string, key: string): UserOperation {
  const command = remove(namespace, key);
  return { f, input: { key }, command, output: (answer) => is('deleted', answer) };
}

function is(status: KvResult['status'], answer: unknown): boolean {
  return (answer as KvResult).status === status;
}

/**
 * The field of an answer with this status. Any other answer is returned as it is, so that no order
 * of operations can explain it.
 */
function fieldOf<S extends KvResult['status']>(
  status: S,
  what: keyof Extract<KvResult, { readonly status: S }>,
): (answer: unknown) => unknown {
  return (answer) => {
    const result = answer as KvResult;
    return result.status === status
      ? (result as Extract<KvResult, { readonly status: S }>)[what]
      : result;
  };
}

const count = fieldOf('counted', 'count');
const isChanged = fieldOf('sketched', 'changed');
const added = fieldOf('added', 'added');
const contained = fieldOf('contained', 'contained');

function merged(answer: unknown): unknown {
  const result = answer as KvResult;
  if (result.status === 'stored') return 'merged';
  return result.status === 'refused' && result.code === 'MISMATCH' ? 'mismatch' : result.status;
}
