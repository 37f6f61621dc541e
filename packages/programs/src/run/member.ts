/**
 * A member of a seedraft cluster as the program of a simulated machine: `seedraft serve`, with its
 * settings in the environment.
 */
import type { Raft } from '../../../core/src/index.ts';
import type { RunningNode } from '../../../node/src/index.ts';
import type { ClusterDefinition, MemberStart } from '../define.ts';
import type { Host } from './host.ts';

export interface MemberOptions {
  readonly cluster: string;
  /** The machines of the cluster. */
  readonly names: readonly string[];
  readonly definition: ClusterDefinition;
}

/**
 * The environment variables of a member. One that has lost its disk joins through the others, as
 * the manual says.
 */
export function settingsOf(
  { cluster, names, definition: { api, settings } }: MemberOptions,
  start: MemberStart,
  wasWiped: boolean,
): Readonly<Record<string, string>> {
  const name = start.machine;
  const given = Object.entries(typeof settings === 'function' ? settings(start) : settings);
  const members = names.map((one, at) => `${at + 1}=${one}:7000/${one}:7001`);
  const ports = Object.entries(api).map(([protocol, port]) => `${protocol}=${name}:${port}`);
  const others = names.filter((one) => one !== name).map((one) => `${one}:7001`);
  return {
    ...(wasWiped
      ? { SEEDRAFT_JOIN: others.join() }
      : {
          SEEDRAFT_BOOTSTRAP: 'true',
          SEEDRAFT_CLUSTER: cluster,
          SEEDRAFT_ID: String(names.indexOf(name) + 1),
          SEEDRAFT_MEMBERS: members.join(),
        }),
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
 * Faults know members by the ids of their hosts. `hosts` is in the order of the first members' ids,
 * and a member that joins later has the name of its host.
 */
export function raftOf(node: RunningNode, hosts: readonly Pick<Host, 'id' | 'name'>[]): Raft {
  const { role, term, commitIndex, firstIndex, lastIndex, configuration } = node.status({
    digest: false,
  });
  const members = configuration.members.map((one) => {
    const host = hosts[one.id - 1] ?? hosts.find(({ name }) => name === one.name);
    return { ...one, id: host?.id ?? 0 };
  });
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

/**
 * Whether these members can go on alone: they are a majority of the voters in every configuration
 * that one of them has.
 */
export function areQuorum(nodes: readonly RunningNode[]): boolean {
  const all = nodes.map((node) => node.status({ digest: false }));
  const whole = all.filter(({ founding, damaged }) => founding === null && damaged === null);
  const hasMajority = (voters: readonly number[]): boolean =>
    2 * whole.filter(({ id }) => voters.includes(id)).length > voters.length;
  return (
    whole.length > 0 &&
    whole.every(({ commitIndex, configuration: { members, outgoing } }) => {
      const incoming = members.filter(({ role }) => role === 'voter').map(({ id }) => id);
      return commitIndex > 0 && hasMajority(incoming) && hasMajority(outgoing ?? incoming);
    })
  );
}
