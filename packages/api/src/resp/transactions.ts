/**
 * MULTI and EXEC, as one log entry. Queued commands are planned at EXEC, and executed with guards on
 * the watched keys. WATCH records the revision of a key, so a key that was absent, and is created and
 * deleted again before EXEC, counts as unchanged.
 */
import { describe, type KvGuard, type KvResult, MAX_LIST_LENGTH, transact } from 'seedraft/kv';
import { failure } from './arguments.ts';
import { type CommandTable, commandsOf } from './command.ts';
import {
  answer,
  expectResult,
  type Joined,
  later,
  type Plan,
  read,
  type Say,
  type Step,
  said,
  write,
} from './plan.ts';
import { keyOf } from './redis-key.ts';
import { bytesOfReply, NO_LIST, OK, type Reply } from './reply.ts';
import type { Arguments } from './request-parser.ts';
import { replyIn } from './scripts/in-state.ts';
import type { Work } from './scripts/optimist.ts';
import type { RedisSession } from './session.ts';

const atOnce = commandsOf({ group: 'transactions', isImmediate: true });

export const TRANSACTIONS: CommandTable = {
  multi: atOnce('read', 1, 'Begins a transaction.', (_, session) => {
    if (session.queue !== null) throw failure('ERR MULTI calls can not be nested');
    session.queue = { plans: [], bytes: 0, isFlawed: false };
    return answer(OK);
  }),
  exec: atOnce(
    'read',
    1,
    'Executes the transaction, unless a watched key has changed.',
    (_, session) => planExec(session),
  ),
  discard: atOnce('read', 1, 'Discards the transaction.', (_, session) => {
    if (session.queue === null) throw failure('ERR DISCARD without MULTI');
    session.endTransaction();
    return answer(OK);
  }),
  watch: commandsOf({ group: 'transactions', keys: [1, -1, 1], isImmediate: true })(
    'read',
    -2,
    'Watches keys: if one of them changes, the next EXEC does nothing.',
    planWatch,
  ),
  unwatch: commandsOf({ group: 'transactions' })(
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
    if (!guards.has(placeOf(namespace, key))) unguarded.add(placeOf(namespace, key));
  return read(
    keys.map((key) => describe(namespace, key)),
    (results) => {
      for (const [at, key] of keys.entries()) {
        const found = expectResult(results[at], 'described', 'missing');
        const place = placeOf(namespace, key);
        unguarded.delete(place);
        // A second watch of the same key keeps the first one.
        if (guards.has(place)) continue;
        const guard: KvGuard =
          found.status === 'missing'
            ? [namespace, key, ['absent']]
            : [namespace, key, ['revision', found.revision]];
        guards.set(place, guard);
      }
      return OK;
    },
    true,
  );
}

function placeOf(namespace: string, key: string): string {
  return `${namespace}/${key}`;
}

function planExec(session: RedisSession): Plan {
  const { queue, guards, unguarded } = session;
  if (queue === null) throw failure('ERR EXEC without MULTI');
  session.endTransaction();
  if (queue.isFlawed) {
    throw failure('EXECABORT Transaction discarded because of previous errors.');
  }
  if (unguarded.size > 0)
    throw failure('EXECABORT Transaction discarded because a WATCH had failed.');

  const undo = session.remember();
  const { maxRequestBytes } = session.server.context.limits;
  const plans = plansOf(queue.plans, maxRequestBytes)?.map(asPart) ?? null;
  if (plans === null) {
    undo();
    throw failure(
      `EXECABORT commands about the member itself may take at most ${maxRequestBytes} bytes in a transaction.`,
    );
  }

  if (!plans.every((plan) => plan.kind !== 'later')) {
    const redo = session.remember();
    undo();
    return withScripts(plans, [...guards.values()], session, redo);
  }

  const steps = plans.flatMap((plan) => (plan.kind === 'answer' ? [] : (plan.commands as Step[])));
  if (steps.length === 0 && guards.size === 0) return answer(plans.map((plan) => said(plan, [])));

  // Changes of the session (such as SELECT) take effect only if the transaction is executed, and
  // later commands must see them.
  const redo = session.remember();
  undo();
  if (steps.length > MAX_LIST_LENGTH) {
    throw failure(`EXECABORT a transaction may have at most ${MAX_LIST_LENGTH} commands.`);
  }

  const settles = plans.some(({ kind }) => kind === 'answer');
  const say: Say = ([result]) => {
    const done = expectResult(result, 'done', 'unmet');
    if (done.status === 'unmet') return NO_LIST;
    // Without such commands there is nothing to redo, and `redo` could undo what later commands of
    // the pipeline have changed since.
    if (settles) redo();
    return repliesOf(plans, done.results);
  };
  return write([transact([...guards.values()], steps)], say, settles);
}

/**
 * Plans the queued commands. Returns null if their immediate replies exceed `maxBytes`: these can be
 * much longer than the commands, and all are kept until the first is sent.
 */
function plansOf(queued: readonly (() => Plan)[], most: number): Plan[] | null {
  const plans: Plan[] = [];
  let bytes = 0;
  for (const make of queued) {
    const plan = make();
    if (plan.kind === 'answer') bytes += bytesOfReply(plan.reply);
    if (bytes > most) return null;
    plans.push(plan);
  }
  return plans;
}

const NOT_BESIDE =
  'ERR a transaction cannot combine commands on sketches or whole databases with scripts, GETEX or EXPIRE XX LT';

/**
 * Plans a transaction that contains scripts. A script's writes depend on what it reads, so the whole
 * transaction runs optimistically.
 */
function withScripts(
  plans: readonly Plan[],
  guards: readonly KvGuard[],
  session: RedisSession,
  redo: () => void,
): Plan {
  const works = plans.flatMap((plan) => (plan.kind === 'later' ? [plan.part as Work | null] : []));
  if (works.includes(null)) {
    throw failure('EXECABORT a transaction may hold only commands on keys and scripts.');
  }

  const work: Work = {
    places: works.flatMap((one) => one!.places),
    guards,
    isStale: false,
    run: (state) => {
      const replies: Reply[] = [];
      for (const plan of plans) {
        const reply = replyIn(state, plan, NOT_BESIDE);
        if (reply === undefined) return undefined;
        replies.push(reply);
      }
      return replies;
    },
  };
  return later(async () => {
    const reply = await session.server.scripts.carryOut(work, session);
    if (Array.isArray(reply)) redo();
    return reply;
  });
}

/** Returns the simpler plan that some commands have inside a transaction. */
function asPart(plan: Plan): Plan {
  const part = plan.kind === 'later' ? plan.part : null;
  return part !== null && 'kind' in part ? part : plan;
}

function repliesOf(plans: readonly Joined[], results: readonly KvResult[]): Reply {
  let at = 0;
  return plans.map((plan) => {
    const from = at;
    at += plan.kind === 'answer' ? 0 : plan.commands.length;
    return said(plan, results.slice(from, at));
  });
}
