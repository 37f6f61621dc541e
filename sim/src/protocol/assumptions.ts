/** Keeps the faults of a run within what its protocol assumes about crashes and clocks. */

import { UserMistake } from '../engine/stop-reason.ts';
import { runUserCode } from '../machine/system.ts';
import type { Plan } from '../plan/plan.ts';
import type { Protocol, ProtocolMember } from './protocol.ts';

interface Member {
  readonly role: string | null;
  readonly instance: ProtocolMember | null;
  readonly disk: { readonly isBroken: boolean };
}

/** Returns the members that share a limit with `member`, and how many of them may be down. */
export function downLimitOf<M extends Pick<Member, 'role'>>(
  { mayBeDown = Infinity }: Protocol,
  members: readonly M[],
  { role }: M,
): { readonly group: readonly M[]; readonly limit: number } {
  const isByRole = typeof mayBeDown === 'object';
  const group = isByRole ? members.filter((one) => one.role === role) : members;
  const limit = isByRole ? (mayBeDown[role!] ?? Infinity) : mayBeDown;
  return { group, limit: limit === 'minority' ? (group.length - 1) >> 1 : limit };
}

export function mayGoDown(protocol: Protocol, members: readonly Member[], member: Member): boolean {
  const { group, limit } = downLimitOf(protocol, members, member);
  const isDown = ({ instance, disk }: Member): boolean =>
    instance === null ||
    disk.isBroken ||
    Boolean(runUserCode('recovering', () => protocol.recovering?.(instance.state())));
  return group.filter((other) => other !== member && isDown(other)).length < limit;
}

/**
 * Returns how many disks may be lost. If `mayLose` has a number per role, the limit applies to the
 * members with `role`. Otherwise it applies to the whole cluster.
 */
export function lossLimitOf({ mayLose }: Pick<Protocol, 'mayLose'>, role: string | null): number {
  if (typeof mayLose !== 'object' || mayLose === null) return mayLose ?? 0;
  return Object.hasOwn(mayLose, role!) ? mayLose[role!]! : 0;
}

/** Whether a member may lose its disk, after the members in `impaired` have lost theirs. */
export function mayLoseDisk(
  protocol: Protocol,
  impaired: readonly Member[],
  member: Member,
): boolean {
  const { role } = member;
  const lost =
    typeof protocol.mayLose === 'object' ? impaired.filter((one) => one.role === role) : impaired;
  return lost.includes(member) || lost.length < lossLimitOf(protocol, role);
}

/** The bound on drift in ppm. */
export function maxDriftOf({ clockDriftBound = Infinity }: Protocol): number {
  return Math.round(clockDriftBound * 1_000_000);
}

/** No bound on drift holds under these faults. */
export const UNBOUNDED_CLOCKS: readonly string[] = ['clock-step', 'clock-freeze'];

/** Refuses, with a UserMistake, a scenario whose clocks exceed the protocol's bound. */
export function assertClocksBounded(protocol: Protocol, { members, faults }: Plan): void {
  if (protocol.clockDriftBound === undefined) return;
  const exceeds = (drift: unknown): boolean => Math.abs(Number(drift)) > maxDriftOf(protocol);
  const member = members.find(({ clock }) => exceeds(clock.drift));
  const planned = faults.find(
    ({ fault, parameters }) => UNBOUNDED_CLOCKS.includes(fault) || exceeds(parameters.drift),
  );
  if (member === undefined && planned === undefined) return;
  const what = member ? `the drift of ${member.name}` : `the fault ${planned!.fault}`;
  throw new UserMistake(
    `${what} exceeds the clockDriftBound of ${protocol.name}; remove it from the scenario`,
  );
}
