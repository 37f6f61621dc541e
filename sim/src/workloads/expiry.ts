/**
 * The workload `expiry`: keys that expire, are renewed or made permanent, and are read around their
 * expiry. The checker computes the cluster time at every log index from the timestamps of the
 * entries, and does not ask members for the time.
 */
import { expiringKv } from '../../../packages/check/src/index.ts';
import {
  describe,
  expire,
  get,
  KvMachine,
  type KvResult,
  persist,
  put,
  remove,
} from '../../../packages/kv/src/index.ts';
import type { UserDraw, UserOperation, UserSystem } from '../machine/system.ts';
import type { WorkloadPlan } from '../plan/plan.ts';

const NAMESPACE = 'expiring';
/**
 * In ms. The cluster gets about forty requests per second, so these range from the duration of a
 * few operations to that of an election.
 */
const LIFETIMES = [20, 100, 300, 1_000, 3_000];

type OperationName = 'get' | 'left' | 'put' | 'create' | 'delete' | 'expire' | 'persist';

export function expirySystem({ mix }: WorkloadPlan): UserSystem {
  const touch = mix.touch ?? 3;
  const weights: Readonly<Record<OperationName, number>> = {
    get: mix.get,
    left: mix.get > 0 ? 1 : 0,
    put: Math.max(1, mix.put),
    create: mix.cas,
    delete: mix.delete,
    expire: touch,
    persist: touch > 0 ? 1 : 0,
  };
  return {
    machine: () => new KvMachine(),
    model: expiringKv(),
    timed: true,
    workload: () => ({ next: (draw) => operation(draw.weighted(weights), draw) }),
  };
}

function operation(f: OperationName, draw: UserDraw): UserOperation {
  const key = draw.key();
  switch (f) {
    case 'get':
      return { f, input: { key }, query: get(NAMESPACE, key), output: valueFound };
    case 'left':
      return { f, input: { key }, query: describe(NAMESPACE, key), output: timeLeft };
    case 'put':
    case 'create': {
      const ttl = draw.chance(0.8) ? draw.pick(LIFETIMES) : null;
      const value = `<${draw.id}>`;
      const options = { ...(ttl !== null && { ttl }), ...(f === 'create' && { ifAbsent: true }) };
      const command = put(NAMESPACE, key, value, options);
      return { f, input: { key, value, ttl }, command, output: (answer) => is('stored', answer) };
    }
    case 'delete':
      return {
        f,
        input: { key },
        command: remove(NAMESPACE, key),
        output: (answer) => is('deleted', answer),
      };
    case 'expire': {
      const ttl = draw.pick(LIFETIMES);
      const command = expire(NAMESPACE, key, ttl);
      return { f, input: { key, ttl }, command, output: (answer) => is('lives', answer) };
    }
    case 'persist':
      return {
        f,
        input: { key },
        command: persist(NAMESPACE, key),
        output: (answer) => is('lives', answer),
      };
  }
}

function is(status: KvResult['status'], answer: unknown): boolean {
  return (answer as KvResult).status === status;
}

function valueFound(answer: unknown): unknown {
  const result = answer as KvResult;
  return result.status === 'found' ? result.item.value : null;
}

function timeLeft(answer: unknown): number | null {
  const result = answer as KvResult;
  return result.status === 'described' ? (result.remaining ?? -1) : null;
}
