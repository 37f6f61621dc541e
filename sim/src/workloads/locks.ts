/**
 * The workload `locks`: clients take locks, renew them, write under their protection and release
 * them. A client that loses a lock without noticing continues to write, like a process that was
 * paused; the model checks that none of these writes takes effect.
 */
import { locks } from '../../../packages/check/src/index.ts';
import {
  KvMachine,
  type KvResult,
  keepLock,
  type LockClaim,
  put,
  releaseLock,
  takeLock,
  tokenOf,
  whileHeld,
} from '../../../packages/kv/src/index.ts';
import type { UserClient, UserDraw, UserOperation, UserSystem } from '../machine/system.ts';
import type { WorkloadPlan } from '../plan/plan.ts';

const NAMESPACE = 'locks';
const PROTECTED = 'protected';
/**
 * In ms. The cluster gets about forty requests per second, so these range from the duration of a
 * few operations to that of an election.
 */
const LIFETIMES = [100, 300, 1_000, 3_000];

export function locksSystem({ mix }: WorkloadPlan): UserSystem {
  const weights = { write: Math.max(1, mix.put), keep: mix.touch ?? 3, release: mix.delete };
  return {
    machine: () => new KvMachine(),
    model: locks(),
    timed: true,
    workload: () => new Contender(weights),
  };
}

type OperationName = 'write' | 'keep' | 'release';
interface Held {
  readonly claim: LockClaim;
  readonly token: number;
}

/** One client, with any number of locks that it believes it holds. */
class Contender implements UserClient {
  readonly #weights: Readonly<Record<OperationName, number>>;
  readonly #held = new Map<string, Held>();

  constructor(weights: Readonly<Record<OperationName, number>>) {
    this.#weights = weights;
  }

  next(draw: UserDraw): UserOperation {
    const lock = draw.key();
    const held = this.#held.get(lock);
    return held === undefined ? take(lock, draw) : use(held, draw.weighted(this.#weights), draw);
  }

  learn({ f, input }: { readonly f: string; readonly input: unknown }, output: unknown): void {
    const { lock, holder } = input as { readonly lock: string; readonly holder: string };
    if (f === 'release' || output === false) this.#held.delete(lock);
    if (f !== 'take' || output === null) return;
    this.#held.set(lock, { claim: claimOf(lock, holder), token: output as number });
  }
}

function claimOf(name: string, holder: string): LockClaim {
  return { namespace: NAMESPACE, name, holder, value: null };
}

function take(lock: string, draw: UserDraw): UserOperation {
  const holder = `${draw.client}-${draw.id}`;
  const claim = claimOf(lock, holder);
  const ttl = draw.pick(LIFETIMES);
  return {
    f: 'take',
    input: { lock, holder, ttl },
    command: takeLock(claim, ttl),
    output: (answer) => tokenOf(claim, answer as KvResult),
  };
}

function use({ claim, token }: Held, f: OperationName, draw: UserDraw): UserOperation {
  const { name: lock, holder } = claim;
  switch (f) {
    case 'write': {
      const command = whileHeld(claim, [put(PROTECTED, lock, token)]);
      return { f, input: { lock, holder, token }, command, output: isDone };
    }
    case 'keep': {
      const ttl = draw.pick(LIFETIMES);
      return { f, input: { lock, holder, ttl }, command: keepLock(claim, ttl), output: isDone };
    }
    case 'release':
      return { f, input: { lock, holder }, command: releaseLock(claim), output: isDone };
  }
}

function isDone(answer: unknown): boolean {
  return (answer as KvResult).status === 'done';
}
