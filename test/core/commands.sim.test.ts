/**
 * Proves: no sequence of deliveries, losses, duplicates, ticks, writes, crashes, compactions,
 * membership changes and transfers that fast-check generates violates the invariants in
 * invariants.ts; and once faults stop, the cluster elects a leader, answers all pending requests
 * and converges. SEEDRAFT_RUNS=n explores n runs from a random seed instead of the fixed one.
 */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  type Action,
  action,
  assemble,
  flow,
  leaderOf,
  perform,
  propose,
  type Setup,
  setup,
} from './actions.ts';
import { assertLogsMatch, type Happened, Invariants } from './invariants.ts';
import type { ManualCluster, Member } from './manual-cluster.ts';

class ActionCommand implements fc.Command<Invariants, ManualCluster> {
  readonly order: Action;
  constructor(drawn: Action) {
    this.order = drawn;
  }
  check(): boolean {
    return true;
  }
  run(invariants: Invariants, cluster: ManualCluster): void {
    perform(cluster, invariants, this.order);
  }
  toString(): string {
    return JSON.stringify(this.order);
  }
}

/** Advances all clocks to the earliest deadline, and ticks the members that are due. */
function pass(cluster: ManualCluster): void {
  const live = [...cluster.members.values()].filter(({ raft }) => raft !== null);
  const waits = live.map(({ raft, clock }) => raft!.deadline - clock);
  const time = Math.max(1, Math.min(1000, ...waits));
  for (const each of live) {
    each.clock += time;
    if (each.raft!.deadline <= each.clock) cluster.step(each, { type: 'Tick' });
  }
}

function until(cluster: ManualCluster, done: () => boolean, what: string): void {
  for (let i = 0; i < 500; i += 1) {
    flow(cluster, 10_000);
    if (cluster.network.length > 0) throw new Error('messages without end');
    if (done()) return;
    pass(cluster);
  }
  throw new Error(`never: ${what}`);
}

function inForce(cluster: ManualCluster): Member[] {
  const { members } = leaderOf(cluster)!.raft!.configuration;
  return members.map(({ id }) => cluster.member(id));
}

/**
 * Checks liveness: all members restart (a broken disk counts as a crash), and no more messages are
 * lost.
 */
function settle(cluster: ManualCluster, invariants: Invariants): void {
  cluster.isolated.clear();
  for (const each of cluster.members.values()) {
    if (each.broken) cluster.crash(each);
    if (each.broken) invariants.forgive(each);
    if (each.raft === null) cluster.start(each);
  }
  let asked = 0;
  const commits = () => {
    if (invariants.committed.some(({ content }) => content === `command command ${asked}`))
      return true;
    // If the proposal is refused, for example during a leadership transfer, retry at the next
    // leader.
    if (!invariants.open.has(asked) && leads(cluster))
      asked = propose(cluster, invariants, leaderOf(cluster)!);
    return false;
  };
  until(cluster, commits, 'a leader that commits a fresh proposal');
  until(cluster, () => invariants.open.size === 0, 'an answer to everything');
  const hasAll = ({ appliedIndex }: Member) => appliedIndex === invariants.committed.length;
  until(cluster, () => leads(cluster) && inForce(cluster).every(hasAll), 'everyone has everything');
  assertLogsMatch(cluster);
  const commands = invariants.committed.filter(({ content }) => content.startsWith('command'));
  const applied = commands.map(({ content }) => content.slice('command '.length));
  for (const each of inForce(cluster)) expect(each.applied).toEqual(applied);
}

function leads(cluster: ManualCluster): boolean {
  const raft = leaderOf(cluster)?.raft;
  return raft != null && raft.commitIndex === raft.log.lastIndex;
}

describe('a manually driven cluster', () => {
  const explore = Number(process.env.SEEDRAFT_RUNS ?? 0);
  const total = new Map<Happened, number>();

  it('keeps the invariants, and recovers once faults stop', async () => {
    const commands = fc.commands([action.map((drawn) => new ActionCommand(drawn))], {
      maxCommands: 300,
      size: 'max',
    });
    await fc.assert(
      fc.property(setup, commands, (drawn: Setup, drawnOrders) => {
        const invariants = new Invariants();
        const cluster = assemble(drawn, invariants);
        fc.modelRun(() => ({ model: invariants, real: cluster }), drawnOrders);
        assertLogsMatch(cluster);
        settle(cluster, invariants);
        for (const [what, times] of invariants.happened) {
          total.set(what, (total.get(what) ?? 0) + times);
        }
      }),
      explore > 0 ? { numRuns: explore } : { numRuns: 250, seed: 20261120 },
    );
  });

  it('reached every kind of event in those runs', () => {
    const everything: Happened[] = [
      'elections',
      'commits',
      'truncations',
      'snapshots installed',
      'configurations committed',
      'joint configurations',
      'reads',
      'transfers',
      'unknown outcomes',
      'crashes',
    ];
    if (explore > 0) console.log(Object.fromEntries(total));
    expect(everything.filter((what) => !total.has(what))).toEqual([]);
  });
});
