/**
 * A member of a seedraft cluster as the program of a simulated machine: `seedraft serve`, with its
 * settings in the environment.
 */
import type { Raft } from 'seedraft/core';
import type { RunningNode } from 'seedraft/node';
import type { ClusterDefinition, MemberStart } from '../define.ts';

export interface MemberOptions {
  readonly cluster: string;
  /** The machines of the cluster. */
  readonly names: readonly string[];
  readonly definition: ClusterDefinition;
}

/** The environment variables of a member. */
export function settingsOf(
  { cluster, names, definition: { api, settings } }: MemberOptions,
  start: MemberStart,
): Readonly<Record<string, string>> {
  const name = start.machine;
  const given = Object.entries(typeof settings === 'function' ? settings(start) : settings);
  const members = names.map((one, at) => `${at + 1}=${one}:7000/${one}:7001`);
  const ports = Object.entries(api).map(([protocol, port]) => `${protocol}=${name}:${port}`);
  return {
    SEEDRAFT_BOOTSTRAP: 'true',
    SEEDRAFT_CLUSTER: cluster,
    SEEDRAFT_ID: String(names.indexOf(name) + 1),
    SEEDRAFT_MEMBERS: members.join(),
    SEEDRAFT_NAME: name,
    SEEDRAFT_DATA: '/data',
    SEEDRAFT_PEER_LISTEN: `${name}:7000`,
    SEEDRAFT_CLIENT_LISTEN: `${name}:7001`,
    SEEDRAFT_HTTP_LISTEN: `${name}:7002`,
    SEEDRAFT_INSECURE: 'true',
    ...(ports.length > 0 && { SEEDRAFT_API: ports.join() }),
    ...Object.fromEntries(
      given.map(([setting, value]) => [
        `SEEDRAFT_${setting.toUpperCase().replaceAll('-', '_')}`,
        value,
      ]),
    ),
  };
}

/** The part of Raft's state by which faults choose their targets. A node's status has no more. */
interface TargetState extends Pick<Raft, 'role' | 'currentTerm' | 'commitIndex' | 'configuration'> {
  readonly log: Pick<Raft['log'], 'firstIndex' | 'lastIndex'>;
}

/**
 * Faults know members by the ids of their hosts, and `hostIds` has those in the order of the
 * cluster's own ids.
 */
export function raftOf(node: RunningNode, hostIds: readonly number[]): Raft {
  const { role, term, commitIndex, firstIndex, lastIndex, configuration } = node.status({
    digest: false,
  });
  const members = configuration.members.map((one) => ({ ...one, id: hostIds[one.id - 1]! }));
  const state: TargetState = {
    role,
    currentTerm: term,
    commitIndex,
    configuration: { ...configuration, members },
    log: { firstIndex, lastIndex },
  };
  // MemberView is public, and has a whole Raft.
  return state as Raft;
}
