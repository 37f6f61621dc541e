/**
 * `npm run bench:node -- --on-disk [--beside 0.8.0]`: members with a state on disk, while they
 * verify it in the background. Each round starts them again, since a start begins that work.
 */
import { rmSync } from 'node:fs';
import path from 'node:path';
import { type Client, connect, openBackup } from 'seedraft/client';
import { freePorts } from '../../node/free-ports.ts';
import { timeoutsFor } from '../../soak/timeouts.ts';
import { until } from '../../tools/until.ts';
import { median } from '../rounds.ts';
import { Cluster } from './cluster.ts';
import { member, ON_DISK, ours } from './contestants.ts';
import type { MeasuredProcess } from './processes.ts';

/**
 * A start verifies up to 64 MiB before it serves. This state is larger, so it is verified in the
 * background, for longer than a round's gets, scans and puts take.
 */
const CONTENTS = { keys: 180_000, bytes: 400 };
const CALLERS = 64;
const MEASURE = { warmMs: 2500, measureMs: 3000, toLeader: true };
const timeouts = timeoutsFor(true);

class Build {
  /** The samples of each measure. */
  readonly samples = new Map<string, number[]>();
  readonly #build: string;
  readonly #folder: string;
  readonly #cluster: Cluster;

  private constructor(build: string, folder: string, cluster: Cluster) {
    this.#build = build;
    this.#folder = folder;
    this.#cluster = cluster;
  }

  /** Leaves the members stopped, so that no build works while another is measured. */
  static async fill(build: string, folder: string): Promise<Build> {
    const cluster = await Cluster.start(ours(null, ON_DISK, build), folder, 1000, CONTENTS);
    // The first reads make LevelDB compact what was filled in.
    await cluster.measure('gets', CALLERS, MEASURE);
    await cluster.settle();
    const filled = new Build(build, folder, cluster);
    await filled.#stopMembers();
    return filled;
  }

  async round(): Promise<void> {
    const cluster = this.#cluster;
    await this.#startMembers();
    for (const operation of ['gets', 'scans', 'puts'] as const) {
      const { perSecond, memberCores, failed } = await cluster.measure(operation, CALLERS, MEASURE);
      if (failed > 0) throw new Error(`${failed} ${operation} have failed`);
      const cores = memberCores.reduce((sum, one) => sum + one);
      this.#note(`${operation}/s`, perSecond);
      this.#note(`${operation}: us of the members' CPU`, (1e6 * cores) / perSecond);
    }
    const leader = await cluster.leader();
    await this.#time('backup', leader, () => backUp(leader));
    await this.#stopMembers();
  }

  /** Measures one transfer alone, and then two beside backups and puts. This ends the cluster. */
  async transfers(): Promise<void> {
    const cluster = this.#cluster;
    await this.#startMembers();
    const leader = await cluster.leader();
    const client = await connect({ endpoints: [leader.client], timeouts });
    await this.#time('transfer', leader, () => this.#transfer(client, leader));

    let isOver = false;
    const repeat = async (work: () => Promise<unknown>): Promise<void> => {
      while (!isOver) await work();
    };
    const { ownMegabytes } = await cluster.withOwnMemory(async () => {
      const beside = [
        repeat(() => backUp(leader)),
        repeat(() => cluster.measure('puts', CALLERS, MEASURE)),
      ];
      await Promise.all([this.#transfer(client, leader), this.#transfer(client, leader)]);
      isOver = true;
      await Promise.all(beside);
      return {};
    }, [leader]);
    this.#note('two transfers, backups and puts: MB of the leader', ownMegabytes);
    await client.close();
    await cluster.stop();
  }

  /** Sends the state to a new learner, and removes that again. */
  async #transfer(client: Client, leader: MeasuredProcess): Promise<void> {
    const port = await freePorts(2);
    const flags = ['--join', leader.client, '--learner', ...ON_DISK];
    const added = member(path.join(this.#folder, `${port}`), port, flags, null, this.#build);
    const { commitIndex } = await client.status({ address: leader.client });
    added.start();
    const { id } = await until('the new member to have the state', async () => {
      const status = await client.status({ address: added.client }).catch(() => null);
      return status !== null && status.appliedIndex >= commitIndex && status;
    });
    await added.end('SIGKILL');
    // Another change of the members may be under way.
    await until('its removal', () =>
      client.members.remove(id).then(
        () => true,
        () => false,
      ),
    );
    rmSync(added.folder, { recursive: true });
  }

  /** Starts one after the other, and times each until it answers. */
  async #startMembers(): Promise<void> {
    for (const one of this.#cluster.members) {
      const began = performance.now();
      one.start();
      const backoff = { initial: 10, max: 10 };
      const client = await connect({ endpoints: [one.client], timeouts, backoff });
      await client.status({ address: one.client });
      this.#note('start: ms', performance.now() - began);
      this.#note('start: ms of CPU', 1000 * one.cpuSeconds());
      await client.close();
    }
  }

  async #stopMembers(): Promise<void> {
    await Promise.all(this.#cluster.members.map((one) => one.end('SIGTERM')));
  }

  async #time(name: string, leader: MeasuredProcess, work: () => Promise<void>): Promise<void> {
    const [began, cpuBefore] = [performance.now(), leader.cpuSeconds()];
    await work();
    this.#note(`${name}: ms`, performance.now() - began);
    this.#note(`${name}: ms of the leader's CPU`, 1000 * (leader.cpuSeconds() - cpuBefore));
  }

  #note(name: string, value: number): void {
    this.samples.set(name, [...(this.samples.get(name) ?? []), value]);
  }
}

async function backUp({ client }: MeasuredProcess): Promise<void> {
  const backup = await openBackup({ endpoints: [client], timeout: 120_000, silence: 120_000 });
  for await (const _ of backup.chunks);
}

/** `builds` has the folder of each build by its name. Ratios compare the first with the last. */
export async function onDisk(
  builds: Readonly<Record<string, string>>,
  folder: string,
  rounds: number,
  say: (line: string) => void,
): Promise<void> {
  const all = new Map<string, Build>();
  for (const [name, build] of Object.entries(builds)) {
    say(`${name}: filling in ${CONTENTS.keys} keys`);
    all.set(name, await Build.fill(build, path.join(folder, `disk-${all.size}`)));
  }
  for (let round = 0; round < rounds; round += 1) {
    for (const [name, build] of round % 2 === 0 ? all : [...all].reverse()) {
      say(`${name}: round ${round + 1} of ${rounds}`);
      await build.round();
    }
  }
  for (const [name, build] of all) {
    say(`${name}: transfers`);
    await build.transfers();
  }

  const rows = [...[...all.values()][0]!.samples.keys()].map((measure) => {
    const samples = [...all].map(([name, build]) => [name, build.samples.get(measure)!] as const);
    const ratio = median(samples[0]![1]) / median(samples.at(-1)![1]);
    const cells = Object.fromEntries(samples.map(([name, values]) => [name, summarise(values)]));
    return [measure, { ...cells, ...(all.size > 1 && { ratio: Number(ratio.toFixed(2)) }) }];
  });
  console.log(
    `${CONTENTS.keys} keys of ${CONTENTS.bytes} bytes on disk, ${CALLERS} callers; medians and ranges of ${rounds} rounds`,
  );
  console.table(Object.fromEntries(rows));
}

function summarise(values: readonly number[]): string {
  const [middle, least, most] = [median(values), Math.min(...values), Math.max(...values)].map(
    Math.round,
  );
  return values.length === 1 ? `${middle}` : `${middle} (${least} to ${most})`;
}
