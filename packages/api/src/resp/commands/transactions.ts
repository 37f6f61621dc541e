/**
 * MULTI and EXEC, as one log entry. Queued commands are planned at EXEC, and executed with guards
 * on the watched keys. WATCH records the revision of a key, or the log index at which it was absent.
 */
import {
  describe,
  type KvGuard,
  type KvResult,
  MAX_LIST_LENGTH,
  transact,
} from '../../../../kv/src/index.ts';
import { failure } from '../codec/arguments.ts';
import { keyOf } from '../codec/redis-key.ts';
import { bytesOfReply, NULL_ARRAY, OK, type Reply } from '../codec/reply.ts';
import type { Arguments } from '../codec/request-parser.ts';
import { expectResult, type TransactionCommand } from '../kv/results.ts';
import type { Work } from '../optimistic/work.ts';
import {
  answer,
  type BatchablePlan,
  isBatchable,
  type Plan,
  read,
  replyFor,
  replyIn,
  type ToReply,
  write,
} from '../plan.ts';
import type { RedisSession } from '../session.ts';
import { type CommandTable, commandFactory } from './command.ts';

const immediate = commandFactory({ group: 'transactions', isImmediate: true });

export const TRANSACTIONS: CommandTable = {
  multi: immediate('read', 1, 'Begins a transaction.', (_, session) => {
    if (session.queue !== null) throw failure('ERR MULTI calls can not be nested');
    session.queue = { plans: [], bytes: 0, hasError: false };
    return answer(OK);
  }),
  exec: immediate(
    'read',
    1,
    'Executes the transaction, unless a watched key has changed.',
    (_, session) => planExec(session),
  ),
  discard: immediate('read', 1, 'Discards the transaction.', (_, session) => {
    if (session.queue === null) throw failure('ERR DISCARD without MULTI');
    session.endTransaction();
    return answer(OK);
  }),
  watch: commandFactory({ group: 'transactions', keys: [1, -1, 1], isImmediate: true })(
    'read',
    -2,
    'Watches keys: if one of them changes, the next EXEC does nothing.',
    planWatch,
  ),
  unwatch: commandFactory({ group: 'transactions' })(
    'read',
    1,
    'Stops watching all keys.',
    (_, session) => {
      session.guards = new Map();
      session.unguarded = new Set();
      return answer(OK);
    },
  ),
};

function planWatch(args: Arguments, session: RedisSession): Plan {
  if (session.queue !== null) throw failure('ERR WATCH inside MULTI is not allowed');
  const { namespace } = session;
  const keys = args.slice(1).map(keyOf);
  if (session.guards.size + keys.length > MAX_LIST_LENGTH) {
    throw failure(`ERR at most ${MAX_LIST_LENGTH} keys can be watched at a time`);
  }

  const { guards, unguarded } = session;
  // Until the answer arrives the keys count as unguarded, because a client may not wait for it.
  for (const key of keys)
    if (!guards.has(keyId(namespace, key))) unguarded.add(keyId(namespace, key));
  return read(
    keys.map((key) => describe(namespace, key)),
    (results, index) => {
      for (const [at, key] of keys.entries()) {
        const found = expectResult(results[at], 'described', 'missing');
        const id = keyId(namespace, key);
        unguarded.delete(id);
        // A second watch of the same key keeps the first one.
        if (guards.has(id)) continue;
        if (found.status === 'described')
          guards.set(id, [namespace, key, ['revision', found.revision]]);
        else guards.set(id, [namespace, key, ['absentSince', index]]);
      }
      return OK;
    },
    true,
  );
}

function keyId(namespace: string, key: string): string {
  return `${namespace}/${key}`;
}

