/** The classes of faults that a seed may choose for a protocol or for programs. */

import type { Fault } from '../engine/fault.ts';
import type { SimulatedPrograms } from '../engine/programs.ts';
import { classesOf, faultsFor, KNOB_CLASSES, KNOB_GROUPS } from '../faults/index.ts';
import { DRAWN_SITES } from '../faults/sites.ts';
import { downLimitOf, lossLimitOf, UNBOUNDED_CLOCKS } from './assumptions.ts';
import { isProtocol } from './contract.ts';
import type { Protocol } from './protocol.ts';
import { roleOf, rosterOf, sizesOf } from './roster.ts';

/** The facts about members that the choice of faults depends on. */
export type Peers = Pick<
  Protocol,
  'members' | 'messages' | 'leads' | 'faults' | 'without' | 'mayLose' | 'clockDriftBound'
>;

const KNOBS: readonly string[] = ['network', 'clock', 'disk'];

/** These variants need a Raft member, although their faults do not. */
const RAFT_VARIANTS: readonly string[] = [
  ...DRAWN_SITES.filter((site) => site !== 'persist-pending').map((site) => `crash:${site}`),
  'disk-error:read',
];

/** Whoever excludes one of these conditions also means the others that bring it about. */
const CAUSES: ReadonlyMap<string, readonly string[]> = new Map([
  ['drop', ['corrupt', 'truncate', 'capacity']],
  ['duplicate', ['old-messages']],
  ['reorder', ['old-messages']],
]);

const needing = (need: Fault['needs']): string[] =>
  faultsFor('protocol').flatMap(({ name, needs }) => (needs === need ? name : []));

/**
 * Programs have no messages and no leader that faults could know, and crash at any moment. With
 * `areRestarted`, operators stop them and start them again.
 */
export function peersOf(
  { machines, hasClient = true }: SimulatedPrograms,
  areRestarted: boolean,
): Peers {
  const faults = areRestarted ? ['SIGTERM'] : [];
  const without = ['crash:persist-pending', ...(hasClient ? [] : needing('clients'))];
  return { members: machines.length, messages: [], without, faults };
}

export function hasClients(peers: Peers): boolean {
  return !isProtocol(peers) || peers.workload !== undefined;
}

export function classesFor(peers: Peers): ReadonlySet<string> {
  const { faults = [], without = [], mayLose = 0, leads, messages } = peers;
  const excluded = without.flatMap((name) => [name, ...(CAUSES.get(name) ?? [])]);
  const never = new Set([
    ...excluded.flatMap((name) => [name, `network:${name}`]),
    ...RAFT_VARIANTS,
    ...(messages.length === 0 ? ['partition:by-type', 'old-messages'] : []),
    ...(leads === undefined ? ['partition:isolate-leader'] : []),
    ...(mayLose === 0 ? needing('loss') : []),
    ...(isProtocol(peers) ? impossibleIn(peers) : []),
  ]);
  const isAllowed = (...names: string[]): boolean => !names.some((name) => never.has(name));
  return new Set([
    ...KNOB_CLASSES.filter(
      (knob) => KNOBS.includes(KNOB_GROUPS[knob]) && isAllowed(knob, KNOB_GROUPS[knob]),
    ),
    ...faultsFor('protocol').flatMap((fault) => {
      const classes = fault.name === 'own' ? faults.map((name) => `own:${name}`) : classesOf(fault);
      return classes.filter((name) => isAllowed(name, fault.name, fault.group));
    }),
  ]);
}

/** The faults that the protocol's sizes and assumptions leave no room for. */
function impossibleIn(protocol: Protocol): string[] {
  const size = sizesOf(protocol).at(-1)!;
  const roster = rosterOf(protocol, size);
  const members = roster.members.map((name) => ({ role: roleOf(roster, name) }));
  const crashing = members.filter((one) => downLimitOf(protocol, members, one).limit > 0);
  const mayLose = crashing.some(({ role }) => lossLimitOf(protocol, role) > 0);
  return [
    ...(hasClients(protocol) ? [] : needing('clients')),
    ...(size < 2 ? [...needing('peers'), 'amnesia'] : []),
    ...(size < 3 ? ['partition:bridge'] : []),
    ...(size < 4 ? ['partition:majorities-ring'] : []),
    ...(crashing.length > 0 ? [] : ['crash', 'crash-all', ...needing('files')]),
    ...(mayLose ? [] : needing('loss')),
    ...(protocol.clockDriftBound === undefined ? [] : UNBOUNDED_CLOCKS),
    ...(protocol.clockDriftBound === 0 ? ['clock-drift', 'clock-skew'] : []),
  ];
}
