/**
 * Times each feature through each interface, at its usual size and at ten times that, in turns with
 * its peer. `../README.md` has the method. A call that fails ends the benchmark; a slow one does not.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { ROOT } from '../../mutants/root.ts';
import { folderOf } from '../campaigns/report.ts';
import { interleaveAsync } from '../rounds.ts';
import { checkGroup } from './commands.ts';
import { type Group, type Settings, SIZES } from './feature.ts';
import { keyValueGroup } from './key-value.ts';
import { redisGroup } from './redis.ts';
import { type Result, reportLines } from './report.ts';
import { tablesGroup } from './tables.ts';
import { benchTestbed } from './testbed.ts';

/** Times the features whose names match. `rounds` is null for a smoke test. */
type Bench = (
  settings: Settings,
  wanted: RegExp,
  rounds: number | null,
) => Promise<Result[]> | Result[];

const onServers =
  (start: (settings: Settings) => Promise<Group>): Bench =>
  async (settings, wanted, rounds) => {
    const group = await start(settings);
    try {
      return await measure(group, wanted, rounds);
    } finally {
      await group.stop();
    }
  };

const GROUPS: Readonly<Record<string, Bench>> = {
  keys: onServers(keyValueGroup),
  redis: onServers(redisGroup),
  tables: onServers(tablesGroup),
  check: onServers(checkGroup),
  testbed: benchTestbed,
};

const SMOKE_SCALE = 0.01;

type Flags = Readonly<Partial<Record<'only' | 'features' | 'scale' | 'build' | 'seed', string>>> & {
  /** Calls each feature at its smallest size, without a warm-up. The figures mean nothing. */
  readonly smoke?: boolean;
};

export async function benchInterfaces(
  rounds: number,
  flags: Flags,
  say: (line: string) => void,
): Promise<Result[]> {
  const names = flags.only?.split(',') ?? Object.keys(GROUPS);
  if (!names.every((name) => Object.hasOwn(GROUPS, name)))
    throw new Error(`--only: give some of ${Object.keys(GROUPS).join()}`);
  const scale = flags.smoke ? SMOKE_SCALE : Number(flags.scale ?? 1);
  if (!(scale > 0)) throw new Error('--scale takes a positive number');
  const common = { scale, build: folderOf(flags.build ?? ROOT), seed: flags.seed ?? '1' };
  const wanted = new RegExp(flags.features ?? '');

  const results: Result[] = [];
  for (const name of names) {
    const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-bench-'));
    try {
      results.push(
        ...(await GROUPS[name]!({ ...common, folder }, wanted, flags.smoke ? null : rounds)),
      );
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  }
  for (const line of reportLines(results)) say(line);
  return results;
}

/**
 * All features run at the usual size first, since the state of a group only grows. `rounds` is null
 * for a smoke test.
 */
async function measure(group: Group, wanted: RegExp, rounds: number | null): Promise<Result[]> {
  const features = group.features.filter(({ name }) => wanted.test(name));
  const results = features.map(
    ({ name, grows, isProportional = false }): Result => ({
      name,
      grows,
      isProportional,
      peerName: group.peer,
      ours: [],
      peer: [],
    }),
  );
  for (const size of rounds === null ? SIZES.slice(0, 1) : SIZES) {
    for (const [at, feature] of features.entries()) {
      console.error(`${feature.name}, size ${size}`);
      const { ours, peer } = await feature.prepare(size);
      const medians =
        rounds === null
          ? { ours: await ours(), peer: await peer?.() }
          : await interleaveAsync(rounds, { ours, ...(peer && { peer }) });
      results[at]!.ours.push(medians.ours!);
      if (peer) results[at]!.peer.push(medians.peer!);
    }
  }
  return results;
}
