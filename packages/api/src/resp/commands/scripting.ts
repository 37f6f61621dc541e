/** The commands for scripts, such as EVAL, which clients for locks and rate limiters use. */
import { randomUUID } from 'node:crypto';
import { mayDo } from '../../protocol.ts';
import { arityFailure, failure, integerOf, excerpt, upperCase } from '../codec/arguments.ts';
import { type CommandTable, commandFactory, type RedisCommand } from './command.ts';
import { answer, deferred, type Plan } from '../plan.ts';
import { keyOf } from '../codec/redis-key.ts';
import { OK } from '../codec/reply.ts';
import type { Arguments } from '../codec/request-parser.ts';
import type { RedisSession } from '../session.ts';
import type { Work } from '../optimistic/transaction.ts';
import type { Script } from '../scripts/scripts.ts';

const command = commandFactory({ group: 'scripting', isNoScript: true });

export const SCRIPTING: CommandTable = {
  eval: evalCommand('Runs a Lua script on the given keys, as one transaction.', false, false),
  evalsha: evalCommand('Runs a script that was sent before, by its SHA1; see EVAL.', true, false),
  eval_ro: evalCommand('Runs a script that may only read; see EVAL.', false, true),
  evalsha_ro: evalCommand(
    'Runs a script that was sent before and may only read; see EVALSHA.',
    true,
    true,
  ),
  script: command(
    'read',
    -2,
    'Manages the scripts that this member remembers: LOAD EXISTS FLUSH KILL.',
    planScript,
  ),
};

function evalCommand(summary: string, isBySha: boolean, isReadOnly: boolean): RedisCommand {
  return command('read', -3, summary, (args, session) =>
    planEval(args, session, isBySha, isReadOnly),
  );
}

function planEval(
  [, text, count, ...rest]: Arguments,
  session: RedisSession,
  isBySha: boolean,
  isReadOnly: boolean,
): Plan {
  const keyCount = integerOf(count);
  if (keyCount > rest.length) {
    throw failure("ERR Number of keys can't be greater than number of args");
  }
  if (keyCount < 0n) throw failure("ERR Number of keys can't be negative");

  const { scripts } = session.server;
  const sourceOrSha = text!.toString('latin1');
  const sha = isBySha ? sourceOrSha.toLowerCase() : scripts.add(sourceOrSha);
  const source = scripts.sourceOf(sha);
  if (source === undefined) throw failure('NOSCRIPT No matching script. Please use EVAL.');

  const [keys, args] = [rest.slice(0, Number(keyCount)), rest.slice(Number(keyCount))];
  const script: Script = { sha, source, keys, args, isReadOnly, seed: randomUUID() };
  const { namespace, readsStale } = session;
  const scriptSession = session.forScript();
  const work: Work = {
    keys: keys.map((key) => ({ namespace, key: keyOf(key) })),
    guards: [],
    isStale: readsStale,
    run: (state) => scripts.run(script, scriptSession, state),
  };
  return deferred(() => scripts.execute(work, session), work);
}

/** The arity of each subcommand, counting command and subcommand. Negative means "at least". */
const SCRIPT_ARITY: Readonly<Record<string, number>> = { LOAD: 3, EXISTS: -3, FLUSH: -2, KILL: 2 };

function planScript(args: Arguments, { server, access }: RedisSession): Plan {
  const { scripts, optimistic: transaction } = server;
  const word = upperCase(args[1]);
  if (!Object.hasOwn(SCRIPT_ARITY, word)) {
    throw failure(`ERR unknown subcommand '${excerpt(args[1]!)}'. Try SCRIPT HELP.`);
  }
  const arity = SCRIPT_ARITY[word]!;
  if (arity >= 0 ? args.length !== arity : args.length < -arity) {
    throw arityFailure(`script|${word.toLowerCase()}`);
  }

  switch (word) {
    case 'LOAD':
      return deferred(() => scripts.load(args[2]!.toString('latin1')));
    case 'EXISTS':
      return answer(args.slice(2).map((sha) => Number(scripts.has(sha.toString().toLowerCase()))));
    case 'KILL':
      if (!transaction.isBusy) throw failure('NOTBUSY No scripts in execution right now.');
      if (!mayDo(access, 'write')) {
        throw failure("NOPERM this user has no permissions to run the 'script|kill' command");
      }
      transaction.kill();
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
