/**
 * Presents the real cluster as the world that the simulator's faults expect, so that the same fault
 * files choose targets, cut links and kill members in both.
 */

import {
  currentVoters,
  type FaultWorld,
  type MemberView,
  type NetworkKnobs,
  type Plan,
  type RaftFaultWorld,
} from '../../../sim/src/index.ts';
import { timerDelay } from '../../basics/src/index.ts';
import { openBackup } from '../../client/src/index.ts';
import type { MemberId } from '../../core/src/index.ts';
import type { ClientRequest } from '../../replica/src/index.ts';
import { tryConnect } from './clients/native.ts';
import type { ChaosCluster } from './cluster.ts';
import { ruleOf } from './link-rules.ts';
import type { Operator } from './operator.ts';
import type { Workload } from './workload.ts';

const CALL_TIMEOUT_MS = 3000;
const POLL_MS = 50;

export interface WorldParts {
  readonly plan: Plan;
  readonly cluster: ChaosCluster;
  readonly operator: Operator;
  readonly workload: Workload;
  readonly log: (message: string) => void;
}

export class ChaosWorld
  implements FaultWorld, Pick<RaftFaultWorld, 'wipe' | 'ask' | 'backUp' | 'tuneClients'>
{
  readonly plan: Plan;
  readonly cluster: ChaosCluster;
  readonly operator: Operator;
  readonly #workload: Workload;
  readonly #log: (message: string) => void;
  readonly #timers = new Set<NodeJS.Timeout>();
  readonly #began = performance.now();

  constructor({ plan, cluster, operator, workload, log }: WorldParts) {
    this.plan = plan;
    this.cluster = cluster;
    this.operator = operator;
    this.#workload = workload;
    this.#log = log;
  }

  /** Microseconds since the beginning of the phase with faults. */
  get now(): number {
    return Math.round((performance.now() - this.#began) * 1000);
  }

  get members(): readonly MemberView[] {
    return this.cluster.members;
  }

  member(id: MemberId): MemberView {
    return this.cluster.byId(id);
  }

  get current(): readonly MemberView[] {
    const named = this.cluster.leader?.lastStatus?.configuration.members.map(({ id }) => id);
    return this.cluster.members
      .filter((member) => member.isRunning && (named?.includes(member.id) ?? true))
      .sort((one, other) => one.id - other.id);
  }

  get voters(): readonly MemberView[] {
    return currentVoters(this);
  }

  leader(): MemberView | null {
    return this.cluster.leader;
  }

  // --- network

  block(from: MemberId, to: MemberId): () => void {
    return this.cluster.rules.add(from, to, { lost: true });
  }

  clog(from: MemberId, to: MemberId): () => void {
    return this.cluster.rules.add(from, to, { held: true });
  }

  tune(from: MemberId | null, to: MemberId | null, knobs: Partial<NetworkKnobs>): () => void {
    return this.cluster.rules.add(from, to, ruleOf(knobs));
  }

  // --- process

  crash(id: MemberId): void {
    this.cluster.kill(this.cluster.byId(id));
  }

  restart(id: MemberId): void {
    this.cluster.restart(this.cluster.byId(id));
  }

  pause(id: MemberId): () => void {
    return this.cluster.pause(this.cluster.byId(id));
  }

  wipe(id: MemberId, rejoinAfter: number): void {
    this.operator.wipe(this.cluster.byId(id), rejoinAfter / 1000);
  }

  permits(id: MemberId): boolean {
    return this.operator.permitsLoss(this.cluster.byId(id));
  }

  get impaired(): readonly MemberId[] {
    const { lost } = this.operator;
    return lost === null ? [] : [lost.id];
  }

  // --- operations

  /** Sends the request once, and ignores the result. */
  ask(id: MemberId, request: ClientRequest): void {
    const { local } = this.cluster.byId(id);
    void tryConnect([local.client], CALL_TIMEOUT_MS).then(async (client) => {
      if (client === null) return;
      try {
        if (request.type === 'TransferLeadership') await client.transfer(request.target);
        else if (request.type === 'Snapshot') await client.snapshot({ address: local.client });
      } catch (error) {
        this.#log(`${local.name} answers ${request.type}: ${(error as Error).message}`);
      } finally {
        await client.close({ within: 0 });
      }
    });
  }

  /** Downloads a backup and discards it. The client verifies its size and checksum. */
  backUp(id: MemberId): void {
    const { local } = this.cluster.byId(id);
    const read = async (): Promise<void> => {
      const { chunks } = await openBackup({ endpoints: [local.client], timeout: CALL_TIMEOUT_MS });
      for await (const _ of chunks);
    };
    read().catch((error: Error) => this.#log(`a backup of ${local.name} failed: ${error.message}`));
  }

  tuneClients(ratePpm: number): () => void {
    return this.#workload.tune(ratePpm);
  }

  postponed<Given>(action: (given: Given) => void): (given: Given) => void {
    return action;
  }

  report(_fault: string, message: Parameters<RaftFaultWorld['report']>[1]): void {
    this.#log(String(message));
  }

  // --- time

  after(delay: number, action: () => void): void {
    const timer = setTimeout(
      () => {
        this.#timers.delete(timer);
        action();
      },
      timerDelay(delay / 1000),
    );
    this.#timers.add(timer);
  }

  /** Polls the predicate, since processes do not report their changes. */
  when(predicate: () => boolean, within: number, action: () => void, otherwise?: () => void): void {
    const until = this.now + within;
    const poll = (): void => {
      if (predicate()) action();
      else if (this.now >= until) otherwise?.();
      else this.after(POLL_MS * 1000, poll);
    };
    poll();
  }

  /** Cancels all scheduled actions. */
  clearTimers(): void {
    for (const timer of this.#timers) clearTimeout(timer);
    this.#timers.clear();
  }
}
