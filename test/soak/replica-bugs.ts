/**
 * `npm run soak -- replica-bugs [--update] [NAME...]`: runs the manual's pages that reproduce
 * publicly reported bugs of ShareDB and y-websocket, with the packages that they install. Each
 * failure must recur when its seed is run again, and show the reported symptom. `--update` rewrites
 * the pages' outputs. Needs an npm registry.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { EXIT } from 'seedraft';
import { GUIDE_TO_LIBRARIES, read, YJS_EXAMPLE } from '../docs/manual.ts';
import { OUTPUT_BLOCK, runBlocks } from '../docs/run-page.ts';
import { ROOT } from '../mutants/root.ts';
import { BIN, runSeedraft } from '../tools/command.ts';

interface Finding {
  readonly sentence: string;
  readonly trace: string;
  /** The output of `explain`, in one line. */
  readonly explanation: string;
}

interface Report {
  readonly issue: string;
  /**
   * The manual page. Its commands up to the first output block find the bug; the later ones pass.
   */
  readonly page: string;
  readonly assertSymptom: (finding: Finding) => void;
}

const REPORTS: readonly Report[] = [
  {
    issue: 'share/sharedb#327',
    page: GUIDE_TO_LIBRARIES,
    assertSymptom({ sentence, explanation }) {
      const [, note, author] = /^client-\d lacks (note-(\d)-\d+),/.exec(sentence) ?? [];
      // A ShareDB client includes `src` only when it resends an edit after reconnecting.
      const resent = `server-1 receives WebSocket \\S*"src":\\S*${note}\\b\\S* from client-${author}`;
      assert.match(explanation, new RegExp(resent));
      assert.match(explanation, new RegExp(`${note} reaches server-1 by \\S+ s\\. No message to`));
    },
  },
  {
    issue: 'yjs/y-websocket#122',
    page: YJS_EXAMPLE,
    assertSymptom({ sentence, trace, explanation }) {
      assert.match(sentence, /^client-\d lacks client-\d in "present"/);
      // Connection 3 is the reconnect, since the two clients opened 1 and 2 before the fault.
      const [, back] = /(client-\d)->server-1 WebSocket.*\(connection 3\)/.exec(trace) ?? [];
      assert.ok(back, 'No client has reconnected');
      const other = back === 'client-1' ? 'client-2' : 'client-1';
      assert.match(explanation, new RegExp(`${other} up, present \\["${other}"\\]`));
    },
  },
];

const options = { update: { type: 'boolean' } } as const;
const { values, positionals } = parseArgs({ options, allowPositionals: true });

/**
 * Installs the packages of a page's `npm install` lines. When the page itself is run, that command
 * is replaced by one that only checks that they are there (test/docs/shell.sh).
 */
function installFor(part: string, folder: string): void {
  const packages = [...part.matchAll(/^npm install (.+)$/gm)]
    .flatMap(([, line]) => line!.split(' '))
    .filter((name) => !name.endsWith('.tgz'));
  if (packages.length === 0) return;
  const flags = ['--no-audit', '--no-fund', '--ignore-scripts', '--loglevel=error'];
  const library = path.join(folder, 'node_modules/seedraft');
  const command = path.join(folder, 'node_modules/.bin/seedraft');

  // Remove the symlinks first, since npm would treat them as extraneous packages.
  for (const link of [library, command]) rmSync(link, { force: true });
  execFileSync('npm', ['install', ...flags, ...packages], {
    cwd: folder,
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  mkdirSync(path.dirname(command), { recursive: true });
  symlinkSync(ROOT, library);
  symlinkSync(BIN, command);
}

/** Runs a part of a page, and returns its text with the output blocks updated. */
async function runPart(part: string, folder: string): Promise<string> {
  installFor(part, folder);
  const { code, output, updated } = await runBlocks(part, folder);
  assert.equal(code, 0, output);
  return updated;
}

async function checkFinding(report: Report, folder: string, name: string): Promise<void> {
  const runIn = (runs: string): Record<'scenario' | 'seed' | 'hash' | 'sentence', string> =>
    JSON.parse(readFileSync(path.join(folder, runs, name, 'run.json'), 'utf8'));
  const { scenario, seed, hash, sentence } = runIn('runs');

  const again = ['run', scenario, '--seed', seed, '--trace', '--out', 'again'];
  const { code, stdout: trace, stderr } = await runSeedraft({ cwd: folder }, ...again);
  assert.equal(code, EXIT.liveness, stderr);
  assert.equal(runIn('again').hash, hash, `Seed ${seed} gives another run`);

  const { stdout } = await runSeedraft({ cwd: folder }, 'explain', `runs/${name}`);
  report.assertSymptom({ sentence, trace, explanation: stdout.replaceAll(/\s+/g, ' ') });
  console.log(`  seed ${seed} repeats, with the reported symptom: ${sentence}`);
}

async function check(report: Report, folder: string): Promise<void> {
  const file = path.join(ROOT, report.page);
  if (report.page.startsWith('examples/')) cpSync(path.dirname(file), folder, { recursive: true });
  writeFileSync(path.join(folder, 'package.json'), '{ "private": true, "type": "module" }\n');
  const page = read(report.page);
  const [output] = page.matchAll(OUTPUT_BLOCK);
  const end = output!.index + output![0].length;

  const failing = await runPart(page.slice(0, end), folder);
  for (const name of readdirSync(path.join(folder, 'runs'))) {
    await checkFinding(report, folder, name);
  }
  const updated = failing + (await runPart(page.slice(end), folder));
  console.log('  the rest of the page passes');

  if (values.update) writeFileSync(file, updated);
  else assert.equal(updated, page, `${report.page} shows another output. Run this with --update`);
}

for (const report of REPORTS) {
  if (positionals.length > 0 && !positionals.some((one) => report.issue.includes(one))) continue;
  console.log(report.issue);
  const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-replicas-'));
  try {
    await check(report, folder);
  } catch (error) {
    console.log(`  UNEXPECTED ${error instanceof Error ? error.message : error}`);
    process.exitCode = 1;
  } finally {
    rmSync(folder, { recursive: true });
  }
}
