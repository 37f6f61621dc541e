/**
 * Messages between some members are lost for a while, in the patterns that are known to break
 * distributed systems. Each pattern cuts links between an inner and an outer side; `inbound` cuts
 * only messages to the inner side, `outbound` only those from it, and `types` only these message
 * types. Must stay recoverable: only messages are lost, and healing removes exactly the blocks of
 * this fault.
 */

import { z } from 'zod';
import type { PeerMessage } from '../../../packages/core/src/index.ts';
import { CLIENTS, described, type FaultWorld } from '../engine/fault.ts';
import { PEER_TYPES } from '../engine/link.ts';
import type { MemberView } from '../plan/observer.ts';
import type { Draw } from '../time/random.ts';
import type { Text } from '../violations/text.ts';
import { join, msg } from '../violations/text.ts';
import { defineFault, together } from './define.ts';
import { isNamed, memberName, names, resolve, target } from './target.ts';

export const SHAPES = [
  'split',
  'half',
  'isolate',
  'isolate-leader',
  'minority-third',
  'majorities-ring',
  'bridge',
  'random-pair',
  'clients-cut-off',
] as const;
export const DIRECTIONS = ['symmetric', 'inbound', 'outbound'] as const;

const schema = z
  .strictObject({
    shape: z.enum([...SHAPES, 'groups']).optional(),
    /** The target of `isolate` and `clients-cut-off`. */
    target: target().optional(),
    /** Short forms: isolate the target inbound, outbound, or in both directions. */
    into: target().optional(),
    from: target().optional(),
    around: target().optional(),
    /** Explicit groups that cannot reach each other; members in no group reach everyone. */
    groups: z.array(z.array(memberName()).min(1)).min(2).optional(),
    direction: z.enum(DIRECTIONS).default('symmetric'),
    /** For a user's protocol: its own message types. */
    types: z
      .array(z.union([z.enum(PEER_TYPES), z.string()]))
      .min(1)
      .optional(),
    /** Whether clients also belong to the outer side. */
    clients: z.boolean().default(false),
  })
  .transform(({ into, from, around, ...rest }) => {
    const isolated = into ?? from ?? around;
    const direction =
      into !== undefined ? 'inbound' : from !== undefined ? 'outbound' : rest.direction;
    if (isolated !== undefined) {
      return { ...rest, shape: 'isolate' as const, target: isolated, direction };
    }
    return {
      ...rest,
      shape: rest.shape ?? (rest.groups ? ('groups' as const) : ('split' as const)),
    };
  });
type FaultParameters = z.output<typeof schema>;
type Side = readonly MemberView[];

export const partition = defineFault({
  name: 'partition',
  group: 'partition',
  needs: ['peers'],
  needsWith: {
    types: ['types'],
    'by-type': ['types'],
    clients: ['simulation'],
    'clients-cut-off': ['simulation'],
  },
  summary: 'members do not reach each other, in one direction or both, for all messages or some',
  schema,
  main: 'shape',
  variants: [...SHAPES, 'inbound', 'outbound', 'by-type'],
  window: [400_000, 4_000_000],
  draw(draw, variant = draw.pick('variant', SHAPES)): FaultParameters {
    const shaped = (SHAPES as readonly string[]).includes(variant);
    const shape = shaped ? (variant as (typeof SHAPES)[number]) : draw.pick('shape', SHAPES);
    return {
      shape,
      ...(shape === 'isolate'
        ? { target: draw.pick('target', ['random', 'leader', 'follower']) }
        : {}),
      direction:
        variant === 'inbound' || variant === 'outbound'
          ? variant
          : draw.pick('direction', [...DIRECTIONS, 'symmetric', 'symmetric']),
      ...(variant === 'by-type' ? { types: drawTypes(draw) } : {}),
      clients: draw.chance('clients', 200_000),
    };
  },
  inject(world, parameters, draw) {
    const cuts = cutsOf(world, parameters, draw);
    if (cuts.length === 0) return null;

    const heals = cuts.flatMap((cut) => blockLinks(world, cut, parameters));
    if (heals.length === 0) return null;

    return {
      heal: together(heals),
      classes: classesOf(parameters),
      ...described(describe(parameters, cuts, world.hasClients !== false)),
    };
  },
});

interface Cut {
  readonly inner: Side;
  readonly outer: Side;
  readonly clients: boolean;
}

/** Blocks the links across a cut, and returns a function for each link that heals it. */
function blockLinks(
  world: FaultWorld,
  { inner, outer, clients }: Cut,
  { direction, types }: Pick<FaultParameters, 'direction' | 'types'>,
): (() => void)[] {
  const others = outer.map((member) => member.id);
  if (clients) others.push(CLIENTS);
  const heals: (() => void)[] = [];
  for (const { id } of inner) {
    for (const other of others) {
      if (direction !== 'outbound') heals.push(world.block(other, id, types));
      if (direction !== 'inbound') heals.push(world.block(id, other, types));
    }
  }
  return heals;
}

/** Cuts these members off from all other members. Returns a function that heals the cut. */
export function isolate(world: FaultWorld, inner: Side): () => void {
  const outer = world.members.filter((member) => !inner.includes(member));
  return together(blockLinks(world, { inner, outer, clients: false }, { direction: 'symmetric' }));
}

