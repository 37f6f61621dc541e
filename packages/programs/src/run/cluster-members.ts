/** The machines of a run that are members of a seedraft `cluster()`. */

import {
  join,
  msg,
  type Phase,
  type Plan,
  Randomness,
  Violation,
} from '../../../../sim/src/index.ts';
import type { RunningNode } from '../../../node/src/index.ts';
import type { MemberStart } from '../define.ts';
import type { Host } from './host.ts';
import type { Machine } from './machines.ts';
import { areQuorum, raftOf } from './member.ts';
import { ALIVE } from './phases.ts';
import type { ProgramWorld } from './world.ts';

export const SAME = 'SAME';

/** The time that the members of a cluster have to converge, in µs. */
const CONVERGE_TIMEOUT = 15_000_000;

/** Follows the name of a handler in a member's log, as text and as JSON. */
const STRAY_ERROR = ' has caused an error that nothing caught: ';

/** The exit code of a member that is stopped during startup. */
const INTERRUPTED = 130;

/** What the members and clients of `fuzz members` know of their run. */
export function campaignOf({ scenario, root }: Plan): { scenario: string; drawn: number } {
  return { scenario, drawn: new Randomness(root).stream('campaign', 0).below(1 << 16) };
}

export class ClusterMembers {
  readonly #world: ProgramWorld;
  readonly #machines: readonly Machine[];
  /** The latest node of each member, by machine. */
  readonly #nodes = new Map<string, RunningNode>();

  constructor(world: ProgramWorld, machines: readonly Machine[]) {
    this.#world = world;
    this.#machines = machines;
    world.onPrinted = (host, line) => this.#checkLine(host, line);
  }

  /** A member survives an uncaught error of the user's code, and only logs it. */
  #checkLine(host: Host, line: string): void {
    if (this.#machines[host.id - 1]?.member === undefined || !line.includes(STRAY_ERROR)) return;
    const [handler] = /[A-Z][^"]*$/.exec(line.slice(0, line.indexOf(STRAY_ERROR))) ?? [];
    const violation = new Violation(ALIVE, msg`${host} has logged: ${line}`);
    this.#world.fail(Object.assign(violation, { operation: handler }));
  }

  /** A member's program calls this with the node that it has started. */
  announce(host: Host, node: RunningNode): void {
    const hosts = this.#clusterOf(host).map((name) => this.#world.hostNamed(name)!);
    host.readRaft = () => raftOf(node, hosts);
    this.#nodes.set(host.name, node);
  }

  /** The hosts of each cluster. */
  clusters(): Host[][] {
    const clusters = new Set(
      this.#machines.flatMap(({ member }) => (member ? [member.names] : [])),
    );
    return [...clusters].map((names) => names.map((name) => this.#world.hostNamed(name)!));
  }

  #clusterOf({ id }: Host): readonly string[] {
    return this.#machines[id - 1]!.member?.names ?? [];
  }

  /** Whether the other running members of this host's cluster form a quorum. */
  haveQuorumWithout(host: Host): boolean {
    return areQuorum(
      this.#clusterOf(host)
        .filter((other) => other !== host.name && this.#world.hostNamed(other)!.raft !== null)
        .map((other) => this.#nodes.get(other)!),
    );
  }

  describeStart({ id, name, boots, isBefore }: Host): MemberStart {
    const draws = this.#world.randomness.stream('settings', id);
    const pick: MemberStart['pick'] = (list) => list[draws.below(list.length)]!;
    return { machine: name, start: boots, isBefore, pick, ...campaignOf(this.#world.plan) };
  }

  /** Whether the member was stopped on purpose or had a disk fault. */
  mayEnd(host: Host, code: number): boolean {
    const isStopped = code === INTERRUPTED && host.wasTerminated;
    return code === 0 || isStopped || host.diskFaults !== 'none';
  }

  *converge(): Phase<void> {
    const world = this.#world;
    for (const hosts of this.clusters()) {
      const names = hosts.map(({ name }) => name);
      const states = (): (string | null)[] => names.map((name) => this.#stateOf(name));
      const isMet = (): boolean => {
        const distinct = new Set(states());
        return distinct.size <= 1 && !distinct.has(null);
      };
      if (yield { until: world.deadline(CONVERGE_TIMEOUT), isMet }) continue;
      const found = join(
        names.map((name, at) => msg`${{ name }} ${states()[at] ?? 'reports no state'}`),
      );
      throw new Violation(
        SAME,
        msg`the members do not all have the same state ${CONVERGE_TIMEOUT / 1e6} s after every fault was over: ${found}`,
      );
    }
  }

  /** Null unless the member runs, has announced its node, and can compute its digest. */
  #stateOf(name: string): string | null {
    if (this.#world.hostNamed(name)!.raft === null) return null;
    const { appliedIndex, stateDigest } = this.#nodes.get(name)!.status();
    return stateDigest === '' ? null : `${stateDigest} at entry ${appliedIndex}`;
  }
}
