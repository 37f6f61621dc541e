/**
 * The workload `ring`: rings of vnodes on the built-in state machine. Clients set their size, add
 * and remove nodes, and read them. The ring model, which places one vnode at a time, checks every
 * answer (all vnodes of each node, every relocation).
 */
import {
  type RingMoves,
  type RingNodes,
  ring as ringModel,
} from '../../../packages/check/src/index.ts';
import {
  KvMachine,
  type KvResult,
  type KvRing,
  ring,
  ringAdd,
  ringRemove,
  ringSize,
} from '../../../packages/kv/src/index.ts';
import type { UserDraw, UserOperation, UserSystem } from '../machine/system.ts';
import type { WorkloadPlan } from '../plan/plan.ts';

const NAMESPACE = 'rings';
const SIZES = [1, 3, 8, 16, 32];
const STRATEGIES = ['continuous', 'minimal'] as const;
/** The node names. There are few, so that the same ones are added and removed repeatedly. */
const NODES = ['n1', 'n2', 'n3', 'n4', 'n5', 'n6'];

export function ringSystem({ mix }: WorkloadPlan): UserSystem {
  const { add = 3, remove = 2, get } = mix;
  // Independent of the mix, since other operations have little effect before rings exist.
  const weights = { nodes: get, size: 1, add, remove };
  return {
    machine: () => new KvMachine(),
    model: ringModel(),
    workload: () => ({ next: (draw) => operation(draw.weighted(weights), draw) }),
  };
}

function operation(f: 'nodes' | 'size' | 'add' | 'remove', draw: UserDraw): UserOperation {
  const name = draw.key();
  const node = draw.pick(NODES);
  switch (f) {
    case 'nodes':
      return { f, input: { ring: name }, query: ring(NAMESPACE, name), output: nodesOf };
    case 'size': {
      const [size, strategy] = [draw.pick(SIZES), draw.pick(STRATEGIES)];
      const command = ringSize(NAMESPACE, name, size, strategy);
      return { f, input: { ring: name, size, strategy }, command, output: isRing };
    }
    case 'add':
      return { f, input: { ring: name, node }, command: ringAdd(NAMESPACE, name, node), output };
    case 'remove':
      return { f, input: { ring: name, node }, command: ringRemove(NAMESPACE, name, node), output };
  }
}

function isRing(answer: unknown): boolean {
  return (answer as KvResult).status === 'ring';
}

function nodesOf(answer: unknown): RingNodes | null {
  const result = answer as KvResult;
  return result.status === 'ring' ? listed(result.ring) : null;
}

function output(answer: unknown): { nodes: RingNodes; moves: RingMoves } | null {
  const result = answer as KvResult;
  if (result.status !== 'ring') return null;
  const moves = result.relocations.map(
    ({ source, destination, vnodes }) => [source, destination, vnodes] as const,
  );
  return { nodes: listed(result.ring), moves };
}

function listed({ nodes }: KvRing): RingNodes {
  return nodes.map(({ id, vnodes }) => [id, vnodes] as const);
}
