/** Proves: the WebAssembly that ships is what its source assembles to. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import loadWabt from 'wabt';
import { wasm } from '../../packages/codec/src/wasm.ts';

const SOURCE = new URL('../../packages/codec/src/wasm.wat', import.meta.url);

// After a change to wasm.wat, run this file with `--update` to write wasm-bytes.ts again.
test('wasm-bytes.ts holds exactly the bytes that wasm.wat assembles to', async () => {
  const module = (await loadWabt()).parseWat('wasm.wat', readFileSync(SOURCE, 'utf8'));
  module.validate();
  const hex = Buffer.from(module.toBinary({}).buffer).toString('hex');

  const lines = [
    '/** The assembled form of wasm.wat, in hexadecimal. Written by test/codec/wasm.system.test.ts. */',
    'export const WASM_HEX = [',
    ...hex.match(/.{1,80}/g)!.map((line) => `  '${line}',`),
    "].join('');",
    '',
  ];
  await expect(lines.join('\n')).toMatchFileSnapshot('../../packages/codec/src/wasm-bytes.ts');
});

test('the module loads, so that long inputs do not silently fall back to JavaScript', () => {
  expect(wasm).not.toBeNull();
});
