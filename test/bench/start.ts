/** The CPU time of three starts, for this build and an earlier one in turns. It needs Linux. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { ROOT } from '../mutants/root.ts';
import { freePorts } from '../node/free-ports.ts';
import { inTemporaryFolder } from './campaigns/command.ts';
import { folderOf } from './campaigns/report.ts';
import { interleaveAsync } from './rounds.ts';

/** The commit of 0.10.0. */
const BASELINE = 'e2c6296a';

type Side = 'before' | 'after';

/** Node would parse the host's extra certificates at each start. */
const env = { ...process.env, NODE_EXTRA_CA_CERTS: '' };

/** The fields are cutime and cstime of proc(5), in hundredths of a second. */
function secondsOfChildren(): number {
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1)!.split(' ');
  return (Number(fields[13]) + Number(fields[14])) / 100;
}

async function costOf(start: (folder: string) => unknown): Promise<number> {
  const before = secondsOfChildren();
  await inTemporaryFolder(async (folder) => await start(folder));
  return secondsOfChildren() - before;
}

function importPackage(build: string): void {
  execFileSync(process.execPath, ['--input-type=module', '-e', "import 'seedraft'"], {
    cwd: build,
    env,
  });
}

async function serveUntilLeader(build: string, folder: string): Promise<void> {
  const port = await freePorts(3);
  const [peer, client, http] = [0, 1, 2].map((offset) => `127.0.0.1:${port + offset}`);
  const flags =
    `--bootstrap --cluster bench --id 1 --members 1=${peer}/${client} --log-format json ` +
    `--peer-listen ${peer} --client-listen ${client} --http-listen ${http}`;
  const bin = path.join(build, 'packages/seedraft/bin/seedraft.js');
  const member = spawn(
    process.execPath,
    [bin, 'serve', '--data', path.join(folder, 'seedraft-data'), ...flags.split(' ')],
    { cwd: folder, env },
  );
  let log = '';
  for (const stream of [member.stdout, member.stderr]) {
    createInterface(stream).on('line', (line) => {
      log += `${line}\n`;
      if (line.includes('"role":"leader"')) member.kill('SIGKILL');
    });
  }
  await once(member, 'close');
  if (!member.killed) throw new Error(`the member ended before it led:\n${log}`);
}

function cloneAndFuzz(commit: string, folder: string): void {
  const script = `git clone --quiet --no-checkout "$0" . && git checkout --quiet "$1" &&
    npm ci --prefer-offline && npm run fuzz -- swarm --seeds 10`;
  execFileSync('sh', ['-c', script, ROOT, commit], { cwd: folder, stdio: 'pipe' });
}

export async function benchStart(
  rounds: number,
  { only = 'import,member,clone' }: { readonly only?: string | undefined },
  say: (line: string) => void,
): Promise<Record<string, unknown>> {
  const builds = { before: folderOf(BASELINE), after: ROOT };
  const commits = { before: BASELINE, after: 'HEAD' };
  const starts: Record<string, (side: Side, folder: string) => unknown> = {
    import: (side) => importPackage(builds[side]),
    member: (side, folder) => serveUntilLeader(builds[side], folder),
    clone: (side, folder) => cloneAndFuzz(commits[side], folder),
  };

  say('\nCPU seconds of a start, with child processes');
  const report: Record<string, unknown> = {};
  for (const part of only.split(',')) {
    const start = starts[part];
    if (start === undefined)
      throw new Error(`--only ${part}: choose from ${Object.keys(starts).join()}`);
    const { before = NaN, after = NaN } = await interleaveAsync(rounds, {
      before: () => costOf((folder) => start('before', folder)),
      after: () => costOf((folder) => start('after', folder)),
    });
    say(
      `  ${part}: ${after.toFixed(2)}, 0.10.0 ${before.toFixed(2)}: ${(after / before).toFixed(2)} of its time`,
    );
    report[part] = { before, after };
  }
  return report;
}
