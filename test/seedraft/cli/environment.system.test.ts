/**
 * Proves that a failure of the environment is reported as a usage error, with one message that
 * names the path and a remedy.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, test } from 'vitest';
import { environmentFailure } from '../../../packages/support/src/environment-failure.ts';
import { EXIT } from '../../../packages/support/src/exit-codes.ts';
import { BIN, runProgram } from '../../tools/command.ts';

async function seedraft(cwd: string, env: Readonly<Record<string, string>>, ...args: string[]) {
  const { code, stdout, stderr } = await runProgram(process.execPath, [BIN, ...args], { cwd, env });
  return { code, said: stdout + stderr };
}

// Not even root makes folders there.
test.skipIf(!existsSync('/sys/kernel'))(
  'cluster up reports a directory that is not writable',
  async () => {
    const { code, said: output } = await seedraft('/sys', {}, 'cluster', 'up');
    expect(code).toBe(EXIT.usage);
    expect(output).toMatch(
      /^error: \/sys cannot be written: permission denied; .*--directory DIR\.\n$/,
    );
    const own = mkdtempSync(path.join(tmpdir(), 'seedraft-environment-'));
    const other = await seedraft('/', { TMPDIR: '/nowhere' }, 'cluster', 'up', '--directory', own);
    rmSync(own, { recursive: true });
    expect(other.code).toBe(EXIT.usage);
    expect(other.said).toMatch(/^error: .*\/nowhere.* TMPDIR\.\n$/);
  },
);

test('cluster up leaves no temporary folder after a refused flag', async () => {
  const own = mkdtempSync(path.join(tmpdir(), 'seedraft-environment-'));
  for (const flag of ['--members=0', '--port=x']) {
    const { code } = await seedraft(own, { TMPDIR: own }, 'cluster', 'up', flag);
    expect(code).toBe(EXIT.usage);
  }
  const left = readdirSync(own).filter((name) => name.startsWith('seedraft-'));
  rmSync(own, { recursive: true });
  expect(left).toEqual([]);
});

test('a system error becomes a message; any other error stays an internal error', async () => {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as { port: number };
  const taken = await new Promise((resolve) => {
    createServer().on('error', resolve).listen(port, '127.0.0.1');
  });
  server.close();
  expect(environmentFailure(taken)).toEqual({
    code: EXIT.usage,
    message: `port ${port} of 127.0.0.1 is in use by another process; use another port.`,
  });
  const full = Object.assign(new Error('ENOSPC'), {
    code: 'ENOSPC',
    syscall: 'write',
    path: 'r/1',
  });
  expect(environmentFailure(full)).toMatchObject({
    code: EXIT.refused,
    message: expect.stringMatching(/^r\/1: the disk is full/),
  });
  for (const ours of [
    new TypeError('x is not a function'),
    undefined,
    'text',
    { code: 'EACCES' },
  ]) {
    expect(environmentFailure(ours)).toBeNull();
  }
});

test('a closed standard error does not change the exit code', async () => {
  const child = spawn(process.execPath, [BIN, 'lock', '--unknown']);
  child.stderr.destroy();
  expect(await once(child, 'exit')).toEqual([EXIT.usage, null]);
});
