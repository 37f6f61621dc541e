/** The commands for scripts, such as EVAL, which clients for locks and rate limiters use. */
import { randomUUID } from 'node:crypto';
import { mayDo } from '../../protocol.ts';
import { arityFailure, failure, integerOf, shown, wordOf } from '../arguments.ts';
import { type CommandTable, commandsOf, type RedisCommand } from '../command.ts';
import { answer, later, type Plan } from '../plan.ts';
import { keyOf } from '../redis-key.ts';
import { OK } from '../reply.ts';
import type { Arguments } from '../request-parser.ts';
import type { RedisSession } from '../session.ts';
import type { Work } from './optimist.ts';
import type { Script } from './scripts.ts';

const command = commandsOf({ group: 'scripting', isForConnections: true });

export const SCRIPTING: CommandTable = {
  eval: evaluating('Runs a Lua script on the given keys, as one transaction.', false, false),
  evalsha: evaluating('Runs a script that was sent before, by its SHA1; see EVAL.', true, false),
  eval_ro: evaluating('Runs a script that may only read; see EVAL.', false, true),
  evalsha_ro: evaluating(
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

function evaluating(summary: string, isBySha: boolean, isReadOnly: boolean): RedisCommand {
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
  const given = integerOf(count);
  if (given > rest.length) {
    throw failure("ERR Number of keys can't be greater than number of args");
  }
  if (given < 0n) throw failure("ERR Number of keys can't be negative");

  const { scripts } = session.server;
  const named = text!.toString('latin1');
  const sha = isBySha ? named.toLowerCase() : scripts.remember(named);
  const source = scripts.sourceOf(sha);
  if (source === undefined) throw failure('NOSCRIPT No matching script. Please use EVAL.');

  const [keys, args] = [rest.slice(0, Number(given)), rest.slice(Number(given))];
  const script: Script = { sha, source, keys, args, isReadOnly, seed: randomUUID() };
  const { namespace, readsStale } = session;
  const asked = session.forScript();
  const work: Work = {
    places: keys.map((key) => ({ namespace, key: keyOf(key) })),
    guards: [],
    isStale: readsStale,
    run: (state) => scripts.run(script, asked, state),
  };
  return later(() => scripts.carryOut(work, session), work);
}

/** The arity of each subcommand, counting command and subcommand. Negative means "at least". */
const SCRIPT_ARITY: Readonly<Record<string, number>> = { LOAD: 3, EXISTS: -3, FLUSH: -2, KILL: 2 };

function planScript(args: Arguments, { server, access }: RedisSession): Plan {
  const { scripts, optimist: transaction } = server;
  const word = wordOf(args[1]);
  if (!Object.hasOwn(SCRIPT_ARITY, word)) {
    throw failure(`ERR unknown subcommand '${shown(args[1]!)}'. Try SCRIPT HELP.`);
  }
  const arity = SCRIPT_ARITY[word]!;
  if (arity >= 0 ? args.length !== arity : args.length < -arity) {
    throw arityFailure(`script|${word.toLowerCase()}`);
  }

  switch (word) {
    case 'LOAD':
      return later(() => scripts.load(args[2]!.toString('latin1')));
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
      const isKnown = args.length === 2 || ['ASYNC', 'SYNC'].includes(wordOf(args[2]));
      if (args.length > 3 || !isKnown) {
        throw failure('ERR SCRIPT FLUSH only support SYNC|ASYNC option');
      }
      scripts.flush();
      return answer(OK);
    }
  }
}
