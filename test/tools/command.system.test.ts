/** Proves that a program which hangs, as a job of CI may, cannot pass. */
import { expect, test } from 'vitest';
import { runProgram } from './command.ts';

test('a program that times out fails, even if it would answer SIGTERM with success', async () => {
  const hangs = "process.on('SIGTERM', () => process.exit(0)); setInterval(() => {}, 1000);";
  const { code } = await runProgram(process.execPath, ['--eval', hangs], { timeout: 2000 });
  expect(code).toBe(-1);
});
