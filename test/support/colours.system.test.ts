/** Proves when output has colours. A process decides that once. */
import { expect, test } from 'vitest';
import { runProgram } from '../tools/command.ts';

const MODULE = new URL('../../packages/support/src/colours.ts', import.meta.url);

async function printed(expression, isTerminal, given) {
  const program = `process.stdout.isTTY = ${isTerminal};
    const { bold, cyan, dim, red } = await import('${MODULE}');
    process.stdout.write(${expression});`;
  const env = { NO_COLOR: undefined, FORCE_COLOR: undefined, TERM: 'xterm', ...given };
  const words = ['--input-type=module', '--eval', program];
  return (await runProgram(process.execPath, words, { env })).stdout;
}

test.each([
  [true, { NO_COLOR: '' }, true],
  [true, { NO_COLOR: '1' }, false],
  [true, { TERM: 'dumb' }, false],
  [true, { FORCE_COLOR: '0' }, false],
  [false, { CI: 'true' }, false],
  [false, { FORCE_COLOR: '1' }, true],
  [false, { FORCE_COLOR: '1', NO_COLOR: '1' }, false],
])('terminal: %s, with %o', async (isTerminal, env, hasColours) => {
  expect(await printed("red('a')", isTerminal, env)).toBe(hasColours ? '\x1b[31ma\x1b[39m' : 'a');
});

test('the outer style goes on after an inner one', async () => {
  const nested = "red('a' + cyan('b') + 'c') + bold('d' + dim('e') + 'f')";
  expect(await printed(nested, true, {})).toBe(
    '\x1b[31ma\x1b[36mb\x1b[31mc\x1b[39m\x1b[1md\x1b[2me\x1b[22m\x1b[1mf\x1b[22m',
  );
});