function cutsOf(world: FaultWorld, parameters: FaultParameters, draw: Draw): Cut[] {
  const all = world.current;
  const clients = parameters.clients;
  const around = (inner: Side): Cut[] => {
    const outer = all.filter((member) => !inner.includes(member));
    return inner.length === 0 || (outer.length === 0 && !clients)
      ? []
      : [{ inner, outer, clients }];
  };

  switch (parameters.shape) {
    case 'groups':
      return cutGroups(world, parameters.groups ?? []);
    case 'isolate':
      return around(resolve(world, parameters.target ?? 'random', draw));
    case 'isolate-leader':
      return around(resolve(world, 'leader', draw));
    case 'clients-cut-off': {
      const inner = resolve(world, parameters.target ?? 'all', draw);
      return inner.length === 0 ? [] : [{ inner, outer: [], clients: true }];
    }
    case 'split': {
      const size = all.length < 2 ? 0 : draw.between('size', 1, all.length - 1);
      return around(draw.shuffle('side', all).slice(0, size));
    }
    case 'half':
      return around(draw.shuffle('side', all).slice(0, Math.floor(all.length / 2)));
    case 'minority-third':
      return around(draw.shuffle('side', all).slice(0, Math.ceil(all.length / 3)));
    case 'random-pair': {
      const [one, other] = draw.shuffle('pair', all);
      return one && other ? [{ inner: [one], outer: [other], clients: false }] : [];
    }
    case 'bridge':
      return cutBridge(draw.shuffle('order', all));
    case 'majorities-ring':
      return cutRing(draw.shuffle('order', all));
  }
}

function cutGroups(world: FaultWorld, groups: readonly (readonly string[])[]): Cut[] {
  const sides = groups.map((group) =>
    world.members.filter(
      (member) => group.some((word) => isNamed(member, word)) && member.status !== 'gone',
    ),
  );
  const cuts: Cut[] = [];
  sides.forEach((inner, index) => {
    for (const outer of sides.slice(index + 1)) cuts.push({ inner, outer, clients: false });
  });
  return cuts;
}

/** Two halves that cannot reach each other, and one member that reaches both. */
function cutBridge(order: Side): Cut[] {
  if (order.length < 3) return [];
  const half = Math.floor((order.length - 1) / 2);
  return [{ inner: order.slice(1, 1 + half), outer: order.slice(1 + half), clients: false }];
}

/**
 * Every member reaches a majority, but no two reach the same one: neighbours on a ring, up to half
 * a majority away (needs four members).
 */
function cutRing(order: Side): Cut[] {
  const size = order.length;
  const majority = Math.floor(size / 2) + 1;
  const reach = Math.ceil((majority - 1) / 2);
  const cuts: Cut[] = [];
  for (let left = 0; left < size; left += 1) {
    for (let right = left + 1; right < size; right += 1) {
      const distance = Math.min(right - left, size - right + left);
      const inner = order[left];
      const outer = order[right];
      if (distance > reach && inner && outer) {
        cuts.push({ inner: [inner], outer: [outer], clients: false });
      }
    }
  }
  return cuts;
}

/** Drops one kind of exchange of the protocol: all its messages, or only requests or replies. */
function drawTypes(draw: Draw): PeerMessage['type'][] {
  return [
    ...draw.pick<readonly PeerMessage['type'][]>('types', [
      ['AppendEntries'],
      ['AppendEntriesReply'],
      ['RequestVote', 'PreVote'],
      ['RequestVoteReply', 'PreVoteReply'],
      ['InstallSnapshot'],
      ['InstallSnapshotReply'],
      ['AppendEntries', 'InstallSnapshot'],
      ['TimeoutNow'],
      ['ReadIndex', 'ReadIndexReply'],
    ]),
  ];
}

function classesOf(parameters: FaultParameters): string[] {
  const classes = parameters.shape === 'groups' ? [] : [`partition:${parameters.shape}`];
  if (parameters.direction !== 'symmetric') classes.push(`partition:${parameters.direction}`);
  if (parameters.types !== undefined) classes.push('partition:by-type');
  return classes.length > 0 ? classes : ['partition'];
}

function describe(parameters: FaultParameters, cuts: readonly Cut[], hasClients: boolean): Text {
  if (!hasClients && cuts.every(({ outer }) => outer.length === 0))
    return msg`nothing is lost, since there are no clients to cut off from ${names(cuts.flatMap(({ inner }) => inner))}`;
  const what = parameters.types === undefined ? 'messages' : parameters.types.join(' and ');
  const between = cuts.map(({ inner, outer, clients }) => {
    const far = [
      ...(outer.length > 0 ? [names(outer)] : []),
      ...(clients && hasClients ? ['all clients'] : []),
    ];
    const other = join(far, ' and ');
    if (parameters.direction === 'inbound') return msg`from ${other} to ${names(inner)}`;
    if (parameters.direction === 'outbound') return msg`from ${names(inner)} to ${other}`;
    return msg`between ${names(inner)} and ${other}`;
  });
  return msg`${what} ${join(between)} are lost`;
}
