/**
 * HyperLogLogs as in Redis, and Bloom filters as in its Bloom module, stored in the sketches that
 * all protocols share.
 */
import {
  bloomAdd,
  bloomHas,
  bloomInfo,
  bloomReserve,
  hllAdd,
  hllCount,
  hllMerge,
  type KvBloomFacts,
  type KvQuery,
  type KvResult,
  MAX_BLOOM_CAPACITY,
} from '../../../../kv/src/index.ts';
import { failure, numberOf, optionsOf, upperCase } from '../codec/arguments.ts';
import { keyOf } from '../codec/redis-key.ts';
import { OK, type Reply } from '../codec/reply.ts';
import type { Arguments } from '../codec/request-parser.ts';
import { expectResult } from '../kv/results.ts';
import { type Plan, read, write } from '../plan.ts';
import type { RedisSession } from '../session.ts';
import { type CommandTable, commandFactory, type RedisCommand } from './command.ts';

/** Each layer is twice as large as the one before. */
const EXPANSION = 2;
const NOT_A_SKETCH = 'WRONGTYPE Key is not a valid HyperLogLog string value.';

const onSketch = commandFactory({ group: 'hyperloglog', keys: [1, 1, 1] });
const onSketches = commandFactory({ group: 'hyperloglog', keys: [1, -1, 1] });
const onFilter = commandFactory({ group: 'bf', keys: [1, 1, 1] });

export const SKETCHES: CommandTable = {
  pfadd: onSketch(
    'write',
    -2,
    'Adds elements to a HyperLogLog; returns 1 if it changed.',
    ([, key, ...elements], { namespace }) =>
      write([hllAdd(namespace, keyOf(key!), elements)], ([result]) =>
        expectSketch(result, 'sketched').changed ? 1 : 0,
      ),
  ),
  pfcount: onSketches(
    'read',
    -2,
    'Returns the approximate number of distinct elements in the union of HyperLogLogs.',
    (args, { namespace }) =>
      read(
        [hllCount(namespace, args.slice(1).map(keyOf))],
        ([result]) => expectSketch(result, 'counted').count,
      ),
  ),
  pfmerge: onSketches(
    'write',
    -2,
    'Stores the union of HyperLogLogs in the first one.',
    ([, key, ...sources], { namespace }) =>
      write([hllMerge(namespace, keyOf(key!), sources.map(keyOf))], ([result]) => {
        expectSketch(result, 'sketched');
        return OK;
      }),
  ),
  'bf.reserve': onFilter(
    'write',
    -4,
    'Creates a Bloom filter: error rate, capacity, NONSCALING.',
    planReserve,
  ),
  'bf.add': addCommand('Adds an element; returns true if it was new.', false),
  'bf.madd': addCommand('Adds elements; returns true for each that was new.', true),
  'bf.exists': existsCommand('Tells whether the filter may contain an element.', false),
  'bf.mexists': existsCommand('Tells for each element whether the filter may contain it.', true),
  'bf.card': onFilter(
    'read',
    2,
    'Returns the number of elements that were added.',
    ([, key], { namespace }) =>
      read([bloomInfo(namespace, keyOf(key!))], ([result]) => {
        const found = expectResult(result, 'bloom', 'missing');
        return found.status === 'missing' ? 0 : found.items;
      }),
  ),
  'bf.info': onFilter(
    'read',
    -2,
    'Returns information about a filter: CAPACITY SIZE FILTERS ITEMS EXPANSION.',
    planInfo,
  ),
};

function expectSketch<S extends KvResult['status']>(
  result: KvResult | undefined,
  status: S,
): Extract<KvResult, { status: S }> {
  if (result?.status === 'refused' && result.code === 'WRONG_TYPE') throw failure(NOT_A_SKETCH);
  return expectResult(result, status);
}

function planReserve(args: Arguments, { namespace }: RedisSession): Plan {
  const error = Number(args[2]!.toString('latin1', 0, 32) || 'none');
  if (!(error >= 1e-9 && error <= 0.5)) throw failure('ERR (1e-9 <= error rate range <= 0.5)');
  const bounds = `ERR (1 <= capacity <= ${MAX_BLOOM_CAPACITY})`;
  const capacity = numberOf(args[3], 1, MAX_BLOOM_CAPACITY, bounds);
  const options = optionsOf(args, 4, { NONSCALING: 0, EXPANSION: 1 });
  if (options.has('EXPANSION')) {
    const given = options.get('EXPANSION')!;
    numberOf(given, EXPANSION, EXPANSION, `ERR only the expansion ${EXPANSION} is supported`);
  }

  const settings = { capacity, error, ...(options.has('NONSCALING') && { fixed: true }) };
  return write([bloomReserve(namespace, keyOf(args[1]!), settings)], ([result]) => {
    if (expectResult(result, 'stored', 'conflict').status === 'stored') return OK;
    throw failure('ERR item exists');
  });
}

function addCommand(summary: string, isMany: boolean): RedisCommand {
  return onFilter('write', isMany ? -3 : 3, summary, ([, key, ...elements], { namespace }) =>
    write([bloomAdd(namespace, keyOf(key!), elements)], ([result]) => {
      const { added } = expectResult(result, 'added');
      return isMany ? added : added[0]!;
    }),
  );
}

function existsCommand(summary: string, isMany: boolean): RedisCommand {
  return onFilter('read', isMany ? -3 : 3, summary, ([, key, ...elements], { namespace }) =>
    read([bloomHas(namespace, keyOf(key!), elements) as KvQuery], ([result]) => {
      const { contained } = expectResult(result, 'contained');
      return isMany ? contained : contained[0]!;
    }),
  );
}

const INFO_FIELDS: ReadonlyMap<string, readonly [string, (facts: KvBloomFacts) => Reply]> = new Map(
  [
    ['CAPACITY', ['Capacity', ({ capacity }: KvBloomFacts) => capacity]],
    ['SIZE', ['Size', ({ bytes }) => bytes]],
    ['FILTERS', ['Number of filters', ({ layers }) => layers]],
    ['ITEMS', ['Number of items inserted', ({ items }) => items]],
    ['EXPANSION', ['Expansion rate', ({ options }) => (options.fixed ? null : EXPANSION)]],
  ],
);

function planInfo(args: Arguments, { namespace }: RedisSession): Plan {
  const field = args.length === 2 ? null : INFO_FIELDS.get(upperCase(args[2]));
  if (args.length > 3 || field === undefined) throw failure('ERR Invalid information value');
  return read([bloomInfo(namespace, keyOf(args[1]!))], ([result]) => {
    const found = expectResult(result, 'bloom', 'missing');
    if (found.status === 'missing') throw failure('ERR not found');
    if (field !== null) return [field[1](found)];
    return new Map([...INFO_FIELDS.values()].map(([name, of]) => [name, of(found)]));
  });
}
