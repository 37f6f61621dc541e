/**
 * Checks the documented guarantees of locks, ttls and watches. Times are taken from the simulator's
 * global clock, which does not drift.
 */

import type { Seen, SeenOperation, ServiceRules } from 'seedraft/programs';
import type { Model, Operation } from '../../../check/src/index.ts';

export interface LockRequest {
  readonly name: string;
  readonly ttl: number;
  readonly timeout: number;
}
export interface Attempt {
  readonly isHeld: boolean;
  /** The error code, or null if a lock was returned. */
  readonly code: string | null;
}
export interface Hold {
  readonly name: string;
  readonly ttl: number;
  readonly token: number;
}
export interface FencedWrite {
  readonly token: number;
}
export interface TtlRequest {
  readonly ttl: number;
  readonly api: string;
}

interface Inputs {
  lock: LockRequest;
  hold: Hold;
  'fenced write': FencedWrite;
  ttl: TtlRequest;
  round: { readonly title: string };
}
type Typed<Name extends keyof Inputs> = SeenOperation & { readonly input: Inputs[Name] };

const NAMES: readonly (keyof Inputs)[] = ['hold', 'lock', 'ttl', 'fenced write', 'round'];
export const isCoordination = ({ name }: Pick<SeenOperation, 'name'>): boolean =>
  NAMES.includes(name as keyof Inputs);

/** Up to this drift of clocks, a holder stops before its lock expires (docs/key-value/locks.md). */
const MAX_LOCK_DRIFT = 0.02;
/** A millisecond for each election is allowed, and no ttl here lasts through more of them. */
const ELECTIONS_MS = 20;

export const always: ServiceRules = {
  'a lock that is returned is held': (seen) => {
    const lost = named(seen, 'lock').find(({ output }) => {
      const attempt = output as Attempt | null;
      return attempt?.code === null && !attempt.isHeld;
    });
    return (
      lost === undefined ||
      `${lost.client} was given the lock ${lost.input.name}, but had already lost that lock when the call returned`
    );
  },

  'a lock has one holder at a time': (seen) => {
    if (seen.clockDrift > MAX_LOCK_DRIFT) return true;
    const latest = new Map<string, Typed<'hold'>>();
    for (const hold of named(seen, 'hold')) {
      const { name, token } = hold.input;
      const before = latest.get(name);
      latest.set(name, hold);
      if (before === undefined) continue;
      if ((before.ended ?? Infinity) > hold.began) {
        return `${hold.client} got the lock ${name} at ${ms(hold.began)}, while ${before.client} held it`;
      }
      if (token <= before.input.token) {
        return `${hold.client} got the lock ${name} with token ${token}, which is not above the previous token ${before.input.token}`;
      }
    }
    return true;
  },

  'a holder that reaches the cluster keeps its lock': (seen) => {
    if (seen.clockDrift > MAX_LOCK_DRIFT) return true;
    const lost = named(seen, 'hold').find(
      (hold) => hold.output === 'lost' && couldRenew(seen, hold),
    );
    return (
      lost === undefined ||
      `${lost.client} lost the lock ${lost.input.name} at ${ms(lost.ended!)}, although its writes were answered`
    );
  },

  'a wait for a lock lasts until its timeout': (seen) => {
    for (const { client, input, output, error, began, ended } of named(seen, 'lock')) {
      if (error !== null) return `${client} asked for ${input.name}: ${error}`;
      const code = (output as Attempt | null)?.code ?? null;
      // One of the guarantees fills the state.
      if (code === null || code === 'STATE_LIMIT') continue;
      const isLate = code === 'LOCK_HELD' || code === 'TIMEOUT';
      if (isLate && ended! - began >= input.timeout - 1) continue;
      return `${client} got ${code} after waiting ${ms(ended! - began)} for a lock, although its timeout was ${ms(input.timeout)}`;
    }
    return true;
  },

  'a key stays for its ttl': (seen) => {
    const early = named(seen, 'ttl').find(({ outcome, input, began, ended }) => {
      const promised = input.ttl / (1 + seen.clockDrift) - ELECTIONS_MS;
      return outcome === 'ok' && ended! - began < promised;
    });
    if (early === undefined) return true;
    const { input, began, ended } = early;
    return `a key with a ttl of ${ms(input.ttl)} (${input.api}) was gone after ${ms(ended! - began)}`;
  },

  'a watch goes on and misses nothing': ({ exposed }) => {
    const failed = Object.entries(exposed).find(([, { error }]) => error !== undefined);
    return failed === undefined || `${failed[0]}: ${failed[1].error}`;
  },
};

