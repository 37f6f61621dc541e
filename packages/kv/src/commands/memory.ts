/**
 * Bounds the memory that the commands of one log entry may take, from the commands alone: the state
 * may change before they are applied. A member reserves that much before it logs the entry. Most
 * commands take about their own size, but a few bytes can fill a filter, or return a whole ring.
 */
import { MAX_APPENDED_BYTES, MAX_RING_NODES, MAX_SCAN_LIMIT } from '../contract/command.ts';
import { MOST_BLOOM_HASHES } from '../values/bloom.ts';

const KIB = 1024;
/** The objects of a new key, of its namespace and of the command's result. */
const COMMAND_BYTES = 1.5 * KIB;
/** A page of a sketch with its objects, if it is alone in its part of the tree. */
const PAGE_BYTES = 2 * KIB;
/** A snapshot has a byte for each page of the largest filter. */
const EMPTY_BLOOM_BYTES = 33 * KIB;
const FULL_BLOOM_BYTES = 42 * KIB * KIB;
const HYPERLOGLOG_BYTES = 24 * KIB;
/** The vnodes of the largest ring, in the result and in its relocations. */
const VNODES_BYTES = 640 * KIB;
/** The copies of a node's name: in the ring, the result and the relocations, each also encoded. */
const NAME_COPIES = 8;
/** A page of keys counts this much for each. Its size is also bounded by that of the state. */
const LISTED_KEY_BYTES = KIB;

/** `commands` may be anything; malformed ones are left to the code that validates them. */
export function mostBytesOf(commands: readonly unknown[]): number {
  let sum = 0;
  // Outside a transaction, a new version of a filter replaces the previous one at once.
  let filters: Map<string, number> | undefined;
  for (const command of commands) {
    if (!Array.isArray(command)) continue;
    const [name, namespace, key] = command as unknown[];
    if (name === 'transact') sum += mostBytesOfSteps(key);
    else if (name === 'bloomAdd' && typeof namespace === 'string' && typeof key === 'string') {
      filters ??= new Map();
      const before = filters.get(`${namespace}\0${key}`) ?? 0;
      const after = Math.min(before + mostBytesOfCommand(command), FULL_BLOOM_BYTES);
      filters.set(`${namespace}\0${key}`, after);
      sum += COMMAND_BYTES + after - before;
    } else sum += mostBytesOfCommand(command);
  }
  return sum;
}

/** The draft of a transaction keeps the value of each step until the last has succeeded. */
function mostBytesOfSteps(steps: unknown): number {
  let sum = COMMAND_BYTES;
  for (const step of Array.isArray(steps) ? steps : []) {
    if (!Array.isArray(step)) continue;
    sum += mostBytesOfCommand(step) + (step[0] === 'append' ? MAX_APPENDED_BYTES : 0);
  }
  return sum;
}

function mostBytesOfCommand([name, namespace, key, operand]: readonly unknown[]): number {
  const own = COMMAND_BYTES + 2 * (lengthOf(namespace) + lengthOf(key));
  switch (name) {
    case 'bloomReserve':
      return own + EMPTY_BLOOM_BYTES;
    case 'bloomAdd': {
      const pages = lengthOf(operand) * MOST_BLOOM_HASHES;
      return own + Math.min(EMPTY_BLOOM_BYTES + pages * PAGE_BYTES, FULL_BLOOM_BYTES);
    }
    case 'bloomMerge':
      return own + FULL_BLOOM_BYTES;
    case 'hllAdd':
    case 'hllMerge':
      return own + HYPERLOGLOG_BYTES;
    case 'ring':
    case 'ringAdd':
    case 'ringRemove':
      // The other nodes are assumed to have names like this one.
      return own + VNODES_BYTES + MAX_RING_NODES * NAME_COPIES * lengthOf(operand);
    case 'keys':
      return own + LISTED_KEY_BYTES * (isLimit(operand) ? operand : 0);
    default:
      return own;
  }
}

const lengthOf = (value: unknown): number =>
  typeof value === 'string' || Array.isArray(value) ? value.length : 0;

const isLimit = (value: unknown): value is number =>
  typeof value === 'number' && value > 0 && value <= MAX_SCAN_LIMIT;
