/** The lines that say who leads a cluster, and which feature level, machine and hosts it has. */
import type { MachineInfo } from '../../../replica/src/index.ts';
import { commandLine } from '../../../support/src/index.ts';
import type { MemberStatus } from '../../../wire/src/index.ts';
import { type ClusterView, nameOf } from './cluster-view.ts';

/** One line about the leader. */
export function title({ clusterId, leader, rows, hasMajority }: ClusterView): string {
  const leads = rows.find(({ status }) => status !== null && status === leader);
  if (leader === null || leads === undefined) return `cluster ${clusterId}: no leader`;
  const { term } = leader;
  if (hasMajority) return `cluster ${clusterId}: ${nameOf(leads)} leads in term ${term}`;
  return `cluster ${clusterId}: ${nameOf(leads)} claims to lead in term ${term}, but no majority answers`;
}

/** One line about the feature level, and what prevents a higher one. Null if no member answered. */
export function levelLine({ leader, rows }: ClusterView): string | null {
  const known = leader ?? rows.find(({ status }) => status !== null)?.status;
  if (!known) return null;
  const { level, highestLevel, heldBack } = known;
  if (heldBack !== null)
    return `feature level ${level}; ${highestLevel} is not possible yet: ${heldBack}`;
  if (level >= highestLevel) return `feature level ${level}`;
  return `feature level ${level} (member ${known.id} supports ${highestLevel}); the level rises after --raise-level-after, or at once with: ${commandLine('level', 'raise')}`;
}

/** A machine of `defineMachine` by its name and version. */
export function machineLabel({ name, version }: MachineInfo): string {
  return `${name ?? 'unnamed'}, version ${version}`;
}

/** Groups the members that answered by a label of their status, and omits those without a label. */
function namesBy(
  { rows }: ClusterView,
  labelOf: (status: MemberStatus) => string | undefined,
): ReadonlyMap<string, readonly string[]> {
  const members = new Map<string, string[]>();
  for (const row of rows) {
    const label = row.status === null ? undefined : labelOf(row.status);
    if (label !== undefined) members.getOrInsert(label, []).push(nameOf(row));
  }
  return members;
}

/** The label of machines other than definitions is ''. */
const machinesOf = (view: ClusterView): ReadonlyMap<string, readonly string[]> =>
  namesBy(view, ({ machine }) => (machine === undefined ? '' : machineLabel(machine)));

const hostsOf = (view: ClusterView): ReadonlyMap<string, readonly string[]> =>
  namesBy(
    view,
    ({ host }) => host && `Node ${host.node}, time zone ${host.timeZone}, locale ${host.locale}`,
  );

/** With tables only the leader runs commands, so members may differ in their hosts and versions. */
const mayDiffer = (view: ClusterView): boolean =>
  view.rows.every(({ status }) => status === null || status.rows !== undefined) &&
  namesBy(view, ({ machine }) => machine?.name ?? undefined).size < 2;

const listByLabel = (members: ReadonlyMap<string, readonly string[]>): string =>
  Array.from(
    members,
    ([label, names]) => `${label || 'the key-value store or a class'} on ${names.join(', ')}`,
  ).join('; ');

/** Returns the common label, or a list if members may differ. Returns null if they must not. */
function summaryOf(
  view: ClusterView,
  members: ReadonlyMap<string, readonly string[]>,
): string | null {
  if (members.size > 1) return mayDiffer(view) ? listByLabel(members) : null;
  return [...members.keys()][0] || null;
}

/** One line about the hosts. Null if their differences are a problem. */
export const hostLine = (view: ClusterView): string | null => summaryOf(view, hostsOf(view));

export function describeMixedHosts(view: ClusterView): string[] {
  const hosts = hostsOf(view);
  if (hosts.size < 2 || mayDiffer(view)) return [];
  return [
    `The hosts differ: ${listByLabel(hosts)}. If your state machine depends on the version of Node, the time zone or the locale, the members' states will diverge: give all members the same Node, TZ and LC_ALL.`,
  ];
}

/**
 * One line about the machine of `defineMachine`. Null if the members' differences are a problem.
 */
export function machineLine(view: ClusterView): string | null {
  const summary = summaryOf(view, machinesOf(view));
  return summary && `machine ${summary}`;
}

export function describeMixedMachines(view: ClusterView): string[] {
  const machines = machinesOf(view);
  if (machines.size < 2 || mayDiffer(view)) return [];
  return [
    `Members run different machines: ${listByLabel(machines)}. Their states may diverge: start all members with the same state machine, and use no new or changed command until then.`,
  ];
}
