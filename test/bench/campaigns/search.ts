/** `npm run bench -- search`: the bugs of applications, and the operations of a campaign. */
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { ROOT } from '../../mutants/root.ts';
import { PREVIOUS } from '../../released/build.ts';
import { type Fuzzed, fuzz, inTemporaryFolder } from './command.ts';
import { type CampaignFlags, folderOf } from './report.ts';

const REPORTS = path.join(ROOT, 'test/testbed/search/reports');
const LARGE_REPORTS = path.join(ROOT, 'test/testbed/search/large-reports');
const SECONDS = 30;
/** The corrected applications whose whole campaigns are compared. */
const CORRECTED = ['forum', 'shop'];

const cellOf = ({ problem, reading }: Fuzzed): string =>
  problem?.startsWith('exit 10:')
    ? reading.seconds.toFixed(1)
    : `${problem ?? 'missed'} (${reading.seconds.toFixed(0)})`;

/** The applications are not compiled with the benchmarks, so their `BUGS` are read as text. */
function bugsOfLargeApplications(): { file: string; bug: string }[] {
  return readdirSync(LARGE_REPORTS).flatMap((file) => {
    const source = readFileSync(path.join(LARGE_REPORTS, file), 'utf8');
    return [...source.matchAll(/'([a-z-]+)':\s+'https:/g)].map(([, bug]) => ({ file, bug: bug! }));
  });
}

export async function benchSearch(
  { build, only, scale = '1' }: CampaignFlags,
  say: (line: string) => void,
): Promise<Record<string, Fuzzed[]>> {
  const all = readdirSync(REPORTS).map((file) => path.parse(file).name);
  const isWanted = (name: string): boolean => only?.split(',').includes(name) ?? true;
  const args = ['--for', `${SECONDS * Number(scale)}s`];
  const report: Record<string, Fuzzed[]> = {};

  async function inBoth(name: string, hasBug: boolean): Promise<Fuzzed[]> {
    return await inTemporaryFolder(async (project) => {
      cpSync(path.join(REPORTS, `${name}.ts`), path.join(project, 'application.ts'));
      const config = `import { create } from './application.ts';\nexport default create(${hasBug});\n`;
      writeFileSync(path.join(project, 'seedraft.config.ts'), config);
      const results: Fuzzed[] = [];
      for (const one of [build ?? ROOT, PREVIOUS])
        results.push(await fuzz({ build: folderOf(one), args, project }));
      report[hasBug ? name : `${name}, corrected`] = results;
      return results;
    });
  }

  say(`\nCPU seconds of a campaign that finds the bug, in this build and in ${PREVIOUS}`);
  for (const name of all.filter(isWanted)) {
    const cells = (await inBoth(name, true)).map(cellOf);
    say(`  ${name}: ${cells.join(', ')}`);
  }
  for (const name of isWanted('operations') ? CORRECTED : []) {
    const results = await inBoth(name, false);
    const [ours, theirs] = results.map(({ ops, searched, reading }) =>
      Math.round((ops + searched) / reading.seconds),
    );
    const problem = results.find((one) => one.problem !== null)?.problem;
    say(
      `  operations per CPU second of ${name}: ${problem ?? `${ours}, ${theirs}: ${(ours! / theirs!).toFixed(1)}x`}`,
    );
  }

  say('\nCPU seconds of a campaign that finds the bug in a large application, in this build');
  for (const { file, bug } of bugsOfLargeApplications().filter((one) => isWanted(one.bug))) {
    const result = await inTemporaryFolder((project) => {
      cpSync(LARGE_REPORTS, project, { recursive: true });
      const config = `import { create } from './${file}';\nexport default create('${bug}');\n`;
      writeFileSync(path.join(project, 'seedraft.config.ts'), config);
      return fuzz({ build: folderOf(build ?? ROOT), args, project });
    });
    report[bug] = [result];
    say(`  ${bug}: ${cellOf(result)}`);
  }
  return report;
}
