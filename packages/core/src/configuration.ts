/**
 * Cluster configurations: the members, and which of them vote. A configuration is data in the log;
 * the latest one in the log is in force, committed or not (dissertation 4.1). Single-server and
 * joint changes use the same type.
 */

/**
 * A positive safe integer. The log records the highest id (`highestId`), so that none is assigned
 * twice.
 */
export type MemberId = number;

export interface Member {
  readonly id: MemberId;
  /** 32 hex digits that identify the data directory of this member; '' until its first contact. */
  readonly incarnation: string;
  readonly name: string;
  readonly peerAddress: string;
  readonly clientAddress: string;
  /**
   * A voter of the incoming configuration, or a learner. `leaving`: a voter only in `outgoing`,
   * dropped when the joint configuration is left.
   */
  readonly role: 'voter' | 'learner' | 'leaving';
  /** Members with a higher priority are preferred as leader; 0 is the default. */
  readonly priority: number;
  /** Set for a learner that was demoted permanently: autoPromote does not make it a voter again. */
  readonly demoted?: boolean;
}

export interface Configuration {
  /** All members that receive entries, sorted by id. */
  readonly members: readonly Member[];
  /** In a joint configuration: the voters of the old configuration, sorted. Null otherwise. */
  readonly outgoing: readonly MemberId[] | null;
  /**
   * In a joint configuration: the leader itself proposes to leave it once the joint entry is
   * committed.
   */
  readonly autoLeave: boolean;
  /**
   * The highest id that this log ever assigned to a member; the next one is above it. So an id is
   * never reused, even if the removal of its member was compacted long ago.
   */
  readonly highestId: MemberId;
}

export type MemberChange =
  | { readonly type: 'add'; readonly member: Member }
  | { readonly type: 'promote'; readonly id: MemberId }
  /** `lasting`: marks it as `demoted`, which members below feature level 2 cannot read. */
  | { readonly type: 'demote'; readonly id: MemberId; readonly lasting?: boolean }
  | { readonly type: 'remove'; readonly id: MemberId }
  /** Sets the incarnation, or changes addresses, name or priority; never the role. */
  | { readonly type: 'update'; readonly member: Member };

/** The configuration of a member that was added to a cluster, but has not heard from it yet. */
export const EMPTY_CONFIGURATION: Configuration = Object.freeze({
  members: Object.freeze([]),
  outgoing: null,
  autoLeave: false,
  highestId: 0,
});

/** A member without addresses, for drivers whose transport needs only ids. */
export function newMember(id: MemberId, role: 'voter' | 'learner'): Member {
  return {
    id,
    incarnation: '',
    name: `n${id}`,
    peerAddress: '',
    clientAddress: '',
    role,
    priority: 0,
  };
}

/** The configuration that a cluster is bootstrapped with. */
export function firstConfiguration(members: readonly Member[]): Configuration {
  const sorted = members.slice().sort((a, b) => a.id - b.id);
  const highestId = sorted.at(-1)?.id ?? 0;
  return { members: sorted, outgoing: null, autoLeave: false, highestId };
}

export function memberOf(configuration: Configuration, id: MemberId): Member | undefined {
  const { members } = configuration;
  for (let i = 0; i < members.length; i += 1) if (members[i]!.id === id) return members[i];
  return undefined;
}

/**
 * Copies a member with another role or incarnation. All fields are written out, since spreads
 * create objects of many shapes, which are slow to read.
 */
export function changedMember(
  member: Member,
  change:
    | { readonly role: Member['role']; readonly demoted?: boolean | undefined }
    | { readonly incarnation: string },
): Member {
  const { id, name, peerAddress, clientAddress, priority } = member;
  const incarnation = 'incarnation' in change ? change.incarnation : member.incarnation;
  const role = 'role' in change ? change.role : member.role;
  const changed = { id, incarnation, name, peerAddress, clientAddress, role, priority };
  const { demoted } = 'role' in change ? change : member;
  return demoted ? Object.assign(changed, { demoted }) : changed;
}

/** Voters of the configuration in force, or of the new half of a joint one, sorted. */
export function incomingVoters(configuration: Configuration): readonly MemberId[] {
  return configuration.members.filter((m) => m.role === 'voter').map((m) => m.id);
}

/** Whether the member is a voter in either half. */
export function isVoterIn(configuration: Configuration, id: MemberId): boolean {
  if (configuration.outgoing?.includes(id)) return true;
  return memberOf(configuration, id)?.role === 'voter';
}

