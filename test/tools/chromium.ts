/**
 * Debian's chromium, for tests of pages. A machine without one skips them and says how to get it;
 * SEEDRAFT_REQUIRE=chromium makes that a failure.
 */
import { existsSync } from 'node:fs';
import { type Browser, chromium } from 'playwright-core';

const PLACES = ['/usr/bin/chromium', '/usr/bin/chromium-browser', '/usr/bin/google-chrome'];

/**
 * Returns the path of chromium, or null if it is not installed. Throws if it is required and
 * missing.
 */
export function findChromium(): string | null {
  const found = PLACES.find((place) => existsSync(place)) ?? null;
  if (found !== null) return found;
  const message = 'no chromium here (apt-get install -y chromium)';
  const required = (process.env.SEEDRAFT_REQUIRE ?? '').split(',');
  if (required.includes('chromium')) throw new Error(message);
  console.warn(`SKIPPED, the tests of pages: ${message}`);
  return null;
}

export function launch(executablePath: string, flags: readonly string[] = []): Promise<Browser> {
  // The sandbox is not available to root, which most containers run as.
  return chromium.launch({
    executablePath,
    args: [...flags, ...(process.getuid?.() === 0 ? ['--no-sandbox'] : [])],
  });
}
