/**
 * Proves that the README works with each supported Node and npm, for a user who is not root.
 * `--node` and `--npm` list major versions. It tests the README as committed in HEAD, so commit
 * your changes first.
 */
import { spawnSync } from 'node:child_process';
import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { ROOT } from '../mutants/root.ts';
import { tool } from './platforms/platform.ts';
import { Report } from './report.ts';

const { values } = parseArgs({
  options: {
    node: { type: 'string', default: '26' },
    npm: { type: 'string', default: '11' },
    json: { type: 'boolean', default: false },
  },
});

const report = new Report('readme', values.json);
// The unprivileged user must be able to read the Node that is installed here.
const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-versions-'));
chmodSync(folder, 0o755);

/** Returns the folder of the installed program. */
function installNode(version: string): string {
  const prefix = path.join(folder, `node${version}`);
  const flags = ['--yes', '--prefix', prefix, '--override-channels', '--channel', 'conda-forge'];
  tool(folder, 'micromamba', 'create', ...flags, `nodejs=${version}`);
  return path.join(prefix, 'bin');
}

/** Returns the folder of the installed program. */
function installNpm(version: string): string {
  const prefix = path.join(folder, `npm${version}`);
  tool(folder, 'npm', 'install', '--no-audit', '--prefix', prefix, '--global', `npm@${version}`);
  return path.join(prefix, 'bin');
}

const npms = new Map(values.npm.split(',').map((version) => [version, installNpm(version)]));
const passed: string[] = [];
const wrong: string[] = [];
for (const node of values.node.split(',')) {
  const nodeBin = installNode(node);
  for (const [npm, npmBin] of npms) {
    const name = `Node ${node} with npm ${npm}`;
    report.progress(name);
    const { status } = spawnSync(process.execPath, [path.join(ROOT, 'scripts/readme.mjs')], {
      env: { ...process.env, PATH: [npmBin, nodeBin, process.env.PATH].join(path.delimiter) },
      stdio: ['ignore', 2, 2],
    });
    if (status === 0) passed.push(name);
    else wrong.push(`the README has failed on ${name}`);
  }
}
rmSync(folder, { recursive: true });
process.exitCode = report.end(passed.join(', '), { passed }, wrong);
