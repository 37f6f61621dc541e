/**
 * Commands that read a key before they change it, where the state machine has no single command for
 * both.
 */
import type { KvResult } from 'seedraft/kv';
import { later, orFailure, type Plan, type Step, write } from './plan.ts';
import type { Reply } from './reply.ts';
import type { Work } from './scripts/optimist.ts';
import type { RedisSession } from './session.ts';

const NOT_HERE: unique symbol = Symbol('not here yet');

/** `decide` is called again if the key has changed in between. */
export function deciding(
  session: RedisSession,
  key: string,
  decide: (carryOut: (step: Step) => KvResult) => Reply,
): Plan {
  const work: Work = {
    places: [{ namespace: session.namespace, key }],
    guards: [],
    isStale: false,
    run: (state) => {
      const carryOut = (step: Step): KvResult => {
        const results = state.carryOut(write([step], () => null));
        if (results === undefined) throw NOT_HERE;
        return results![0]!;
      };
      try {
        return orFailure(() => decide(carryOut));
      } catch (thrown) {
        if (thrown === NOT_HERE) return undefined;
        throw thrown;
      }
    },
  };
  return later(() => session.server.optimist.carryOut(work, session), work);
}
