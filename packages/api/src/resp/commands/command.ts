/** The definition of a command: its description for COMMAND, and the function that plans it. */
import type { Access } from '../../protocol.ts';
import { Failure } from '../codec/reply.ts';
import type { Arguments } from '../codec/request-parser.ts';
import { answer, orFailure, type Plan } from '../plan.ts';
import type { RedisSession } from '../session.ts';

export interface RedisCommand {
  /** Number of arguments, including the name; a negative number is a minimum. */
  readonly arity: number;
  /** The required role. Commands with `none` are allowed before AUTH. */
  readonly needs: Access;
  readonly group:
    | 'connection'
    | 'server'
    | 'generic'
    | 'string'
    | 'transactions'
    | 'scripting'
    | 'sentinel'
    | 'hyperloglog'
    | 'bf';
  readonly summary: string;
  /** Positions of the keys: the first, the last (-1: the last argument), and the step. */
  readonly keys?: readonly [first: number, last: number, step: number];
  /** True if scripts may not use the command. */
  readonly isNoScript?: boolean;
  /** Whether COMMAND calls it read-only. Default: it is a command on data that needs only `read`. */
  readonly isReadOnly?: boolean;
  /** Executed at once, even in a transaction. */
  readonly isImmediate?: boolean;
  /** Plans the command. Throws a Failure for invalid arguments. */
  plan(args: Arguments, session: RedisSession): Plan;
}

export type CommandTable = Readonly<Record<string, RedisCommand>>;

/** Plans a command, and turns a Failure into an immediate reply. */
export function planCommand(command: RedisCommand, args: Arguments, session: RedisSession): Plan {
  const plan = orFailure(() => command.plan(args, session));
  return plan instanceof Failure ? answer(plan) : plan;
}

/** Returns a function that defines commands with these common properties. */
export function commandFactory(common: Omit<RedisCommand, 'needs' | 'arity' | 'summary' | 'plan'>) {
  return (
    needs: Access,
    arity: number,
    summary: string,
    plan: RedisCommand['plan'],
  ): RedisCommand => ({ ...common, needs, arity, summary, plan });
}
