/** Makes a command a test, so that it shares one queue and one list of costs with all others. */
import { expect, test } from 'vitest';
import { ROOT } from '../mutants/root.ts';
import { runProgram } from '../tools/command.ts';

/** This limit only ends a command that hangs. */
const TIMEOUT_MS = 1_800_000;

export function job(name: string, command: string, env: NodeJS.ProcessEnv = {}): void {
  // The command is killed before the test times out, so that the failure shows how far it got.
  test(name, { timeout: 2 * TIMEOUT_MS }, async () => {
    const { code, stdout, stderr } = await runProgram('bash', ['-c', command], {
      cwd: ROOT,
      env: { NODE_EXTRA_CA_CERTS: process.env.REGISTRY_CA_CERTS, ...env },
      timeout: TIMEOUT_MS,
    });
    expect(code, `${command}\n${stdout}${stderr}`).toBe(0);
  });
}
