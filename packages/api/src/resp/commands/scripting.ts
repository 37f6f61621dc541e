/** The commands for scripts, such as EVAL, which clients for locks and rate limiters use. */

import { randomUUID } from 'node:crypto';
import { ownEntry } from '../../own-entry.ts';
import { mayDo } from '../../protocol.ts';
import { arityFailure, excerpt, failure, integerOf, upperCase } from '../codec/arguments.ts';
import { keyOf } from '../codec/redis-key.ts';
import { OK } from '../codec/reply.ts';
import type { Arguments } from '../codec/request-parser.ts';
import type { TransactionState } from '../optimistic/state.ts';
import type { Work } from '../optimistic/work.ts';
import { answer, deferred, NOT_ALLOWED, type Plan, replyIn } from '../plan.ts';
import { LimitExceeded, REPLY_TOO_LARGE } from '../scripts/limits.ts';
import { type LuaValue, luaOf } from '../scripts/lua-values.ts';
import type { Script } from '../scripts/scripts.ts';
import { flagsOf } from '../scripts/shebang.ts';
import type { RedisSession } from '../session.ts';
import { type CommandTable, commandFactory, planCommand, type RedisCommand } from './command.ts';

const command = commandFactory({ group: 'scripting', isNoScript: true });

/** `table` returns all commands, which scripts can call. */
export function scriptCommands(table: () => CommandTable): CommandTable {
  const evalCommand = (summary: string, mode: EvalMode): RedisCommand => ({
    ...command('read', -3, summary, (args, session) => planEval(args, session, table(), mode)),
    isReadOnly: mode.isReadOnly === true,
  });

  return {
    eval: evalCommand('Runs a Lua script on the given keys, as one transaction.', {}),
    evalsha: evalCommand('Runs a script that was sent before, by its SHA1; see EVAL.', {
      isBySha: true,
    }),
    eval_ro: evalCommand('Runs a script that may only read; see EVAL.', { isReadOnly: true }),
    evalsha_ro: evalCommand('Runs a script that was sent before and may only read; see EVALSHA.', {
      isBySha: true,
      isReadOnly: true,
    }),
    script: command(
      'read',
      -2,
      'Manages the scripts that this member remembers: LOAD EXISTS FLUSH KILL.',
      planScript,
    ),
  };
}

interface EvalMode {
  readonly isBySha?: boolean;
  readonly isReadOnly?: boolean;
}

function planEval(
  [, text, count, ...rest]: Arguments,
  session: RedisSession,
  commands: CommandTable,
  mode: EvalMode,
): Plan {
  const keyCount = integerOf(count);
  if (keyCount > rest.length) {
    throw failure("ERR Number of keys can't be greater than number of args");
  }
  if (keyCount < 0n) throw failure("ERR Number of keys can't be negative");

  const { scripts } = session.server;
  const sourceOrSha = text!.toString('latin1');
  const source = mode.isBySha ? scripts.sourceOf(sourceOrSha.toLowerCase()) : sourceOrSha;
  if (source === undefined) throw failure('NOSCRIPT No matching script. Please use EVAL.');
  const flags = flagsOf(source);
  const sha = mode.isBySha ? sourceOrSha.toLowerCase() : scripts.add(source);

  const [keys, args] = [rest.slice(0, Number(keyCount)), rest.slice(Number(keyCount))];
  const script: Script = { sha, source, keys, args, seed: randomUUID() };
  const isReadOnly = mode.isReadOnly === true || flags?.includes('no-writes') === true;
  const { namespace, readsStale } = session;
  const scriptSession = session.forScript();
  const work: Work = {
    keys: keys.map((key) => ({ namespace, key: keyOf(key) })),
    guards: [],
    isStale: readsStale,
    run: (state) => {
      // Each run starts from the same session, whatever an earlier one selected.
      const caller = { commands, session: scriptSession.forScript(), state, isReadOnly };
      return scripts.run(script, (words) => callFromScript(words, caller));
    },
  };
  return { kind: 'optimistic', work, executor: scripts };
}

interface Caller {
  readonly commands: CommandTable;
  readonly session: RedisSession;
  readonly state: TransactionState;
  readonly isReadOnly: boolean;
}

/** Executes one `redis.call`. Returns undefined if data must be read first. */
function callFromScript(
  words: readonly string[],
  { commands, session, state, isReadOnly }: Caller,
): LuaValue | undefined {
  const args = words.map((word) => Buffer.from(word, 'latin1'));
  const name = words[0]!.toLowerCase();
  const command = ownEntry(commands, name);
  const error = validateCall(command, args.length, session, isReadOnly);
  if (error !== null) return luaOf(failure(error));

  const reply = replyIn(state, planCommand(command!, args, session));
  if (reply === undefined) return undefined;
  if (state.isReplyTooLarge) throw new LimitExceeded(REPLY_TOO_LARGE);
  return luaOf(name === 'time' ? state.repeatableTime(reply) : reply);
}

function validateCall(
  command: RedisCommand | undefined,
  count: number,
  { access }: RedisSession,
  isReadOnly: boolean,
): string | null {
  if (command === undefined) return 'ERR Unknown Redis command called from script';
  const { arity, needs, isImmediate, isNoScript } = command;
  if (arity >= 0 ? count !== arity : count < -arity) {
    return 'ERR Wrong number of args calling Redis command from script';
  }
  if (isImmediate === true || isNoScript === true) return NOT_ALLOWED;
  if (isReadOnly && needs === 'write') {
    return 'ERR Write commands are not allowed from read-only scripts.';
  }
  return mayDo(access, needs)
    ? null
    : "ERR The user executing the script can't run this command or subcommand";
}

/** The arity of each subcommand, counting command and subcommand. Negative means "at least". */
const SCRIPT_ARITY: Readonly<Record<string, number>> = { LOAD: 3, EXISTS: -3, FLUSH: -2, KILL: 2 };

function planScript(args: Arguments, { server, access }: RedisSession): Plan {
  const { scripts, optimistic } = server;
  const word = upperCase(args[1]);
  if (!Object.hasOwn(SCRIPT_ARITY, word)) {
    throw failure(`ERR unknown subcommand '${excerpt(args[1]!)}'. Try SCRIPT HELP.`);
  }
  const arity = SCRIPT_ARITY[word]!;
  if (arity >= 0 ? args.length !== arity : args.length < -arity) {
    throw arityFailure(`script|${word.toLowerCase()}`);
  }

  switch (word) {
    case 'LOAD': {
      const source = args[2]!.toString('latin1');
      flagsOf(source);
      return deferred(() => scripts.load(source));
    }
    case 'EXISTS': {
      const shas = args.slice(2).map((sha) => sha.toString().toLowerCase());
      const exist = (): number[] => shas.map((sha) => Number(scripts.has(sha)));
      // It waits for earlier scripts, since one that does not compile is forgotten.
      return deferred(() => Promise.resolve(exist()), { kind: 'answer', reply: exist() });
    }
    case 'KILL':
      if (!optimistic.isBusy) throw failure('NOTBUSY No scripts in execution right now.');
      if (!mayDo(access, 'write')) {
        throw failure("NOPERM this user has no permissions to run the 'script|kill' command");
      }
      optimistic.kill();
      return answer(OK);
    default: {
      const isKnown = args.length === 2 || ['ASYNC', 'SYNC'].includes(upperCase(args[2]));
      if (args.length > 3 || !isKnown) {
        throw failure('ERR SCRIPT FLUSH only support SYNC|ASYNC option');
      }
      scripts.flush();
      return answer(OK);
    }
  }
}
