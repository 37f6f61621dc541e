/** Makes the code under test take its branches for Windows. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import path from 'node:path';
import { onTestFinished, vi } from 'vitest';

/** Sets `process.platform` until the test ends. Load native modules before this. */
export function claimWindows(): void {
  const { platform } = process;
  Object.defineProperty(process, 'platform', { value: 'win32' });
  onTestFinished(() => void Object.defineProperty(process, 'platform', { value: platform }));
}

/** Runs a synchronous function while the default export of `node:path` is `path.win32`. */
export function withWindowsPaths<T>(action: () => T): T {
  const own = { ...path };
  Object.assign(path, path.win32);
  try {
    return action();
  } finally {
    Object.assign(path, own);
  }
}

/** Replaces a function of `node:fs` until the test ends, also where it is imported by name. */
export function spyOnFs(name) {
  const spy = vi.spyOn(fs, name);
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
  return spy;
}
