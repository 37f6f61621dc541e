/**
 * Real servers: seeds of the shop example for each minute of CPU time, the time of a reset, and the
 * memory of a long campaign. The CPU time includes the drivers and their servers.
 */
import { mkdtempSync, readdirSync, readFileSync, readlinkSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { loadConfig, simulate } from 'seedraft';
import { CASES, CaseProject } from '../programs/servers/cases.ts';

export interface ServersResults {
  /** Compiling, making the template and the first run, with an empty cache. */
  readonly firstSeconds: number;
  readonly seedsPerMinute: number;
  readonly operations: number;
  /** Of a run that ends as soon as its server is ready. */
  readonly resetMillis: number;
  /** Of this process and the driver, after each quarter of the seeds. */
  readonly residentMegabytes: readonly number[];
}

const WARM_UP = 10;
const RESETS = 40;
const TICKS_PER_SECOND = 100;
const PAGE_BYTES = 4096;
const EMPTY = { name: 'empty', workload: { kind: 'none', for: '1ms' }, liveness: false } as const;

/** The CPU seconds and the memory of this process, and of the drivers from this cache. */
function usage(cache: string): { seconds: number; bytes: number } {
  const { user, system } = process.cpuUsage();
  const sum = { seconds: (user + system) / 1e6, bytes: process.memoryUsage.rss() };
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
    try {
      if (!readlinkSync(`/proc/${pid}/exe`).startsWith(cache)) continue;
      // From the state on. Fields 11 to 14 are its own times and those of its ended children.
      const fields = readFileSync(`/proc/${pid}/stat`, 'utf8')
        .split(') ')[1]!
        .split(' ')
        .map(Number);
      sum.seconds += fields.slice(11, 15).reduce((all, one) => all + one) / TICKS_PER_SECOND;
      sum.bytes += fields[21]! * PAGE_BYTES;
    } catch {
      // It has ended, or belongs to another user.
    }
  }
  return sum;
}

export async function benchServers(scenario: string, seeds: number): Promise<ServersResults> {
  const cache = mkdtempSync(path.join(tmpdir(), 'seedraft-cache-'));
  process.env.XDG_CACHE_HOME = cache;
  const project = new CaseProject(CASES[0]!, true);
  const alone = new CaseProject(CASES.find(({ name }) => name === 'deadlock')!, true);

  const began = performance.now();
  const config = await loadConfig(project.configFile);
  simulate(config, scenario, 0);
  const firstSeconds = (performance.now() - began) / 1000;
  for (let seed = 1; seed <= WARM_UP; seed += 1) simulate(config, scenario, `warm-${seed}`);

  const before = usage(cache).seconds;
  const residentMegabytes: number[] = [];
  let operations = 0;
  for (let seed = 1; seed <= seeds; seed += 1) {
    const result = simulate(config, scenario, seed);
    if (result.rule !== null) throw new Error(`seed ${seed}: ${result.sentence}`);
    operations += result.operations.invoked;
    if (seed % Math.ceil(seeds / 4) === 0) residentMegabytes.push(usage(cache).bytes / 1e6);
  }
  const seedsPerMinute = (60 * seeds) / (usage(cache).seconds - before);

  const server = await alone.load();
  for (let seed = 1; seed <= WARM_UP; seed += 1) simulate(server, EMPTY, seed);
  const beforeResets = usage(cache).seconds;
  for (let seed = 1; seed <= RESETS; seed += 1) simulate(server, EMPTY, seed);
  const resetMillis = (1000 * (usage(cache).seconds - beforeResets)) / RESETS;

  project.remove();
  alone.remove();
  rmSync(cache, { recursive: true });
  return {
    firstSeconds,
    seedsPerMinute,
    operations: operations / seeds,
    resetMillis,
    residentMegabytes,
  };
}