/** `soon` is the time in ms within which a healed cluster serves again. */
export const eventually = (soon: number): ServiceRules => ({
  'keys expire soon after their ttl, and waits end': (seen) => {
    for (const name of NAMES) {
      const open = named(seen, name).findLast(({ outcome }) => outcome === 'open');
      if (open !== undefined)
        return `operation ${open.id} (${name}) of ${open.client} has not ended`;
    }
    // The client reads at intervals of a fifth of the ttl.
    const late = named(seen, 'ttl').find(
      ({ input, ended }) => ended! > seen.healed! + soon + 1.2 * input.ttl,
    );
    return (
      late === undefined ||
      `a key of ${late.client} still existed at ${ms(late.ended!)}, long after its ttl`
    );
  },

  "a watcher's mirror equals the store": ({ exposed }) => {
    const stored = exposed['client-1']?.watched;
    for (const [client, { mirror, 'is elected': isElected }] of Object.entries(exposed)) {
      if (isElected === true)
        return `${client} still sees a winner of the election, although no client holds it any more`;
      if (mirror === undefined || mirror === stored) continue;
      return `the watch of ${client} shows "${mirror}", but the store has "${stored}"`;
    }
    return true;
  },
});

export const sometimes: ServiceRules = {
  'a lock is lost': (seen) => named(seen, 'hold').some(({ output }) => output === 'lost'),
};

/**
 * Whether the holder could have renewed its lock. Renewals begin after a third of the ttl and are
 * retried every tenth of it. So one was sent and answered if, in the last half of the ttl, all
 * writes of the holder succeeded for longer than a tenth.
 */
function couldRenew(seen: Seen, { input: { token, ttl }, ended }: Typed<'hold'>): boolean {
  let since: number | null = null;
  for (const write of named(seen, 'fenced write')) {
    if (write.input.token !== token || write.began < ended! - ttl / 2) continue;
    const isAnswered = write.outcome === 'ok' && write.ended! <= ended! - ttl / 20;
    since = isAnswered ? (since ?? write.began) : null;
    if (since !== null && write.began - since > ttl / 10) return true;
  }
  return false;
}

/** Operations by name. Rules run after every operation, so the index is built incrementally. */
const indexes = new WeakMap<Seen, { count: number; byName: Map<string, SeenOperation[]> }>();

function named<Name extends keyof Inputs>(seen: Seen, name: Name): readonly Typed<Name>[] {
  const known = indexes.get(seen) ?? { count: 0, byName: new Map(NAMES.map((one) => [one, []])) };
  indexes.set(seen, known);
  for (; known.count < seen.operations.length; known.count += 1) {
    const operation = seen.operations[known.count]!;
    known.byName.get(operation.name)?.push(operation);
  }
  return known.byName.get(name) as Typed<Name>[];
}

const ms = (time: number): string => `${Math.round(time)} ms`;

/** A model that leaves these operations to the rules above. */
export function withoutCoordination<State>(model: Model<State>): Model<State> {
  const isOurs = ({ f }: Operation): boolean => isCoordination({ name: f });
  return {
    name: model.name,
    initial: (partition) => model.initial(partition),
    key: (state) => model.key(state),
    show: (state) => model.show?.(state) ?? model.key(state),
    describe: (one) => (isOurs(one) ? one.f : (model.describe?.(one) ?? one.f)),
    step: (state, one) => (isOurs(one) ? state : model.step(state, one)),
    isReadOnly: (one) => isOurs(one) || model.isReadOnly(one),
    isBlind: (one) => !isOurs(one) && model.isBlind?.(one) === true,
    partition: (one) => (isOurs(one) ? `${one.f} ${one.invoked}` : (model.partition?.(one) ?? '')),
  };
}
