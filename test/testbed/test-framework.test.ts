/** Proves that a generated regression test is written for the test runner that the project uses. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { frameworkOfProject } from '../../packages/testbed/src/reporters/test-framework.ts';
import { temporaryFolder } from '../tools/members/embedded.ts';

test.each([
  ['vitest', 'seedraft.test.ts', "import { test } from 'vitest';"],
  ['vitest', 'package.json', '{ "scripts": { "test": "vitest run" } }'],
  ['@jest/globals', 'package.json', '{ "devDependencies": { "jest": "30" } }'],
  ['node:test', 'seedraft.test.ts', "import { test } from 'node:test';"],
])('chooses %s if %s holds %s', (runner, file, text) => {
  const folder = temporaryFolder();
  writeFileSync(path.join(folder, file), text);
  const cwd = vi.spyOn(process, 'cwd').mockReturnValue(folder);
  onTestFinished(() => cwd.mockRestore());
  expect(frameworkOfProject()).toBe(runner);
});
