/**
 * Looks up a command, checks that it is allowed, and plans it or queues it in the transaction.
 */
import { MAX_LIST_LENGTH } from '../../../kv/src/index.ts';
import { ownEntry } from '../own-entry.ts';
import { mayDo } from '../protocol.ts';
import { arityFailure, excerpt, failure } from './codec/arguments.ts';
import { type Failure, Line } from './codec/reply.ts';
import type { Arguments } from './codec/request-parser.ts';
import { planCommand, type RedisCommand } from './commands/command.ts';
import { COMMANDS } from './commands/table.ts';
import { answer, type Plan } from './plan.ts';
import type { RedisSession } from './session.ts';

const QUEUED = new Line('QUEUED');
/** Maximum number of bytes of an unknown command that an error message quotes. */
const MAX_QUOTED = 128;

/**
 * First words of HTTP requests that a web page can send. A Redis command in their body must not be
 * executed.
 */
const HTTP_WORDS: ReadonlySet<string> = new Set(['post', 'host:']);

export function dispatch(args: Arguments, session: RedisSession): Plan {
  const name = args[0]!.toString('latin1', 0, MAX_QUOTED).toLowerCase();
  if (HTTP_WORDS.has(name)) {
    session.shouldClose = true;
    return answer(failure('ERR Protocol error: this port speaks Redis, and not HTTP'));
  }

  const command = ownEntry(COMMANDS, name);
  const error = validateCommand(name, command, args, session);
  if (error !== null || command === undefined) {
    if (session.queue !== null) session.queue.hasError = true;
    return answer(error);
  }

  if (session.queue !== null && command.isImmediate !== true) {
    return answer(enqueue(command, args, session));
  }
  return planCommand(command, args, session);
}

/** Checks the name, arity and permission of a command. Returns null if it may run. */
function validateCommand(
  name: string,
  command: RedisCommand | undefined,
  args: Arguments,
  { access }: RedisSession,
): Failure | null {
  if (command === undefined) return unknownCommand(args);
  const { arity, needs } = command;
  if (arity >= 0 ? args.length !== arity : args.length < -arity) return arityFailure(name);
  if (mayDo(access, needs)) return null;
  return access === 'none'
    ? failure('NOAUTH Authentication required.')
    : failure(`NOPERM this user has no permissions to run the '${name}' command`);
}

function unknownCommand([name, ...rest]: Arguments): Failure {
  let quoted = '';
  for (const argument of rest) {
    if (quoted.length >= MAX_QUOTED) break;
    quoted += `'${excerpt(argument, MAX_QUOTED - quoted.length)}' `;
  }
  return failure(`ERR unknown command '${excerpt(name!)}', with args beginning with: ${quoted}`);
}

function enqueue(command: RedisCommand, args: Arguments, session: RedisSession): Line | Failure {
  const queue = session.queue!;
  const { maxRequestBytes } = session.server.context.limits;
  queue.bytes += bytesIn(args);
  if (queue.plans.length >= MAX_LIST_LENGTH || queue.bytes > maxRequestBytes) {
    queue.hasError = true;
    return failure(
      `ERR a transaction has at most ${MAX_LIST_LENGTH} commands and ${maxRequestBytes} bytes`,
    );
  }
  queue.plans.push(() => planCommand(command, args, session));
  return QUEUED;
}

/** Approximate size with overhead. */
export function bytesIn(args: Arguments): number {
  return args.reduce((sum, { length }) => sum + length + 16, 0);
}
