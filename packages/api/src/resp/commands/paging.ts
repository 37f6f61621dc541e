/** The commands SCAN and KEYS. */
import {
  describe,
  type KvKeys,
  type KvResult,
  type KvType,
  keys as keysFrom,
  MAX_KEY_LENGTH,
  MAX_SCAN_LIMIT,
} from '../../../../kv/src/index.ts';
import { failure, integerOf, optionsOf, SYNTAX, upperCase } from '../codec/arguments.ts';
import { matches } from '../codec/glob.ts';
import { bytesOf } from '../codec/redis-key.ts';
import { bytesOfReply, type Reply } from '../codec/reply.ts';
import type { Arguments } from '../codec/request-parser.ts';
import { ask } from '../kv/ask.ts';
import { expectResult } from '../kv/results.ts';
import {
  answer,
  deferred,
  orFailure,
  type Plan,
  type RequestPlan,
  read,
  type ToReply,
} from '../plan.ts';
import type { RedisSession } from '../session.ts';
import { type CommandTable, commandFactory } from './command.ts';

/** Cursors of the state machine are 32-bit hashes. */
const LAST_CURSOR = 0x1_0000_0000n;
const CURSOR = /^[-+]?\d{1,20}$/;
/** Maximum size of a reply to KEYS. */
const MAX_BYTES = 8 * 1024 * 1024;
/**
 * Limit for pattern bytes times key bytes, which is the cost of the worst patterns. At this limit,
 * matching blocks the member for some tenths of a second.
 */
const MAX_MATCHING = 2 ** 28;

/** Names of types in the command TYPE. */
export const TYPES: Readonly<Record<KvType, string>> = {
  value: 'string',
  ring: 'ring',
  hyperloglog: 'hyperloglog',
  bloom: 'MBbloom--',
};

const generic = commandFactory({ group: 'generic' });

export const PAGING: CommandTable = {
  scan: generic('read', -2, 'Returns keys in pages: MATCH COUNT TYPE.', planScan),
  keys: generic('read', 2, 'Returns all keys that match a pattern.', planKeys),
};

function planScan(args: Arguments, session: RedisSession): Plan {
  const given = args[1]!.toString('latin1', 0, 22);
  if (!CURSOR.test(given)) throw failure('ERR invalid cursor');
  const options = optionsOf(args, 2, { MATCH: 1, COUNT: 1, TYPE: 1 });
  const wanted = options.has('COUNT') ? integerOf(options.get('COUNT')!) : 10n;
  if (wanted < 1n) throw failure(SYNTAX);

  const from = BigInt(given);
  // A negative cursor would otherwise mean the last page.
  if (from < 0n || from > LAST_CURSOR) return answer(['0', []]);

  const limit = wanted > MAX_SCAN_LIMIT ? MAX_SCAN_LIMIT : Number(wanted);
  const query = keysFrom(session.namespace, Number(from), limit);
  const pattern = options.get('MATCH') ?? null;
  const type = options.has('TYPE') ? upperCase(options.get('TYPE')!).toLowerCase() : null;
  if (type === null) {
    return readPage(query, pattern, ([result]) => {
      const { keys, cursor } = expectResult(result, 'keys');
      return [String(cursor), filterKeys(keys, pattern)];
    });
  }

  return deferred(async () => {
    const { keys, cursor } = await pageOf(session, query, true);
    const types = await Promise.all(keys.map((key) => typeOf(session, key)));
    const chosen = keys.filter((_, at) => types[at]?.toLowerCase() === type);
    return orFailure(() => [String(cursor), filterKeys(chosen, pattern)]);
  });
}

function readPage(query: KvKeys, pattern: Buffer | null, toReply: ToReply): RequestPlan {
  return { ...read([query], toReply), keyPrefix: literalPrefixOf(pattern) };
}

/** The text that all matching keys begin with. It is ASCII, whose bytes and characters agree. */
function literalPrefixOf(pattern: Buffer | null): string {
  const text = pattern?.toString('latin1', 0, MAX_KEY_LENGTH) ?? '';
  return text.split(/[*?[\\\x80-\xff]/, 1)[0]!;
}

type Page = Extract<KvResult, { status: 'keys' }>;

/**
 * Reads one page of keys. The first read of a command is linearizable and brings this member up to
 * date, so later ones can read its local state.
 */
async function pageOf(
  { server, readsStale }: RedisSession,
  query: KvKeys,
  isFirst: boolean,
): Promise<Page> {
  const mode = isFirst && !readsStale ? 'linearizable' : 'stale';
  return expectResult(await ask(server.context.gateway, { type: 'Query', mode, query }), 'keys');
}

async function typeOf({ server, namespace }: RedisSession, key: string): Promise<string | null> {
  const query = describe(namespace, key);
  const result = await ask(server.context.gateway, { type: 'Query', mode: 'stale', query });
  return result.status === 'described' ? TYPES[result.type] : null;
}

function planKeys([, pattern]: Arguments, session: RedisSession): Plan {
  const { namespace } = session;
  const first = keysFrom(namespace, 0, MAX_SCAN_LIMIT);
  const singlePage = readPage(first, pattern!, ([result]) => {
    const { keys, cursor } = expectResult(result, 'keys');
    if (cursor === 0) return filterKeys(keys, pattern!);
    throw failure(
      `ERR KEYS in a transaction can search at most ${MAX_SCAN_LIMIT} keys, and there are more: use SCAN before the transaction`,
    );
  });

  return deferred(async () => {
    const found: Reply[] = [];
    let bytes = 0;
    for (let query = first; ;) {
      const { keys, cursor } = await pageOf(session, query, query === first);
      const page = filterKeys(keys, pattern!);
      bytes += bytesOfReply(page);
      if (bytes > MAX_BYTES) {
        throw failure(`ERR the keys that match take more than ${MAX_BYTES} bytes: use SCAN`);
      }
      found.push(...page);
      if (cursor === 0) return found;
      query = keysFrom(namespace, cursor, MAX_SCAN_LIMIT);
    }
  }, singlePage);
}

function filterKeys(keys: readonly string[], pattern: Buffer | null): Buffer[] {
  if (pattern === null) return keys.map(bytesOf);
  const prefix = literalPrefixOf(pattern);
  const all = keys.filter((key) => key.startsWith(prefix)).map(bytesOf);
  const work = pattern.length * all.reduce((sum, { length }) => sum + length, 0);
  if (work > MAX_MATCHING)
    throw failure(
      'ERR the pattern is too long for this number of keys: use a shorter pattern, or SCAN with a small COUNT',
    );
  return all.filter((key) => matches(pattern, key));
}
