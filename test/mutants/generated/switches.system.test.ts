/**
 * Proves that enabling a mutant at run time equals patching it in, and that reaching it is
 * recorded.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { runInNewContext } from 'node:vm';
import { afterAll, expect, test } from 'vitest';
import { applyMutant } from '../mutant.ts';
import { mutationsInFile, withSwitches } from './mutations.ts';

const SOURCE = `const LIMITS = [1, 2];
function size(box) {
  switch (box?.size) {
    case 1: return LIMITS.length + 1;
    default: return box?.size > 1 && !box.isOpen;
  }
}
function unused() { return true; }
JSON.stringify([undefined, { size: 1 }, { size: 2 }].map(size));
`;
const root = mkdtempSync(path.join(tmpdir(), 'seedraft-switches-'));
afterAll(() => rmSync(root, { recursive: true }));

function run(code, mutant) {
  const context = { process: { env: { MUTANT_NUMBER: String(mutant) } } };
  try {
    return { result: runInNewContext(code, context), context };
  } catch (thrown) {
    return { result: thrown.name, context };
  }
}

test.each([1, 3])('with 1 in %i mutants compiled in, each behaves like its patch', async (step) => {
  writeFileSync(path.join(root, 'size.ts'), SOURCE);
  const mutations = (await mutationsInFile('size.ts', root)).filter((_, at) => at % step === 0);
  const [{ replace: code }] = await withSwitches(mutations, root);
  const { result, context } = run(code, null);
  expect(result).toBe(run(SOURCE).result);
  expect(mutations.length).toBeGreaterThan(5);

  for (const [number, mutation] of mutations.entries()) {
    const patched = applyMutant(mutation, 'size.ts', SOURCE);
    expect(run(code, number).result, mutation.title).toBe(run(patched).result);
    expect(context.$probes.reached[number], mutation.title).toBe(mutation.line === 8 ? 0 : 1);
  }
});