/** More members than any cluster needs, and fewer than the buffer for counting quorums can hold. */
const MAX_MEMBERS = 128;

export type ChangeRefusal = 'INVALID_CHANGE' | 'UNKNOWN_MEMBER' | 'NOT_JOINT';

/**
 * Adds or removes at most one voter, so that old and new majorities overlap (dissertation 4.1).
 * Learners and updates are not limited.
 */
export function changeSingle(
  configuration: Configuration,
  changes: readonly MemberChange[],
): Configuration | ChangeRefusal {
  const next = applyChanges(configuration, changes, null, false);
  if (typeof next === 'string') return next;
  const before = incomingVoters(configuration);
  const after = incomingVoters(next);
  const moved =
    before.filter((id) => !after.includes(id)).length +
    after.filter((id) => !before.includes(id)).length;
  if (moved > 1 || after.length === 0) return 'INVALID_CHANGE';
  return next;
}

/** Enters C-old,new (section 6): majorities of both halves have to agree until it is left. */
export function enterJoint(
  configuration: Configuration,
  changes: readonly MemberChange[],
  autoLeave: boolean,
): Configuration | ChangeRefusal {
  const next = applyChanges(configuration, changes, incomingVoters(configuration), autoLeave);
  if (typeof next === 'string') return next;
  // A list of changes that demotes and then removes would leave an outgoing voter that receives no
  // entries.
  const hasAllOutgoing = next.outgoing?.every((id) => memberOf(next, id) !== undefined) ?? true;
  return hasAllOutgoing && incomingVoters(next).length > 0 ? next : 'INVALID_CHANGE';
}

/** Enters C-new. */
export function leaveJoint(configuration: Configuration): Configuration | ChangeRefusal {
  if (configuration.outgoing === null) return 'NOT_JOINT';
  const members = configuration.members.filter((member) => member.role !== 'leaving');
  return { members, outgoing: null, autoLeave: false, highestId: configuration.highestId };
}

/**
 * Applies the changes one after the other. If `outgoing` is not null, the result is a joint
 * configuration, which keeps removed voters until it is left.
 */
function applyChanges(
  configuration: Configuration,
  changes: readonly MemberChange[],
  outgoing: readonly MemberId[] | null,
  autoLeave: boolean,
): Configuration | ChangeRefusal {
  const members = configuration.members.slice();
  let { highestId } = configuration;
  for (const change of changes) {
    const id = 'member' in change ? change.member.id : change.id;
    if (change.type === 'add') {
      // A member that was removed may still be running under its id, so no other member may get it.
      if (id <= highestId) return 'INVALID_CHANGE';
      highestId = id;
    }
    const at = members.findIndex((member) => member.id === id);
    const refusal = applyChange(members, at, change, outgoing !== null);
    if (refusal !== null) return refusal;
  }
  if (members.length > MAX_MEMBERS) return 'INVALID_CHANGE';
  members.sort((a, b) => a.id - b.id);
  return { members, outgoing, autoLeave, highestId };
}

function applyChange(
  members: Member[],
  at: number,
  change: MemberChange,
  joint: boolean,
): ChangeRefusal | null {
  const known = members[at];
  if (change.type === 'add') {
    const { id, role } = change.member;
    if (known !== undefined || role === 'leaving') return 'INVALID_CHANGE';
    if (!Number.isSafeInteger(id) || id <= 0) return 'INVALID_CHANGE';
    members.push(changedMember(change.member, { role }));
    return null;
  }
  if (known === undefined) return 'UNKNOWN_MEMBER';
  if (known.role === 'leaving') return 'INVALID_CHANGE';
  switch (change.type) {
    case 'promote':
      if (known.role !== 'learner') return 'INVALID_CHANGE';
      members[at] = changedMember(known, { role: 'voter' });
      return null;
    case 'demote':
      if (known.role !== 'voter') return 'INVALID_CHANGE';
      members[at] = changedMember(known, { role: 'learner', demoted: change.lasting });
      return null;
    case 'remove':
      if (joint && known.role === 'voter') {
        members[at] = changedMember(known, { role: 'leaving' });
      } else members.splice(at, 1);
      return null;
    case 'update':
      if (change.member.role !== known.role) return 'INVALID_CHANGE';
      // An id belongs to one data directory permanently; another directory is another member.
      if (known.incarnation !== '' && change.member.incarnation !== known.incarnation) {
        return 'INVALID_CHANGE';
      }
      members[at] = changedMember(change.member, { role: known.role, demoted: known.demoted });
      return null;
  }
}
