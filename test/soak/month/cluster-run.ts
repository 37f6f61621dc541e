/**
 * The campaign on one cluster of three members. A writer, point reads, scans, backups and faults all
 * run at once. The others count their time in writes, so a busy host does the same work.
 */
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { connect } from 'seedraft/client';
import type { MemberMetrics } from '../../tools/members/parent.ts';
import { type Member, ProcessCluster } from '../../tools/members/processes.ts';
import { until } from '../../tools/until.ts';
import { type Draw, drawFrom, one } from '../draw.ts';
import type { Report } from '../report.ts';
import { timeoutsFor } from '../timeouts.ts';
import { checkBackup, restoreArchive, takeBackup } from './backups.ts';
import { checkPointReads, checkScan, PAGES, WrongValue } from './checks.ts';
import type { MonthOptions } from './member.ts';
import { KEYS, Model } from './model.ts';
import { SMALL_THRESHOLDS, scheduleBackups } from './options.ts';
import { type Change, STORES, type Store, type StoreClient } from './stores.ts';
import { Usage } from './usage.ts';

const PROGRAM = fileURLToPath(new URL('member.js', import.meta.url));
const POLL_MS = 50;
const WRITES_PER_SCAN = 5;
const SAMPLE_MS = 1000;
/** An absence outlasts several snapshots. */
const ABSENT_WRITES = 150;
const WRITES_BETWEEN_FAULTS = 30;
/** A slow backup lasts for about 200 writes. */
const BACKUP_BYTES_PER_WRITE = 64 << 10;
const timeouts = timeoutsFor(true);

export interface Plan {
  /** A key of STORES. */
  readonly name: string;
  readonly seconds: number;
  /** The most writes a second. */
  readonly rate: number;
  readonly seed: number;
  /** Where the cluster keeps its backups and its archive. */
  readonly prefix: string;
  readonly report: Report;
}

export class ClusterRun {
  readonly counts = {
    compared: 0,
    scans: 0,
    backups: 0,
    slowBackups: 0,
    interruptedBackups: 0,
    kills: 0,
    restarts: 0,
    absences: 0,
    transfers: 0,
  };
  readonly model: Model;
  readonly usage: ReadonlyMap<Member, Usage>;
  readonly #plan: Plan;
  readonly #store: Store;
  readonly #cluster: ProcessCluster;
  readonly #client: StoreClient;
  readonly #draw: Draw;
  /** How often the campaign has stopped each member. */
  readonly #stops = new Map<Member, number>();
  #acknowledged = 0;
  #isOver = false;
  /** Whether the writer is to delete most keys and write them again, which starts the compactor. */
  #isPurgeDue = false;

  private constructor(plan: Plan, cluster: ProcessCluster, client: StoreClient) {
    this.#plan = plan;
    this.#store = STORES[plan.name]!;
    this.#cluster = cluster;
    this.#client = client;
    this.#draw = drawFrom(plan.seed);
    this.model = new Model(drawFrom(plan.seed + 1));
    this.usage = new Map(cluster.members.map((member) => [member, new Usage(member.directory)]));
  }

  static async start(plan: Plan): Promise<ClusterRun> {
    const store = STORES[plan.name]!;
    const options: Partial<MonthOptions> = {
      ...SMALL_THRESHOLDS,
      definition: store.definition,
      environment: scheduleBackups(plan.prefix),
    };
    const cluster = await ProcessCluster.start({ size: 3, options, program: PROGRAM });
    const client = await store.connect({ endpoints: cluster.endpoints, timeouts });
    return new ClusterRun(plan, cluster, client);
  }

  /** Rejects at the first failure. */
  async run(): Promise<void> {
    try {
      await Promise.all([
        this.#write(),
        this.#repeat(() => this.#readPoints()),
        this.#repeat(() => this.#scan()),
        this.#repeat(() => this.#backUp()),
        this.#repeat(() => this.#sample()),
        this.#injectFaults(),
      ]);
      await this.#checkEnd();
    } finally {
      this.#isOver = true;
      await this.#client.close();
      this.#cluster.end();
    }
  }

  async #repeat(step: () => Promise<void>): Promise<void> {
    while (!this.#isOver) await step();
  }

  async #untilWrite(number: number): Promise<void> {
    while (this.#acknowledged < number && !this.#isOver) await sleep(POLL_MS);
  }

