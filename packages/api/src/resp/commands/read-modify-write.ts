/**
 * Plans commands that read a key before they change it, where the state machine has no single
 * command for both. They run as optimistic transactions.
 */
import type { KvResult } from '../../../../kv/src/index.ts';
import type { Reply } from '../codec/reply.ts';
import type { TransactionCommand } from '../kv/results.ts';
import type { Work } from '../optimistic/work.ts';
import { orFailure, type Plan } from '../plan.ts';
import type { RedisSession } from '../session.ts';

const DATA_MISSING: unique symbol = Symbol('data missing');

/** `decide` is called again if the key changes before the commit. */
export function readModifyWrite(
  session: RedisSession,
  key: string,
  decide: (execute: (step: TransactionCommand) => KvResult) => Reply,
): Plan {
  const work: Work = {
    keys: [{ namespace: session.namespace, key }],
    guards: [],
    isStale: false,
    run: (state) => {
      const execute = (step: TransactionCommand): KvResult => {
        const results = state.execute([step]);
        if (results === undefined) throw DATA_MISSING;
        return results![0]!;
      };
      try {
        return orFailure(() => decide(execute));
      } catch (thrown) {
        if (thrown === DATA_MISSING) return undefined;
        throw thrown;
      }
    },
  };
  return { kind: 'optimistic', work, executor: session.server.optimistic };
}
