/**
 * A member starts on this version of Node without a complaint: its flags are ones that V8 knows,
 * and everything that it prints is its log.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ProcessMember } from '../../packages/server/src/local-cluster/process-member.ts';
import { MEMBER_FLAGS } from '../../packages/server/src/serve/v8-flags.ts';
import { SIMULATOR_FLAGS } from '../../packages/support/src/simulator-flags.ts';

test('every flag is one that this V8 knows', () => {
  const known = execFileSync(process.execPath, ['--v8-options'], { encoding: 'utf8' });
  for (const flag of [...MEMBER_FLAGS, ...SIMULATOR_FLAGS])
    expect(known).toContain(`${flag.replace(/^--(no-)?/, '--').split('=')[0]} (`);
});

test.each([
  [process.versions.node, true],
  ['99.0.0', false],
])('flags are set only on the version that was tried: Node %s', (node, isSet) => {
  const module = new URL('../../packages/support/dist/v8-flags.js', import.meta.url);
  const code = `
    Object.defineProperty(process.versions, 'node', { value: '${node}' });
    (await import('${module.href}')).setV8Flags(['--expose-gc']);
    console.log((await import('node:vm')).runInNewContext('typeof gc'));`;
  const printed = execFileSync(process.execPath, ['--input-type=module', '--eval', code]);
  expect(String(printed)).toBe(isSet ? 'function\n' : 'undefined\n');
});

test("the simulator's flags can change while another thread compiles", () => {
  const options = execFileSync(process.execPath, ['--v8-options'], { encoding: 'utf8' });
  const limits = SIMULATOR_FLAGS.filter((one) => /=/.test(one));
  const defaults = limits.map((one) => options.match(`default: (${one.split('=')[0]}=\\d+)`)[1]);
  // The inner function is sized so that V8's inlining limits decide whether it is inlined.
  const code = `
    const { setFlagsFromString } = require('node:v8');
    for (let n = 0; n < 200; n += 1) {
      const inner = 'function inner(x) {' + 'x = (x * 3 + 1) & 255;'.repeat(12) + 'return x; }';
      const [outer, callee] = Function(inner + 'return [(x) => inner(x) + ' + n + ', inner];')();
      for (const one of [outer, callee]) %PrepareFunctionForOptimization(one);
      outer(1);
      %OptimizeFunctionOnNextCall(outer, 'concurrent');
      outer(2);
      for (let turn = 0; turn < 50; turn += 1)
        for (const flag of ${JSON.stringify([...limits, ...defaults])}) setFlagsFromString(flag);
    }
    console.log('survived');`;
  const printed = execFileSync(process.execPath, ['--allow-natives-syntax', '--eval', code]);
  expect(String(printed)).toBe('survived\n');
});

test('with --log-format json every line is JSON, also what a library warns of', async () => {
  const warning = 'process.on("SIGUSR2", () => process.emitWarning("of a library"))';
  vi.stubEnv('NODE_OPTIONS', `--import data:text/javascript,${encodeURIComponent(warning)}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-start-'));
  const lines: string[] = [];
  const flags = ['--bootstrap', '--cluster', 'one', '--data', path.join(folder, 'data')];
  const ports = ['--peer-listen', '127.0.0.1:0', '--client-listen', '127.0.0.1:0'];
  const member = new ProcessMember({
    flags: [...flags, ...ports, '--http-listen', '127.0.0.1:0', '--log-format', 'json'],
    onLine: (line) => lines.push(line),
    onExit: () => {},
  });
  try {
    await member.ready;
    member.signal('SIGUSR2');
    await expect.poll(() => lines.join()).toContain('"msg":"of a library"');
    member.signal('SIGTERM');
    expect(await member.exited).toEqual({ code: 0, signal: null });
    expect(lines.length).toBeGreaterThan(1);
    for (const line of lines) expect(() => JSON.parse(line), line).not.toThrow();
  } finally {
    member.signal('SIGKILL');
    rmSync(folder, { recursive: true, force: true });
  }
});
