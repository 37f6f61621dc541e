/**
 * Proves that code still works with coverage probes inserted, and that the probes record exactly
 * what has run, even if the process is then killed with SIGKILL.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import ts from 'typescript';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { readModules } from './build.ts';
import { changeSince } from './change.ts';
import { instrument } from './probes.ts';
import { changeReport, missedFunctions, packageTable, writePages } from './report.ts';

const SOURCE = `type Unused = number;
export function sum(limit: number) {
  let total = 0;
  outer: for (let at = 0; at < limit; at += 1)
    if (at === 1) continue outer;
    else if (at > 9) throw new Error(
      'never');
    else total += at;
  switch (total) {
    case 0: return null;
    default: const wrap = (a) => (b) => ({ a, b }); return wrap(total)(1);
  }
}
class Idle { wait() {} }
process.stdout.write(JSON.stringify(sum(4)), () => process.kill(process.pid, 'SIGKILL'));
`;
const FILE = 'sim/src/sum.ts';
const root = mkdtempSync(path.join(tmpdir(), 'seedraft-probes-'));
const write = (name, text) => writeFileSync(path.join(root, name), text);
const read = (name) => readFileSync(path.join(root, name));
let modules;
let reached;

afterAll(() => rmSync(root, { recursive: true }));
beforeAll(() => {
  for (const name of ['sim/src', '.tsc/sim/src'])
    mkdirSync(path.join(root, name), { recursive: true });
  const compilerOptions = { target: 'ESNext', module: 'ESNext', sourceMap: true };
  const { outputText, sourceMapText } = ts.transpileModule(SOURCE, { compilerOptions });
  write(FILE, SOURCE);
  write('.tsc/sim/src/sum.js', outputText);
  write('.tsc/sim/src/sum.js.map', sourceMapText);
  modules = readModules(root);
  write('run.mjs', modules[0].code);

  const options = { cwd: root, env: { PROBE_LOG: 'log' }, encoding: 'utf8' };
  const result = spawnSync(process.execPath, ['run.mjs'], options);
  expect(result).toMatchObject({ stdout: '{"a":5,"b":1}', signal: 'SIGKILL' });
  const numbers = new Uint32Array(new Uint8Array(read('log')).buffer);
  reached = new Set(Array.from(numbers, (number) => modules[0].places[number].key));
});

test('the table, the list and the page show what has not run', () => {
  expect(packageTable(modules, reached)[1]).toMatch(/^sim +9 of 11 \(81.8 %\) +4 of 5 \(80.0 %\)/);
  expect(missedFunctions(modules, reached)).toEqual([`${FILE}:14 wait`]);
  writePages(root, modules, reached);
  expect(`${read('coverage/sum.ts.html')}`).toMatch(/statement not covered" >return null/);
});

test('a change is all of a new file, and the edited lines of a committed one', () => {
  const identity = ['-c', 'user.name=a', '-c', 'user.email=a@b', '-c', 'commit.gpgsign=false'];
  const git = (...args) =>
    execFileSync('git', [...identity, ...args], { cwd: root, stdio: 'pipe' });
  const report = () => changeReport(modules, reached, changeSince(root, 'HEAD')).join('\n');
  git('init');
  git('commit', '--allow-empty', '-mempty');
  expect(report()).toContain(`13 of 16 (81.2 %)\n  not reached: ${FILE}:6, 10, 14`);

  write(FILE, SOURCE.replace('never', 'old').replace('total = 0', 'total = 1'));
  git('add', FILE);
  git('commit', '-mold');
  write(FILE, SOURCE);
  expect(report()).toContain(`1 of 2 (50.0 %)\n  not reached: ${FILE}:6`);
  expect(() => changeSince(root, 'nowhere')).toThrow('--since takes a commit');
});

test('an edit changes the keys of its own function only', () => {
  const keys = (code) => instrument(FILE, code, 0).probes.map(({ key }) => key);
  const before = keys('f(() => 1, () => 2, () => 2)');
  expect(new Set(before).size).toBe(3);
  const after = keys('\nf(() => 100, () => 2, () => 2)');
  expect(after.map((key) => before.indexOf(key))).toEqual([-1, 1, 2]);
});
