/** `npm run bench -- search`: the bugs of applications, and the operations of a campaign. */
import { cpSync, readdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { ROOT } from '../../mutants/root.ts';
import { type Fuzzed, fuzz, inTemporaryFolder } from './command.ts';
import { type CampaignFlags, folderOf } from './report.ts';

const BASELINE = '0.4.0';
const REPORTS = path.join(ROOT, 'test/testbed/search/reports');
const SECONDS = 30;
/** The corrected applications whose whole campaigns are compared. */
const CORRECTED = ['forum', 'shop'];

export async function benchSearch(
  { build, only, scale = '1' }: CampaignFlags,
  say: (line: string) => void,
): Promise<Record<string, Fuzzed[]>> {
  const builds = [folderOf(build ?? ROOT), folderOf(BASELINE)];
  const all = readdirSync(REPORTS).map((file) => path.parse(file).name);
  const isWanted = (name: string): boolean => only?.split(',').includes(name) ?? true;
  const report: Record<string, Fuzzed[]> = {};

  async function inBoth(name: string, hasBug: boolean): Promise<Fuzzed[]> {
    return await inTemporaryFolder(async (project) => {
      cpSync(path.join(REPORTS, `${name}.ts`), path.join(project, 'application.ts'));
      const config = `import { create } from './application.ts';\nexport default create(${hasBug});\n`;
      writeFileSync(path.join(project, 'seedraft.config.ts'), config);
      const args = ['--for', `${SECONDS * Number(scale)}s`];
      const results: Fuzzed[] = [];
      for (const one of builds) results.push(await fuzz({ build: one, args, project }));
      report[hasBug ? name : `${name}, corrected`] = results;
      return results;
    });
  }

  say(`\nCPU seconds of a campaign that finds the bug, in this build and in ${BASELINE}`);
  for (const name of all.filter(isWanted)) {
    const cells = (await inBoth(name, true)).map(({ problem, reading }) =>
      problem?.startsWith('exit 10:')
        ? reading.seconds.toFixed(1)
        : `${problem ?? 'missed'} (${reading.seconds.toFixed(0)})`,
    );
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
  return report;
}
