/**
 * Rings of vnodes, one partition per ring. Nodes are [id, ascending vnodes], in the order in which
 * they were added. Operations, as input -> output:
 * - size: {ring, size, strategy} -> whether it created the ring; false if it exists
 * - add, remove: {ring, node} -> {nodes, moves} afterwards, or null if there is no such ring
 * - nodes: {ring} -> the nodes, or null
 *
 * A system that does not report moves returns only the nodes from add and remove. `moves` are
 * [from, to, ascending vnodes], sorted by the source's old position, then by first vnode. Adding an
 * existing node or removing an absent one moves nothing.
 *
 * The model demands the exact placement: one that accepted any even distribution would miss a
 * member that breaks ties differently. It moves one vnode at a time, as documented:
 * - `continuous` (uring's): each node in turn passes its highest vnodes to the next until it is
 *   within its quota, floor(size / n), plus one for the first size mod n nodes. On a removal, all
 *   vnodes first return to the first node.
 * - `minimal`: a new node repeatedly takes the highest vnode of the most loaded node (the last on a
 *   tie). A removed node's vnodes go to the least loaded node.
 */
import { canonical, equal } from '../canonical.ts';
import type { Model } from '../history.ts';
import { type Box, defineModel, type OperationRule } from './define.ts';

export type RingNodes = readonly (readonly [id: string, vnodes: readonly number[]])[];
export type RingMoves = readonly (readonly [from: string, to: string, vnodes: readonly number[]])[];
export interface RingState {
  readonly size: number;
  readonly strategy: 'continuous' | 'minimal';
  readonly nodes: RingNodes;
}

interface RingInput {
  readonly ring: string;
}
interface SizeInput extends RingInput, Pick<RingState, 'size' | 'strategy'> {}
interface NodeInput extends RingInput {
  readonly node: string;
}

type State = RingState | null;
type Lists = [id: string, vnodes: number[]][];

const isNull = (output: unknown): boolean => output === null;

const RULES: Readonly<Record<string, OperationRule<State>>> = {
  size: {
    readOnly: (output) => output === false,
    apply: (state, { size, strategy }: SizeInput) =>
      state === null
        ? { state: { size, strategy, nodes: [] }, output: true }
        : { state, output: false },
  },
  add: {
    readOnly: isNull,
    apply: (state, { node }: NodeInput) => changed(state, node, 'add'),
    matches: matchesReported,
  },
  remove: {
    readOnly: isNull,
    apply: (state, { node }: NodeInput) => changed(state, node, 'remove'),
    matches: matchesReported,
  },
  nodes: {
    readOnly: true,
    apply: (state) => ({ state, output: state === null ? null : state.nodes }),
  },
};

/** Rings: size, add, remove, nodes. */
export function ring(): Model<Box<State>> {
  return defineModel<State>({
    name: 'ring',
    initial: null,
    operations: RULES,
    partition: ({ ring: name }: RingInput) => canonical(name),
  });
}

function changed(state: State, node: string, how: 'add' | 'remove') {
  if (state === null) return { state, output: null };
  const { nodes, moves } = placeAnew(state, node, how);
  return { state: { ...state, nodes }, output: { nodes, moves } };
}

function matchesReported(observed: unknown, answered: unknown): boolean {
  if (!Array.isArray(observed)) return equal(observed, answered);
  return answered !== null && equal(observed, (answered as { nodes: RingNodes }).nodes);
}

/** Computes the nodes of a ring, and the vnodes that move, after a node is added or removed. */
export function placeAnew(
  state: RingState,
  node: string,
  how: 'add' | 'remove',
): { readonly nodes: RingNodes; readonly moves: RingMoves } {
  const exists = state.nodes.some(([id]) => id === node);
  if (exists === (how === 'add')) return { nodes: state.nodes, moves: [] };
  const lists: Lists = state.nodes.map(([id, vnodes]) => [id, [...vnodes]]);
  if (how === 'add') add(state, lists, node);
  else removeNode(state, lists, node);
  for (const [, vnodes] of lists) ascending(vnodes);
  return { nodes: lists, moves: movesBetween(state.nodes, lists) };
}

function add({ size, strategy }: RingState, lists: Lists, node: string): void {
  const newcomer: number[] = [];
  lists.push([node, newcomer]);
  if (lists.length === 1) {
    for (let vnode = 0; vnode < size; vnode += 1) newcomer.push(vnode);
  } else if (strategy === 'continuous') shift(size, lists);
  else {
    const givers = lists.slice(0, -1);
    for (let wanted = Math.floor(size / lists.length); wanted > 0; wanted -= 1) {
      const most = Math.max(...givers.map(([, vnodes]) => vnodes.length));
      const [, giver] = givers.filter(([, vnodes]) => vnodes.length === most).at(-1)!;
      newcomer.push(ascending(giver).pop()!);
    }
  }
}

function removeNode({ size, strategy }: RingState, lists: Lists, node: string): void {
  const position = lists.findIndex(([id]) => id === node);
  const orphans = lists[position]![1];
  lists.splice(position, 1);
  if (lists.length === 0) return;
  if (strategy === 'continuous') {
    for (const [, vnodes] of lists.slice(1)) lists[0]![1].push(...vnodes.splice(0));
    lists[0]![1].push(...orphans);
    shift(size, lists);
    return;
  }
  for (const vnode of orphans) {
    const least = Math.min(...lists.map(([, vnodes]) => vnodes.length));
    lists.find(([, vnodes]) => vnodes.length === least)![1].push(vnode);
  }
}

function shift(size: number, lists: Lists): void {
  lists.forEach(([, vnodes], position) => {
    const quota = Math.floor(size / lists.length) + (position < size % lists.length ? 1 : 0);
    ascending(vnodes);
    while (vnodes.length > quota) lists[position + 1]![1].push(vnodes.pop()!);
  });
}

function movesBetween(before: RingNodes, after: RingNodes): RingMoves {
  const moves: [string, string, number[]][] = [];
  for (const [from, had] of before) {
    const given: typeof moves = [];
    for (const [to, has] of after) {
      const vnodes = had.filter((vnode) => to !== from && has.includes(vnode));
      if (vnodes.length > 0) given.push([from, to, vnodes]);
    }
    moves.push(...given.sort((a, b) => a[2][0]! - b[2][0]!));
  }
  return moves;
}

function ascending(vnodes: number[]): number[] {
  return vnodes.sort((a, b) => a - b);
}
