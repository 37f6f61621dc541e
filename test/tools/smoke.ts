import path from 'node:path';
import { expect } from 'vitest';
import { ROOT } from '../mutants/root.ts';
import { CAMPAIGNS } from '../soak/campaigns.ts';
import { runProgram } from './command.ts';
import { runInProcess } from './in-process.ts';

/** Runs `npm run soak -- NAME --smoke`, expects it to pass, and returns the campaign's output. */
export async function smoke(name: string, ...flags: string[]) {
  const { code, stdout, stderr } = await runSmoke(name, flags);
  expect(code, stderr + stdout).toBe(0);
  return { stdout, stderr: stderr.replace(/^=== .*\n/, ''), json: () => JSON.parse(stdout) };
}

/** A campaign of `seedraft fuzz` needs no process of its own. */
function runSmoke(name: string, flags: string[]) {
  const [, ...words] = `${CAMPAIGNS[name].command} ${CAMPAIGNS[name].smoke}`.split(' ');
  if (words[0] === 'fuzz') return runInProcess({ cwd: ROOT }, ...words, ...flags);
  const args = [path.join(ROOT, 'test/dist/soak/main.js'), name, '--smoke', ...flags];
  return runProgram(process.execPath, args);
}
