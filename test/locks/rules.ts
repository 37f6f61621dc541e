/** The guarantees of docs/key-value/locks.md, for the operations that locker.ts records. */
import type { Seen, SeenOperation, ServiceRules } from 'seedraft/programs';

/** In ms. */
export const TTL = 1000;
/** In ms: more than the round trips of a handover take, and more than a locker stays down. */
const HANDOVER = 250;
const MAX_DRIFT = 0.02;
/** In ms. Until then, crashes of lockers are the only faults. */
export const CALM_UNTIL = 7000;

export interface Request {
  readonly timeout: number;
}

export interface Wait {
  readonly token?: number;
  readonly isHeld?: boolean;
  /** The error's code, if no lock was returned. */
  readonly code?: string;
}

type Recorded = SeenOperation & {
  readonly input: Request & { readonly token: number };
  readonly output: Wait & number;
  readonly ended: number;
};

const completed = ({ operations }: Seen, name: string): Recorded[] =>
  operations.filter((one) => one.name === name && one.outcome === 'ok') as Recorded[];

const granted = (seen: Seen): Recorded[] =>
  completed(seen, 'lock').filter(({ output }) => output.token !== undefined);

const isCalm = ({ ended }: Recorded): boolean => ended < CALM_UNTIL;

/** Returns a message if a token is lower than the one before it, or equal at another process. */
function checkTokens(inOrder: readonly Recorded[]): true | string {
  for (const [at, { client, input }] of inOrder.entries()) {
    const before = inOrder[at - 1];
    if (before === undefined || input.token > before.input.token) continue;
    if (input.token === before.input.token && client === before.client) continue;
    return `${client} used token ${input.token} after ${before.client} had used ${before.input.token}`;
  }
  return true;
}

export const always: ServiceRules = {
  'a lock has one holder at a time': (seen) =>
    seen.clockDrift > MAX_DRIFT || checkTokens(completed(seen, 'held')),

  'no write of a holder follows one of its successor': (seen) =>
    checkTokens(completed(seen, 'write').sort((one, other) => one.output - other.output)),

  'a lock that is returned is held': (seen) => {
    const lost = granted(seen).find(({ output }) => !output.isHeld);
    return lost === undefined || `${lost.client} got a lock that it had lost already`;
  },

  'a wait lasts until its timeout': (seen) => {
    for (const { client, input, output, began, ended } of completed(seen, 'lock')) {
      if (output.code === undefined) continue;
      const isDue = (ended - began) * (1 + seen.clockDrift) + 1 >= input.timeout;
      if (['LOCK_HELD', 'TIMEOUT'].includes(output.code) && (isDue || seen.clockDrift === Infinity))
        continue;
      return `${client} got ${output.code} after ${ended - began} of ${input.timeout} ms`;
    }
    return true;
  },

  'a holder that reaches the cluster keeps its lock': (seen) => {
    const lost = completed(seen, 'lost').find(isCalm);
    return lost === undefined || `${lost.client} lost the lock with token ${lost.input.token}`;
  },

  'waiters are served in the order of their arrival': (seen) => {
    const waits = granted(seen).filter(isCalm);
    for (const first of waits) {
      const overtaking = waits.find(
        ({ began, ended }) => began > first.began + HANDOVER && ended < first.ended,
      );
      if (overtaking !== undefined) return `${overtaking.client} overtook ${first.client}`;
    }
    return true;
  },

  'a free lock is handed over at once, or a ttl after a crash': (seen) => {
    const [starts, samples] = [completed(seen, 'start'), completed(seen, 'held')];
    for (const { client, began, ended } of granted(seen).filter(isCalm)) {
      const latest = (all: Recorded[]): number =>
        all.findLast((one) => one.began < ended)?.began ?? 0;
      const idle = ended - Math.max(began, latest(samples), latest(starts) + TTL);
      if (idle > HANDOVER) return `${client} waited ${idle} ms for a free lock`;
    }
    return true;
  },
};

export const eventually: ServiceRules = {
  'the lock is taken again, whoever has crashed': (seen) =>
    granted(seen).some(({ ended }) => ended > seen.healed!),
};

const isAbandoned = (seen: Seen, { client, began }: SeenOperation): boolean =>
  seen.operations.find((one) => one.client === client && one.began > began)?.name === 'start';

export const sometimes: ServiceRules = {
  'a holder crashes': (seen) => completed(seen, 'held').some((one) => isAbandoned(seen, one)),
  'a waiter crashes': (seen) =>
    seen.operations.some((one) => one.name === 'lock' && isAbandoned(seen, one)),
  'a waiter gets the lock before the outages': (seen) =>
    granted(seen).some((one) => isCalm(one) && one.ended - one.began > HANDOVER),
  'a lock is lost': (seen) => completed(seen, 'lost').length > 0,
};
