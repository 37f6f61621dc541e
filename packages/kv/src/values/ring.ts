/**
 * Places the vnodes of a ring, 0 to size - 1, on nodes. Once there is a node, each vnode belongs to
 * exactly one, and every node has floor(size / n) vnodes or one more. The strategy `continuous`
 * gives blocks in the order of the nodes, the first size mod n nodes having one more, so that size
 * and nodes determine the placement. The strategy `minimal` moves only the vnodes that an even
 * distribution forces to move.
 *
 * The result is deterministic: it depends only on loads and order.
 */
import { decodeOrThrow, encode } from '../../../codec/src/index.ts';
import type { KvRingStrategy } from '../contract/command.ts';
import type { KvRelocation, KvRing } from '../contract/result.ts';
import type { Content } from '../storage/table.ts';

export interface RingChange {
  readonly ring: KvRing;
  readonly relocations: readonly KvRelocation[];
}

const STRATEGIES: readonly KvRingStrategy[] = ['continuous', 'minimal'];

export function emptyRing(size: number, strategy: KvRingStrategy): KvRing {
  return { size, strategy, nodes: [] };
}

/** Returns the ring unchanged if it has the node already. */
export function addNode(ring: KvRing, node: string): RingChange {
  if (ring.nodes.some(({ id }) => id === node)) return { ring, relocations: [] };
  const ids = [...ring.nodes.map(({ id }) => id), node];
  return changed(ring, ids, ring.strategy === 'minimal' ? addMinimal : continuous);
}

/**
 * Returns the ring unchanged if it does not have the node. Without nodes, the vnodes belong to
 * nobody.
 */
export function removeNode(ring: KvRing, node: string): RingChange {
  const ids = ring.nodes.map(({ id }) => id).filter((id) => id !== node);
  if (ids.length === ring.nodes.length) return { ring, relocations: [] };
  return changed(ring, ids, ring.strategy === 'minimal' ? removeMinimal : continuous);
}

/** Vnodes in ascending order, by node id. */
type Placement = Map<string, number[]>;
type Strategy = (ring: KvRing, ids: readonly string[]) => Placement;

function changed(ring: KvRing, ids: readonly string[], place: Strategy): RingChange {
  const placement = place(ring, ids);
  const nodes = ids.map((id) => ({ id, vnodes: placement.get(id)! }));
  return { ring: { ...ring, nodes }, relocations: relocationsOf(ring, placement) };
}

/** Blocks in the order of the nodes. */
function continuous({ size }: KvRing, ids: readonly string[]): Placement {
  const placement: Placement = new Map();
  const [least, more] = [Math.floor(size / ids.length), size % ids.length];
  let vnode = 0;
  ids.forEach((id, position) => {
    const count = least + (position < more ? 1 : 0);
    placement.set(
      id,
      Array.from({ length: count }, (_, i) => vnode + i),
    );
    vnode += count;
  });
  return placement;
}

/**
 * Gives the new node, last in `ids`, floor(size / n) vnodes: the fewest that keep the ring
 * balanced. Each is taken from the most loaded node, the later one on a tie.
 */
function addMinimal({ size, nodes }: KvRing, ids: readonly string[]): Placement {
  const newcomer: number[] = [];
  const placement: Placement = new Map(nodes.map(({ id, vnodes }) => [id, [...vnodes]]));
  if (nodes.length === 0) newcomer.push(...Array.from({ length: size }, (_, vnode) => vnode));
  else {
    for (let wanted = Math.floor(size / ids.length); wanted > 0; wanted -= 1) {
      newcomer.push(mostLoaded(placement).pop()!);
    }
  }
  placement.set(
    ids.at(-1)!,
    newcomer.sort((a, b) => a - b),
  );
  return placement;
}

/**
 * Moves only the vnodes of the removed node, each to the least loaded node, the earlier one on a
 * tie.
 */
function removeMinimal({ nodes }: KvRing, ids: readonly string[]): Placement {
  const staying = new Set(ids);
  const placement: Placement = new Map();
  let orphans: readonly number[] = [];
  for (const { id, vnodes } of nodes) {
    if (staying.has(id)) placement.set(id, [...vnodes]);
    else orphans = vnodes;
  }
  if (ids.length === 0) return placement;
  for (const vnode of orphans) leastLoaded(placement).push(vnode);
  for (const vnodes of placement.values()) vnodes.sort((a, b) => a - b);
  return placement;
}

function mostLoaded(placement: Placement): number[] {
  let most: number[] = [];
  for (const vnodes of placement.values()) if (vnodes.length >= most.length) most = vnodes;
  return most;
}

function leastLoaded(placement: Placement): number[] {
  let least: number[] | null = null;
  for (const vnodes of placement.values()) {
    if (least === null || vnodes.length < least.length) least = vnodes;
  }
  return least!;
}

/**
 * Ordered by source, in the old order of nodes, then by destination, in the order in which it
 * receives them.
 */
function relocationsOf({ nodes, size }: KvRing, placement: Placement): KvRelocation[] {
  const owners = new Array<string>(size);
  for (const [id, vnodes] of placement) for (const vnode of vnodes) owners[vnode] = id;
  const relocations: KvRelocation[] = [];
  for (const { id: source, vnodes } of nodes) {
    const moved = new Map<string, number[]>();
    for (const vnode of vnodes) {
      const destination = owners[vnode];
      if (destination === undefined || destination === source) continue;
      const known = moved.get(destination);
      if (known === undefined) moved.set(destination, [vnode]);
      else known.push(vnode);
    }
    for (const [destination, given] of moved) {
      relocations.push({ source, destination, vnodes: given });
    }
  }
  return relocations;
}

// --- bytes

/**
 * Encodes [size, strategy, [[id, [first, length, first, length, ...]] ...]]: vnodes as runs. A
 * continuous ring has one run for each node.
 */
export function ringContent({ size, strategy, nodes }: KvRing): Content {
  const rows = nodes.map(({ id, vnodes }) => [id, runsOf(vnodes)]);
  const bytes = encode([size, STRATEGIES.indexOf(strategy), rows]);
  return { type: 'ring', bytes, pages: null };
}

export function ringOf({ bytes }: Content): KvRing {
  const [size, strategy, rows] = decodeOrThrow(bytes) as [number, number, [string, number[]][]];
  const nodes = rows.map(([id, runs]) => ({ id, vnodes: vnodesOf(runs) }));
  return { size, strategy: STRATEGIES[strategy]!, nodes };
}

function runsOf(vnodes: readonly number[]): number[] {
  const runs: number[] = [];
  for (let i = 0; i < vnodes.length;) {
    const first = vnodes[i]!;
    let length = 1;
    while (vnodes[i + length] === first + length) length += 1;
    runs.push(first, length);
    i += length;
  }
  return runs;
}

function vnodesOf(runs: readonly number[]): number[] {
  const vnodes: number[] = [];
  for (let i = 0; i < runs.length; i += 2) {
    for (let n = 0; n < runs[i + 1]!; n += 1) vnodes.push(runs[i]! + n);
  }
  return vnodes;
}
