/**
 * `npm run soak -- server-bugs [--seeds 50] [ISSUE...]`: tries public bug reports with the version
 * that has the bug, and with the one that fixes it. Prints the findings for the table in
 * test/soak/README.md, and exits with 1 if a bug is not found or a fix fails. Needs an npm
 * registry.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { loadConfig, simulate } from 'seedraft';
import type { ScenarioInput } from 'seedraft/sim';
import { ROOT } from '../mutants/root.ts';
import { PRELUDE, REPORTS, type Report } from './servers/reports.ts';

const options = { seeds: { type: 'string', default: '50' } } as const;
const { values, positionals } = parseArgs({ options, allowPositionals: true });

function install(folder: string, report: Report, version: string): void {
  const write = (name: string, text: string): void => writeFileSync(path.join(folder, name), text);
  write('package.json', '{ "type": "module", "private": true }');
  const packages = [`library@npm:${report.package}@${version}`, ...(report.peers ?? [])];
  const flags = [
    '--no-audit',
    '--no-fund',
    '--ignore-scripts',
    '--omit=optional',
    '--loglevel=error',
  ];
  execFileSync('npm', ['install', ...flags, ...packages], {
    cwd: folder,
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  symlinkSync(ROOT, path.join(folder, 'node_modules/seedraft'));

  write('app.js', `${PRELUDE}\n${report.program}`);
  write('client.js', 'export default () => {};');
  write(
    'seedraft.config.js',
    `import { defineConfig, postgres, program, redis } from 'seedraft/programs';
    export default defineConfig({
      programs: { db: ${report.server}, app: program('./app.js', { instances: ${report.instances ?? 1}, spared: true, ready: false }) },
      client: './client.js',
      always: { 'no problem': ({ exposed }) => Object.values(exposed).find(({ problem }) => problem)?.problem ?? true },
      eventually: { 'all work ends': ({ exposed }) => exposed['app-1']?.done === true },
      settles: 120000,
    });`,
  );
}

interface Outcome {
  readonly verdict: string;
  readonly text: string;
}

/** Describes the first failing seed, with the time since the first seed began. */
async function outcomeOf(report: Report, version: string): Promise<Outcome> {
  const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-library-'));
  try {
    install(folder, report, version);
    const config = await loadConfig(path.join(folder, 'seedraft.config.js'));
    const workload = { for: '5s', clients: 1, rate: 1 } as const;
    const scenario: ScenarioInput = {
      name: 'report',
      swarm: ['network', 'process'],
      workload,
      ...report.scenario,
    };

    const began = performance.now();
    for (let seed = 1; seed <= Number(values.seeds); seed += 1) {
      const { verdict, rule, sentence, reason } = simulate(config, scenario, seed);
      if (verdict === 'pass') continue;
      const seconds = ((performance.now() - began) / 1000).toFixed(1);
      const text = `seed ${seed}, after ${seconds} s: ${rule ?? verdict}: ${(sentence ?? reason)?.slice(0, 300)}`;
      return { verdict, text };
    }
    return { verdict: 'pass', text: `${values.seeds} seeds pass` };
  } finally {
    rmSync(folder, { recursive: true });
  }
}

for (const report of REPORTS) {
  if (positionals.length > 0 && !positionals.some((one) => report.issue.includes(one))) continue;
  console.log(report.issue);
  for (const version of report.versions) {
    const { verdict, text } = await outcomeOf(report, version);
    const hasBug = version === report.versions[0] || report.isFixIncomplete;
    const isExpected = (hasBug ? ['violation', 'liveness'] : ['pass']).includes(verdict);
    console.log(`  ${isExpected ? '' : 'UNEXPECTED '}${report.package} ${version}: ${text}`);
    if (!isExpected) process.exitCode = 1;
  }
}
