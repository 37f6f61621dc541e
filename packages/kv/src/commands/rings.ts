/** Commands on rings. values/ring.ts computes the placement that they store and return. */
import {
  type KvRingAdd,
  type KvRingRemove,
  type KvRingSize,
  MAX_RING_NODES,
} from '../contract/command.ts';
import type { KvResult } from '../contract/result.ts';
import { type Entry, NEVER } from '../storage/table.ts';
import { assertType, Refusal } from '../values/refusal.ts';
import { addNode, emptyRing, removeNode, ringContent, ringOf } from '../values/ring.ts';
import { type CommandEnv, MISSING } from './writes.ts';

/**
 * Creates a ring. Its size is set once; a second attempt conflicts and returns the current ring.
 */
export function sizeRing(command: KvRingSize, { keys, answers, context }: CommandEnv): KvResult {
  const [, namespace, name, size, strategy = 'continuous'] = command;
  const existing = keys.find(namespace, name);
  if (existing !== undefined) {
    assertType(existing, 'ring');
    return { status: 'conflict', current: answers.item(existing) };
  }

  const ring = emptyRing(size, strategy);
  const content = ringContent(ring);
  const event = { change: 'sized' } as const;
  const { revision } = keys.write('ring', namespace, name, content, NEVER, context.index, event);
  return { status: 'ring', ring, relocations: [], revision };
}

export function changeRing(command: KvRingAdd | KvRingRemove, env: CommandEnv): KvResult {
  const [action, namespace, name, node] = command;
  const { keys, context } = env;
  const entry = keys.find(namespace, name);
  if (entry === undefined) return MISSING;
  assertType(entry, 'ring');

  const before = ringOf(entry);
  const { ring, relocations } =
    action === 'ringAdd' ? addNode(before, node) : removeNode(before, node);
  if (ring === before) return { status: 'ring', ring, relocations, revision: entry.revision };
  if (ring.nodes.length > MAX_RING_NODES) {
    throw new Refusal('FULL', `a ring has at most ${MAX_RING_NODES} nodes`);
  }

  const change = action === 'ringAdd' ? 'added' : 'removed';
  const event = { change, node, relocations } as const;
  const content = ringContent(ring);
  const expires = (entry as Entry).expires;
  const written = keys.write('ring', namespace, name, content, expires, context.index, event);
  return { status: 'ring', ring, relocations, revision: written.revision };
}
