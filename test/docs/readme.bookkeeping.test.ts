/**
 * Proves that the README's commands work on this build, and print the output that the README shows.
 * With Vitest's `-u`, the test updates that output in the README. The other pages are tested by
 * pages.system.test.ts, which also explains the kinds of code blocks.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { README, read } from './manual.ts';
import { runPage, TOP } from './run-page.ts';

test(README, async () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-readme-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const { code, output, updated } = await runPage(read(README), folder);
  expect(code, output).toBe(0);
  await expect(updated).toMatchFileSnapshot(path.join(TOP, README));
});
