/** The classes of faults that a seed may choose for a protocol or for programs. */

import { lacking, type Need, type Offer } from '../engine/needs.ts';
import { drawnClasses, FAULTS, KNOB_CLASSES, KNOB_GROUPS } from '../faults/index.ts';
import { PROTOCOL } from '../faults/offers.ts';
import { downLimitOf, lossLimitOf, UNBOUNDED_CLOCKS } from './assumptions.ts';
import type { Protocol } from './protocol.ts';
import { roleOf, rosterOf, sizesOf } from './roster.ts';

/** The groups of conditions that do not need Raft. */
const KNOBS: readonly string[] = ['network', 'clock', 'disk'];

/** Whoever excludes one of these conditions also means the others that bring it about. */
const CAUSES: ReadonlyMap<string, readonly string[]> = new Map([
  ['drop', ['corrupt', 'truncate', 'capacity']],
  ['duplicate', ['old-messages']],
  ['reorder', ['old-messages']],
]);

/** The conditions and faults that the offer allows, and the `own` faults, except for `without`. */
export function classesOfPeers(
  offer: Offer,
  own: readonly string[],
  without: readonly string[],
): ReadonlySet<string> {
  const isAllowed = (...names: string[]): boolean => !names.some((name) => without.includes(name));
  const ofGroups = FAULTS.flatMap(({ name, group }) => (isAllowed(group) ? [] : name));
  return new Set([
    ...KNOB_CLASSES.filter(
      (knob) => KNOBS.includes(KNOB_GROUPS[knob]) && isAllowed(knob, KNOB_GROUPS[knob]),
    ),
    ...drawnClasses(offer, [...without, ...ofGroups]),
    ...own.map((name) => `own:${name}`).filter((name) => isAllowed(name, 'own')),
  ]);
}

/** Leaves out what the protocol excludes, and what its sizes and assumptions leave no room for. */
export function classesFor(protocol: Protocol): ReadonlySet<string> {
  const { faults = [], without = [], messages, leads, workload, clockDriftBound } = protocol;
  const size = sizesOf(protocol).at(-1)!;
  const roster = rosterOf(protocol, size);
  const members = roster.members.map((name) => ({ role: roleOf(roster, name) }));
  const crashing = members.filter((one) => downLimitOf(protocol, members, one).limit > 0);
  const lacks: (Need | false)[] = [
    workload === undefined && 'clients',
    messages.length === 0 && 'types',
    size < 2 && 'peers',
    crashing.length === 0 && 'files',
    !crashing.some(({ role }) => lossLimitOf(protocol, role) > 0) && 'loss',
  ];
  const excluded = without.flatMap((name) => [name, ...(CAUSES.get(name) ?? [])]);
  return classesOfPeers(lacking(PROTOCOL, lacks), faults, [
    ...excluded.flatMap((name) => [name, `network:${name}`]),
    ...(leads === undefined ? ['partition:isolate-leader'] : []),
    ...(size < 3 ? ['partition:bridge'] : []),
    ...(size < 4 ? ['partition:majorities-ring'] : []),
    ...(crashing.length > 0 ? [] : ['crash', 'crash-all']),
    ...(clockDriftBound === undefined ? [] : UNBOUNDED_CLOCKS),
    ...(clockDriftBound === 0 ? ['clock-drift', 'clock-skew'] : []),
  ]);
}
