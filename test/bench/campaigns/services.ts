/** What a test of a service costs with warm caches, in two builds: its first run, and its seeds. */
import { execFileSync } from 'node:child_process';
import { cpSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { ROOT } from '../../mutants/root.ts';
import { median } from '../rounds.ts';
import { type Fuzzed, fuzzIn, inTemporaryFolder } from './command.ts';
import { watchServers } from './cpu-time.ts';
import type { Builds } from './throughput.ts';

const HERE = path.join(ROOT, 'test/bench/campaigns');
/** It also brings the packages of the shop. */
const PARSE_SERVER = 'parse-server@9.10.0';
const ROUNDS = 3;
const SEEDS = 8;

export interface Pair {
  readonly what: string;
  readonly baseline: number;
  readonly measured: number;
}

export function benchServices(builds: Builds, onPair: (pair: Pair) => void): Promise<void> {
  return inTemporaryFolder(async (folder) => {
    const cache = path.join(folder, '.cache');
    cpSync(path.join(builds.baseline, 'examples/shop'), `${folder}/shop`, { recursive: true });
    cpSync(path.join(HERE, 'parse-server'), `${folder}/parse-server`, { recursive: true });
    writeFileSync(path.join(folder, 'package.json'), '{ "type": "module", "private": true }');
    const quietly = ['--ignore-scripts', '--prefer-offline', '--no-audit', '--loglevel=error'];
    execFileSync('npm', ['install', ...quietly, PARSE_SERVER], { cwd: folder, stdio: 'pipe' });

    const inBoth = async (service: string, scenario: string, seeds: number) => {
      const args = [path.join(HERE, scenario), '--seeds', String(seeds)];
      const of = async (build: string): Promise<Fuzzed> => {
        const serverSeconds = watchServers(cache);
        const done = await fuzzIn(path.join(folder, service), cache, { build, args });
        if (done.problem !== null) throw new Error(`${service} in ${build}: ${done.problem}`);
        const seconds = done.reading.seconds + serverSeconds();
        return { ...done, reading: { ...done.reading, seconds } };
      };
      return { baseline: await of(builds.baseline), measured: await of(builds.measured) };
    };
    type Round = Awaited<ReturnType<typeof inBoth>>;
    const tell = (what: string, rounds: readonly Round[], of: (done: Fuzzed) => number): void =>
      onPair({
        what,
        baseline: median(rounds.map(({ baseline }) => of(baseline))),
        measured: median(rounds.map(({ measured }) => of(measured))),
      });

    for (const service of ['shop', 'parse-server']) {
      const rounds: Round[] = [];
      // The first round fills the caches.
      while (rounds.length <= ROUNDS) rounds.push(await inBoth(service, 'first-run.yaml', 1));
      const warm = rounds.slice(1);
      tell(`${service}, first run, seconds`, warm, ({ wallSeconds }) => wallSeconds);
      tell(`${service}, first run, CPU seconds`, warm, ({ reading }) => reading.seconds);
    }

    const campaign = [await inBoth('parse-server', 'restarts.yaml', SEEDS)];
    const perSecond = (count: 'runs' | 'events') => (done: Fuzzed) =>
      done[count] / done.reading.seconds;
    tell(`parse-server, seeds per CPU second over ${SEEDS}`, campaign, perSecond('runs'));
    tell('parse-server, their events per CPU second', campaign, perSecond('events'));
  });
}
