import path from 'node:path';
import { expect } from 'vitest';
import { ROOT } from '../mutants/root.ts';
import { runProgram } from './command.ts';

/** Runs `npm run soak -- NAME --smoke`, expects it to pass, and returns the campaign's output. */
export async function smoke(name: string, ...flags: string[]) {
  const args = [path.join(ROOT, 'test/dist/soak/main.js'), name, '--smoke', ...flags];
  const { code, stdout, stderr } = await runProgram(process.execPath, args);
  expect(code, stderr + stdout).toBe(0);
  return { stdout, stderr: stderr.replace(/^=== .*\n/, ''), json: () => JSON.parse(stdout) };
}
