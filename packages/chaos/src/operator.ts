/**
 * The operator makes all membership changes, one at a time, and retries each until it is done.
 *
 * It also decides when a disk may be lost: only while no other disk is lost, no change is in
 * progress or in doubt, and the remaining members are a majority. The rule is strict because the
 * cluster's state is seen late from outside, and two overlapping losses destroy data in any system.
 * A loss counts as repaired once the configuration without the lost member is committed.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { timerDelay } from '../../basics/src/index.ts';
import { type Client, SeedraftError } from '../../client/src/index.ts';
import type { Configuration } from '../../core/src/index.ts';
import { tryConnect } from './clients/native.ts';
import type { ChaosCluster } from './cluster.ts';
import type { ChaosMember } from './member.ts';

const RETRY_MS = 200;
const CALL_TIMEOUT_MS = 3000;

export class Operator {
  readonly #cluster: ChaosCluster;
  readonly #signal: AbortSignal;
  readonly #log: (message: string) => void;
  #work: Promise<void> | null = null;
  #failure: unknown = null;
  /** The member whose disk is lost and that is not replaced yet; at most one. */
  #lost: ChaosMember | null = null;

  /** `signal` aborts the operation in progress. */
  constructor(cluster: ChaosCluster, signal: AbortSignal, log: (message: string) => void) {
    this.#cluster = cluster;
    this.#signal = signal;
    this.#log = log;
  }

  get isBusy(): boolean {
    return this.#work !== null;
  }

  get lost(): ChaosMember | null {
    return this.#lost;
  }

  /**
   * Resolves when no operation is in progress; rejects if one failed in a way that no retry can
   * resolve.
   */
  async idle(): Promise<void> {
    await this.#work;
    if (this.#failure !== null) throw this.#failure;
  }

  /** Whether the cluster tolerates the loss of this member's disk now. */
  permitsLoss(member: ChaosMember): boolean {
    const configuration = this.#cluster.leader?.lastStatus?.configuration;
    if (this.isBusy || configuration === undefined || configuration.outgoing !== null) return false;
    const voters = configuration.members.filter(({ role }) => role === 'voter');
    return voters.length >= 3 && configuration.members.some(({ id }) => id === member.id);
  }

  // --- procedures

  /** Adds a member. With `asLearner`, it is not promoted. */
  add(asLearner: boolean): void {
    this.#begin(async () => {
      const joined = await this.#cluster.join(asLearner ? ['--learner'] : []);
      const wanted = asLearner ? 'learner' : 'voter';
      await this.#until((configuration) => roleIn(configuration, joined) === wanted);
      this.#log(`${joined.name} has joined as a ${wanted} with id ${joined.id}`);
    });
  }

  remove(leaving: ChaosMember): void {
    this.#begin(() => this.#remove(leaving));
  }

  replace(leaving: ChaosMember): void {
    this.#begin(async () => {
      const joined = await this.#cluster.join(['--learner']);
      await this.#replaceWith(leaving, joined);
    });
  }

  /** Deletes a member's disk now, and replaces the member after `rejoin` ms. */
  wipe(victim: ChaosMember, rejoin: number): void {
    this.#lost = victim;
    this.#begin(async () => {
      const role = roleIn(this.#cluster.leader?.lastStatus?.configuration ?? null, victim);
      await this.#cluster.wipe(victim);
      await sleep(timerDelay(rejoin), undefined, { signal: this.#signal });
      const joined = await this.#cluster.join(['--learner']);
      if (role === 'voter') await this.#replaceWith(victim, joined);
      else await this.#remove(victim);
      this.#lost = null;
    });
  }

  change(what: 'promote' | 'demote', member: ChaosMember): void {
    const wanted = what === 'promote' ? 'voter' : 'learner';
    this.#begin(() =>
      this.#retryUntil(
        (client) => client.members[what](member.id),
        (configuration) => roleIn(configuration, member) === wanted,
      ),
    );
  }

  async #replaceWith(leaving: ChaosMember, joined: ChaosMember): Promise<void> {
    leaving.isLeaving = true;
    await this.#retryUntil(
      (client) => client.members.replace(leaving.id, joined.id),
      (configuration) =>
        roleIn(configuration, leaving) === null && roleIn(configuration, joined) === 'voter',
    );
    this.#cluster.dismiss(leaving);
    this.#log(`${joined.name} has replaced ${leaving.name}, with id ${joined.id}`);
  }

  async #remove(leaving: ChaosMember): Promise<void> {
    leaving.isLeaving = true;
    await this.#retryUntil(
      (client) => client.members.remove(leaving.id),
      (configuration) => roleIn(configuration, leaving) === null,
    );
    this.#cluster.dismiss(leaving);
    this.#log(`${leaving.name} is removed`);
  }

  // --- retries

  #begin(procedure: () => Promise<void>): void {
    if (this.#work !== null) throw new Error('the operator does one thing at a time');
    this.#work = procedure()
      .catch((error: unknown) => {
        if (!this.#signal.aborted) this.#failure = error;
      })
      .finally(() => {
        this.#work = null;
      });
  }

  #until(isDone: (configuration: Configuration) => boolean): Promise<void> {
    return this.#retryUntil(null, isDone);
  }

  /**
   * Repeats a request until the change is done, by this request or by an earlier one whose answer
   * was lost.
   */
  async #retryUntil(
    ask: ((client: Client) => Promise<void>) | null,
    isDone: (configuration: Configuration) => boolean,
  ): Promise<void> {
    for (;;) {
      const client = await tryConnect(this.#cluster.endpoints, CALL_TIMEOUT_MS);
      try {
        if (client !== null && (await this.#attempt(client, ask, isDone))) return;
      } catch (error) {
        if (!(error instanceof SeedraftError)) throw error;
      } finally {
        await client?.close({ within: 0 });
      }
      await sleep(RETRY_MS, undefined, { signal: this.#signal });
    }
  }

  async #attempt(
    client: Client,
    ask: ((client: Client) => Promise<void>) | null,
    isDone: (configuration: Configuration) => boolean,
  ): Promise<boolean> {
    try {
      if (ask !== null) {
        await ask(client);
        return true;
      }
    } catch (error) {
      if (!(error instanceof SeedraftError)) throw error;
    }
    return this.#isCommitted(client, isDone);
  }

  /**
   * A configuration is in force as soon as it is in a log, and may be undone until it is committed.
   * It is committed once the leader that reported it commits a later entry of its own term.
   */
  async #isCommitted(
    client: Client,
    isDone: (configuration: Configuration) => boolean,
  ): Promise<boolean> {
    await this.#cluster.refresh();
    const before = this.#cluster.leader;
    if (!before?.lastStatus || before.lastStatus.configuration.outgoing !== null) return false;
    if (!isDone(before.lastStatus.configuration)) return false;
    const { term, lastIndex } = before.lastStatus;
    // An entry that suits every state machine.
    await client.batch([]);
    const after = await client.status({ address: before.local.client });
    return after.role === 'leader' && after.term === term && after.commitIndex > lastIndex;
  }
}

function roleIn(configuration: Configuration | null, { id }: ChaosMember) {
  return configuration?.members.find((member) => member.id === id)?.role ?? null;
}