function planExec(session: RedisSession): Plan {
  const { queue, guards, unguarded } = session;
  if (queue === null) throw failure('ERR EXEC without MULTI');
  session.endTransaction();
  if (queue.hasError) {
    throw failure('EXECABORT Transaction discarded because of previous errors.');
  }
  if (unguarded.size > 0)
    throw failure('EXECABORT Transaction discarded because a WATCH had failed.');

  const undo = session.checkpoint();
  const { maxRequestBytes } = session.server.context.limits;
  const plans = plansOf(queue.plans, maxRequestBytes)?.map(asNested) ?? null;
  if (plans === null) {
    undo();
    throw failure(
      `EXECABORT the replies to commands such as INFO and COMMAND may take at most ${maxRequestBytes} bytes in a transaction. Send these commands outside the transaction.`,
    );
  }

  if (!plans.every(isBatchable)) {
    const redo = session.checkpoint();
    undo();
    return withScripts(plans, [...guards.values()], session, redo);
  }

  const steps = plans.flatMap((plan) =>
    plan.kind === 'answer' ? [] : (plan.commands as TransactionCommand[]),
  );
  if (steps.length === 0 && guards.size === 0)
    return answer(plans.map((plan) => replyFor(plan, [])));

  // Changes of the session (such as SELECT) take effect only if the transaction is executed, and
  // later commands must see them.
  const redo = session.checkpoint();
  undo();
  if (steps.length > MAX_LIST_LENGTH) {
    throw failure(`EXECABORT a transaction may have at most ${MAX_LIST_LENGTH} commands.`);
  }

  const isBarrier = plans.some(({ kind }) => kind === 'answer');
  const toReply: ToReply = ([result]) => {
    const done = expectResult(result, 'done', 'unmet');
    if (done.status === 'unmet') return NULL_ARRAY;
    // Without such commands there is nothing to redo, and `redo` could undo what later commands of
    // the pipeline have changed since.
    if (isBarrier) redo();
    return repliesOf(plans, done.results);
  };
  return write([transact([...guards.values()], steps)], toReply, isBarrier);
}

/**
 * Plans the queued commands. Returns null if their immediate replies exceed `maxBytes`: these can
 * be much longer than the commands, and all are kept until the first is sent.
 */
function plansOf(queued: readonly (() => Plan)[], maxBytes: number): Plan[] | null {
  const plans: Plan[] = [];
  let bytes = 0;
  for (const make of queued) {
    const plan = make();
    if (plan.kind === 'answer') bytes += bytesOfReply(plan.reply);
    if (bytes > maxBytes) return null;
    plans.push(plan);
  }
  return plans;
}

const MAX_REPLY_BYTES = 8 * 1024 * 1024;
const REPLY_TOO_LARGE =
  'EXECABORT the replies of a transaction may take at most 8 MiB: nothing was changed. Split it into several transactions.';
const CANNOT_COMBINE =
  'ERR a transaction cannot combine commands on sketches or whole databases (PF*, BF.*, FLUSHDB) with scripts, GETEX or EXPIRE XX LT: use separate transactions';

/**
 * Plans a transaction that contains scripts. A script's writes depend on what it reads, so the
 * whole transaction runs optimistically.
 */
function withScripts(
  plans: readonly Plan[],
  guards: readonly KvGuard[],
  session: RedisSession,
  redo: () => void,
): Plan {
  if (plans.some(({ kind }) => kind === 'deferred')) {
    throw failure('EXECABORT a transaction may hold only commands on keys and scripts.');
  }

  const work: Work = {
    keys: plans.flatMap((plan) => (plan.kind === 'optimistic' ? plan.work.keys : [])),
    guards,
    isStale: false,
    run: (state) => {
      const replies: Reply[] = [];
      let bytes = 0;
      for (const plan of plans) {
        const reply = replyIn(state, plan, CANNOT_COMBINE);
        if (reply === undefined) return undefined;
        bytes += bytesOfReply(reply);
        if (bytes > MAX_REPLY_BYTES) throw failure(REPLY_TOO_LARGE);
        replies.push(reply);
      }
      return replies;
    },
  };
  const onReply = (reply: Reply): void => {
    if (Array.isArray(reply)) redo();
  };
  const mayChangeSession = plans.some(({ kind }) => kind === 'answer');
  const executor = session.server.scripts;
  return { kind: 'optimistic', work, executor, ...(mayChangeSession && { onReply }) };
}

/** Returns the simpler plan that some commands have inside a transaction. */
function asNested(plan: Plan): Plan {
  return plan.kind === 'deferred' ? (plan.nested ?? plan) : plan;
}

function repliesOf(plans: readonly BatchablePlan[], results: readonly KvResult[]): Reply {
  let at = 0;
  return plans.map((plan) => {
    const from = at;
    at += plan.kind === 'answer' ? 0 : plan.commands.length;
    return replyFor(plan, results.slice(from, at));
  });
}
