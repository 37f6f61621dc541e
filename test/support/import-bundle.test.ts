import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { importDefault } from '../../packages/support/src/import-bundle.ts';

test('a config whose top-level await never ends is refused with that reason', async () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-await-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const module = path.join(folder, 'bundle.mjs');
  const isWaiting = new Promise((resolve) => process.once('config waits', resolve));
  writeFileSync(module, "process.emit('config waits'); await new Promise(() => {});");

  const timers = vi.spyOn(globalThis, 'setTimeout');
  const loaded = importDefault({ file: 'seedraft.config.js', module });
  const [[onTimeout], timer] = [timers.mock.calls[0], timers.mock.results[0].value];
  timers.mockRestore();
  clearTimeout(timer);
  await isWaiting;
  onTimeout();

  await expect(loaded).rejects.toThrow(/^seedraft.config.js has not finished .* top-level await/);
});
