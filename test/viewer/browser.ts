/**
 * Debian's chromium, for tests of pages. A machine without one skips them and says how to get it;
 * SEEDRAFT_REQUIRE=chromium makes that a failure.
 */
import { existsSync } from 'node:fs';
import { type Browser, chromium, type Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, expect } from 'vitest';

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

export function launch(executablePath: string): Promise<Browser> {
  // The sandbox is not available to root, which most containers run as.
  return chromium.launch({
    executablePath,
    args: process.getuid?.() === 0 ? ['--no-sandbox'] : [],
  });
}

/**
 * Gives the enclosing `describe` a browser, and each test a page that must cause no errors, console
 * output or foreign requests. Returns the page of the current test. `home` is the prefix of the
 * URLs that it may request.
 */
export function silentPages(executablePath: string, home = () => 'file:'): () => Page {
  let browser: Browser;
  let page: Page;
  /** Unexpected requests, errors and console lines. */
  let noise: string[];

  beforeAll(async () => {
    browser = await launch(executablePath);
  });
  beforeEach(async () => {
    noise = [];
    page = await browser.newPage({ viewport: { width: 1400, height: 900 } });
    page.on('console', (line) => noise.push(`console: ${line.text()}`));
    page.on('pageerror', (error) => noise.push(`error: ${error.message}`));
    page.on('request', (request) => {
      if (!request.url().startsWith(home())) noise.push(`request: ${request.url()}`);
    });
  });
  afterEach(async () => {
    await page.close();
    expect(noise).toEqual([]);
  });
  afterAll(async () => {
    await browser?.close();
  });
  return () => page;
}
