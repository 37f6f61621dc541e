/** The subcommands of OBJECT that have a meaning here. */
import { describe, getMany } from '../../../../kv/src/index.ts';
import { arityFailure, excerpt, failure, upperCase } from '../codec/arguments.ts';
import { keyOf } from '../codec/redis-key.ts';
import { bytesOfItem } from '../codec/redis-value.ts';
import type { Arguments } from '../codec/request-parser.ts';
import { expectResult } from '../kv/results.ts';
import { type Plan, read } from '../plan.ts';
import type { RedisSession } from '../session.ts';
import { type CommandTable, commandFactory } from './command.ts';

export const OBJECTS: CommandTable = {
  object: commandFactory({ group: 'generic', keys: [2, 2, 1] })(
    'read',
    -2,
    'Returns how a value is stored: ENCODING REFCOUNT.',
    planObject,
  ),
};

/** Redis reports longer strings as `raw` instead of `embstr`. */
const MAX_EMBEDDED = 44;

function planObject(args: Arguments, { namespace }: RedisSession): Plan {
  const word = upperCase(args[1]);
  if (word === 'IDLETIME' || word === 'FREQ') {
    throw failure(
      'ERR not supported: reads are not recorded, so idle time and frequency are unknown',
    );
  }
  if (word !== 'ENCODING' && word !== 'REFCOUNT') {
    throw failure(`ERR unknown subcommand '${excerpt(args[1]!)}'. Try OBJECT HELP.`);
  }
  if (args.length !== 3) throw arityFailure(`object|${word.toLowerCase()}`);

  const key = keyOf(args[2]!);
  return read([describe(namespace, key), getMany(namespace, [key])], ([found, values]) => {
    if (expectResult(found, 'described', 'missing').status === 'missing') return null;
    if (word === 'REFCOUNT') return 1;
    const bytes = bytesOfItem(expectResult(values, 'items').items[0]!);
    if (bytes === null || bytes.length > MAX_EMBEDDED) return 'raw';
    return isInteger(Buffer.from(bytes).toString('latin1')) ? 'int' : 'embstr';
  });
}

function isInteger(text: string): boolean {
  return /^(0|-?[1-9]\d{0,18})$/.test(text) && BigInt.asIntN(64, BigInt(text)) === BigInt(text);
}
