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

const GROUPS: Readonly<Record<string, (settings: Settings) => Promise<Group>>> = {
  keys: keyValueGroup,
  redis: redisGroup,
  tables: tablesGroup,
  check: checkGroup,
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
    const group = await GROUPS[name]!({ ...common, folder });
    try {
      results.push(...(await measure(group, wanted, flags.smoke ? null : rounds)));
    } finally {
      await group.stop();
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