  #afterWrites(count: number): Promise<void> {
    return this.#untilWrite(this.#acknowledged + count);
  }

  /** The work may fail if the campaign stops the member meanwhile. */
  async #unlessStopped(member: Member, work: () => Promise<void>): Promise<void> {
    const stops = this.#stops.get(member);
    if (!member.isRunning) return;
    await work().catch((error: unknown) => {
      if (error instanceof WrongValue || this.#stops.get(member) === stops) throw error;
    });
  }

  *#writes(): Generator<Change[]> {
    const { model } = this;
    yield* model.sweep(0, false);
    for (;;) {
      yield model.scatter();
      if (!this.#isPurgeDue) continue;
      this.#isPurgeDue = false;
      yield* model.sweep(KEYS.length / 3, true);
      // The compactor needs some time while the state is small.
      for (let count = 0; count < WRITES_BETWEEN_FAULTS; count += 1) yield model.scatter();
      yield* model.sweep(KEYS.length / 3, false);
    }
  }

  async #write(): Promise<void> {
    for (const changes of this.#writes()) {
      await Promise.all([this.#client.write(changes), sleep(1000 / this.#plan.rate)]);
      this.#acknowledged = this.model.writes;
      if (this.#isOver) return;
    }
  }

  async #readPoints(): Promise<void> {
    for (const keys of PAGES) {
      const acknowledged = this.#acknowledged;
      for (const member of this.#cluster.members) {
        await this.#unlessStopped(member, async () => {
          const compared = await checkPointReads(member, keys, this.#store, this.model);
          this.counts.compared += compared;
        });
      }
      if (this.#isOver) return;
      await this.#untilWrite(acknowledged + 1);
    }
  }

  async #scan(): Promise<void> {
    await checkScan(this.#client, this.#draw(KEYS.length), this.#acknowledged, this.model);
    this.counts.scans += 1;
    await this.#afterWrites(WRITES_PER_SCAN);
  }

  /** Every second backup is read slowly. */
  async #backUp(): Promise<void> {
    await this.#afterWrites(WRITES_BETWEEN_FAULTS);
    if (this.#isOver) return;
    const { counts } = this;
    const isSlow = counts.backups % 2 === 0;
    const member =
      counts.backups === 0 ? this.#cluster.members[0]! : one(this.#draw, this.#cluster.running());
    const file = path.join(this.#cluster.directory, 'backup');
    let due = this.#acknowledged;
    const pace = (bytes: number): Promise<void> => {
      if (isSlow) due += bytes / BACKUP_BYTES_PER_WRITE;
      return this.#untilWrite(due);
    };
    let isComplete = false;
    await this.#unlessStopped(member, async () => {
      const { events } = await member.stats();
      try {
        await takeBackup(member, file, pace);
        isComplete = true;
      } catch (error) {
        // A member that lags on a busy host gets a snapshot, which ends its backups.
        const installed = (await this.#untilCaughtUp(member)).events.SnapshotInstalled;
        if (installed === events.SnapshotInstalled) throw error;
      }
    });
    if (isComplete) {
      await checkBackup(file);
      counts.backups += 1;
      if (isSlow) counts.slowBackups += 1;
    } else counts.interruptedBackups += 1;
  }

  async #sample(): Promise<void> {
    for (const [member, usage] of this.usage) {
      await this.#unlessStopped(member, async () =>
        usage.note(this.#plan.report.seconds, await member.stats()),
      );
      const { output } = member.process;
      if (output !== '') throw new Error(`member ${member.id} reports: ${output}`);
    }
    await sleep(SAMPLE_MS);
  }

  /** Runs whole rounds of faults, and then ends all work. Member 1 runs throughout, to show leaks. */
  async #injectFaults(): Promise<void> {
    const { report, seconds } = this.#plan;
    const mortals = this.#cluster.members.slice(1);
    for (let round = 0; !this.#isOver; round += 1) {
      await this.#moveLeadership(this.#cluster.members[round % 3]!);
      await this.#interrupt(one(this.#draw, mortals), 'kills', async () => {
        await this.#afterWrites(ABSENT_WRITES);
        // The second absence is the longest. It ends well before growth is measured.
        while (round === 1 && report.seconds < seconds / 4 && !this.#isOver) await sleep(SAMPLE_MS);
        this.counts.absences += 1;
      });
      this.#isPurgeDue = true;
      await this.#interrupt(one(this.#draw, mortals), 'restarts');
      await this.#interrupt(one(this.#draw, mortals), 'kills');
      if (report.seconds >= seconds && this.counts.slowBackups > 0) this.#isOver = true;
    }
  }

  async #moveLeadership({ id }: Member): Promise<void> {
    const admin = await connect({ endpoints: this.#cluster.endpoints, timeouts });
    // A transfer to a member that lags may time out, and any leader will do.
    await admin.transfer(id).catch(() => {});
    await admin.close();
  }

  /** Stops a member during `meanwhile`, and waits until it has caught up. */
  async #interrupt(
    member: Member,
    how: 'kills' | 'restarts',
    meanwhile?: () => Promise<void>,
  ): Promise<void> {
    await this.#afterWrites(WRITES_BETWEEN_FAULTS);
    if (this.#isOver) return;
    this.#stops.set(member, (this.#stops.get(member) ?? 0) + 1);
    await (how === 'kills' ? member.killed() : member.stop());
    this.counts[how] += 1;
    await meanwhile?.();
    if (this.#isOver) return;
    await member.start();
    const { events } = await this.#untilCaughtUp(member);
    this.counts.transfers += events.SnapshotInstalled!;
  }

  async #untilCaughtUp(member: Member): Promise<MemberMetrics> {
    const { commitIndex } = await this.#cluster.members[0]!.status();
    return until(`member ${member.id} to catch up`, async () => {
      const stats = await member.stats();
      return stats.status.appliedIndex >= commitIndex && stats;
    });
  }

  /** Compares every key on each member, and on one that is restored from the archive. */
  async #checkEnd(): Promise<void> {
    const cluster = this.#cluster;
    await cluster.converged();
    const leader = await cluster.leader();
    const { appliedIndex } = await leader.status();
    for (const member of cluster.members) await this.#checkAllKeys(member);
    await until('the archive to have every write', async () => {
      const statuses = await Promise.all(cluster.members.map((member) => member.status()));
      return statuses.some(({ archive }) => archive!.index >= appliedIndex);
    });
    await this.#sample();
    await Promise.all(cluster.members.map((member) => member.stop()));

    const restored = await restoreArchive(this.#plan.prefix, this.#store, leader, PROGRAM);
    await restored.start();
    await this.#checkAllKeys(restored);
    await restored.stop();
  }

  async #checkAllKeys(member: Member): Promise<void> {
    for (const keys of PAGES) {
      await until(
        `the last write on ${path.basename(member.directory)}`,
        async () => (await checkPointReads(member, keys, this.#store, this.model)) === keys.length,
      );
    }
  }
}
