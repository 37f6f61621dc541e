/** The fixture for tests of pages. Campaigns run without Vitest, and import tools/chromium.ts. */
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, expect } from 'vitest';
import { launch } from '../tools/chromium.ts';

export { findChromium, launch } from '../tools/chromium.ts';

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

/** The second click of a double click, after the page has reacted to the first. */
export async function clickAgain(page: Page, selector: string): Promise<void> {
  await page.locator(selector).first().hover();
  await page.mouse.down({ clickCount: 2 });
  await page.mouse.up({ clickCount: 2 });
}
