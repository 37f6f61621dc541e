/**
 * An operator asks a member for an impossible membership change, or for something that only a
 * leader can do. Must stay recoverable: the member refuses, and nothing changes.
 */

import { z } from 'zod';
import type { Member, MemberChange, MemberId } from '../../../packages/core/src/index.ts';
import type { ClientRequest } from '../../../packages/replica/src/index.ts';
import type { RaftFaultWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import { msg } from '../violations/text.ts';
import { defineFault } from './define.ts';
import { currentMembers, resolveOne, target } from './target.ts';

const OTHER_DIRECTORY = 'f'.repeat(32);

const INVALID_REQUESTS = {
  'add a member that is there': ([first]) => change([{ type: 'add', member: first }]),
  'promote a voter': ([first]) => change([{ type: 'promote', id: first.id }]),
  'remove an unknown member': (_, unknown) => change([{ type: 'remove', id: unknown }]),
  'remove two voters at once': ([first, second]) =>
    second && change([first, second].map(({ id }) => ({ type: 'remove', id }))),
  'remove all voters': (voters) =>
    change(
      voters.map(({ id }) => ({ type: 'remove', id })),
      'joint',
    ),
  'remove the only voter': (voters) =>
    voters.length === 1 ? change([{ type: 'remove', id: voters[0].id }]) : undefined,
  'demote and remove a voter at once': ([{ id }]) =>
    change(
      [
        { type: 'demote', id },
        { type: 'remove', id },
      ],
      'joint',
    ),
  'turn a voter into a learner by an update': ([first]) =>
    change([{ type: 'update', member: { ...first, role: 'learner' } }]),
  'move a member to another data directory': ([first]) =>
    first.incarnation === ''
      ? undefined
      : change([{ type: 'update', member: { ...first, incarnation: OTHER_DIRECTORY } }]),
  'promote an unknown member': (_, unknown) => change([{ type: 'promote', id: unknown }]),
  'demote an unknown member': (_, unknown) => change([{ type: 'demote', id: unknown }], 'joint'),
  'update an unknown member': ([first], unknown) =>
    change([{ type: 'update', member: { ...first, id: unknown } }]),
  'demote a voter twice': ([{ id }]) =>
    change(
      [id, id].map(() => ({ type: 'demote', id })),
      'explicit',
    ),
  'add a member twice': ([first], id) =>
    change([id, id].map(() => ({ type: 'add', member: { ...first, id, role: 'learner' } }))),
  'add a member that is leaving': ([first], id) =>
    change([{ type: 'add', member: { ...first, id, role: 'leaving' } }]),
  'hand leadership to an unknown member': (_, unknown) => ({
    type: 'TransferLeadership',
    target: unknown,
  }),
} satisfies Record<
  string,
  (voters: readonly [Member, ...Member[]], unknown: MemberId) => ClientRequest | undefined
>;
type RequestName = keyof typeof INVALID_REQUESTS;
const NAMES = Object.keys(INVALID_REQUESTS) as [RequestName, ...RequestName[]];
const MALFORMED = 'make malformed changes' as const;
const ALL = 'do all that is impossible' as const;

function change(
  changes: readonly MemberChange[],
  mode: 'single' | 'joint' | 'explicit' = 'single',
): ClientRequest {
  return { type: 'ChangeMembership', changes, mode };
}

/**
 * Each has one invalid field. No frame can encode them, but an embedded member can receive them.
 */
function malformedChanges(known: Member, unknown: MemberId): ClientRequest[] {
  const fields = [
    { id: 0.5 },
    { incarnation: 'no hex digits' },
    { name: undefined },
    { name: '\ud800' },
    { peerAddress: 7400 },
    { clientAddress: null },
    { role: 'Voter' },
    { priority: 0.5 },
    { priority: undefined },
  ];
  const added = { ...known, id: unknown, role: 'learner' };
  const changes = [
    ...fields.map((field) => ({ type: 'add', member: { ...added, ...field } })),
    ...fields.map((field) => ({ type: 'update', member: { ...known, ...field } })),
    { type: 'add' },
    { type: 'remove', id: `${known.id}` },
    { type: 'delete', id: known.id },
    null,
  ];
  return [
    ...changes.map((one) => change([one as MemberChange])),
    change(undefined as never),
    change([{ type: 'update', member: known }], 'both' as never),
  ];
}

export const mistakenRequest = defineFault({
  name: 'mistaken-request',
  group: 'membership',
  needs: ['simulation', 'members'],
  summary: 'an operator sends a request that the member must refuse',
  schema: z.strictObject({
    target: target().default('leader'),
    request: z.enum([...NAMES, MALFORMED, ALL]).default(NAMES[0]),
  }),
  main: 'request',
  draw(draw) {
    return {
      target: draw.pick('target', ['leader', 'leader', 'leader', 'random']),
      request: draw.chance('all', 500_000) ? ALL : draw.pick('request', NAMES),
    };
  },
  inject(world: RaftFaultWorld, parameters, draw) {
    const member = resolveOne(world, parameters.target, draw);
    const voters = currentMembers(world).filter(({ role }) => role === 'voter');
    const [first, ...others] = draw.shuffle('voters', voters);
    if (member === null || first === undefined) return null;

    const unknown = Number.MAX_SAFE_INTEGER;
    const { request: asked } = parameters;
    const names = asked === ALL ? NAMES : asked === MALFORMED ? [] : [asked];
    const requests = names.flatMap(
      (name) => INVALID_REQUESTS[name]([first, ...others], unknown) ?? [],
    );
    const malformed = asked === ALL || asked === MALFORMED ? malformedChanges(first, unknown) : [];
    if (requests.length + malformed.length === 0) return null;

    for (const request of requests) world.ask(member.id, request);
    for (const request of malformed) world.askMalformed(member.id, request);
    return { ...described(msg`${member} is asked by mistake to ${parameters.request}`) };
  },
});
