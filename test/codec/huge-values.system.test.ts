/** Proves that the encoder counts the bytes of a huge value rightly, also once V8 has optimised it. */
import { expect, test } from 'vitest';
import { runProgram } from '../tools/command.ts';

const CODEC = new URL('../../packages/codec/dist/encode.js', import.meta.url);

const PROGRAM = `
import { encode, tryEncode } from '${CODEC}';
const small = new Uint8Array(3);
for (let call = 0; call < 5000; call += 1) encode([1, 'a', small]);
// Its pages are never touched, so it takes no memory.
console.log(JSON.stringify(tryEncode(new Uint8Array(2 ** 32 - 4))));
`;

test('a value of 4 GiB is refused for its size by the code that Maglev has compiled', async () => {
  const flags = ['--no-turbofan', '--no-concurrent-recompilation', '--input-type=module'];
  const { stdout } = await runProgram(process.execPath, [...flags, '--eval', PROGRAM]);
  expect(stdout).toContain('4 GiB or more');
});
