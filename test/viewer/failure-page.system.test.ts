/**
 * The page of a user's mistake, in a real browser, on a desktop and on a phone. Proves: it opens on
 * the failing step with the state before and after it, hides idle lanes, shows code as code, and
 * draws an impossible history as bars.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, describe, expect, test } from 'vitest';
import { pageOf, readTemplate } from '../../packages/testbed/src/report/page.ts';
import { recordRun } from '../../packages/testbed/src/report/record-run.ts';
import { doubleBooking, planOf, stack } from '../sim/recording/mistakes.ts';
import { paxosWith } from '../soak/paxos-mistakes.ts';
import { findChromium, silentPages } from './browser.ts';

const executablePath = findChromium();
const place = mkdtempSync(path.join(tmpdir(), 'seedraft-failure-page-'));
afterAll(() => rmSync(place, { recursive: true }));

describe.skipIf(executablePath === null)('the page of a mistake', () => {
  const current = silentPages(executablePath!);

  async function open(config, width: number, scenario?) {
    const { plan, own } = planOf(config, scenario);
    const { run } = recordRun({ name: 'raw', plan, replay: 'replay it' }, own);
    const file = path.join(place, 'page.html');
    writeFileSync(file, pageOf({ format: 1, version: '0.0.0', runs: [run] }, readTemplate()!));
    const page = current();
    await page.setViewportSize({ width, height: 900 });
    await page.goto(pathToFileURL(file).href);
    await page.waitForSelector('.row.violation');
    return { page, run };
  }

  test.each([1440, 400])('a wrong answer, at %i pixels', async (width) => {
    const { page, run } = await open(stack, width);
    const { event, history } = run.recording.header.diagnosis!;
    expect(await page.textContent('output.now')).toContain(`#${event} `);
    expect(await page.textContent('.sentence code')).toBe('take()');
    expect(await page.textContent('.page')).not.toContain('`');
    expect(await page.getByRole('option').count()).toBe(run.steps.length);
    expect(await page.locator('.lane-name').count()).toBe(1);

    const changed = page.locator('.comparison .changed');
    expect(await changed.textContent()).toMatch(/^jobs\[\d\]\d+nothing$/);
    expect((await changed.boundingBox())!.y).toBeLessThan(900);
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(width);

    const bars = page.locator('.history .bar');
    expect(await bars.count()).toBe(history.length);
    const failing = (await page.locator('.history .failing .bar').boundingBox())!;
    expect(failing.x).toBeGreaterThan((await bars.first().boundingBox())!.x);
    expect(failing.width).toBeGreaterThan(10);
    await bars.first().click();
    await expect.poll(() => page.textContent('output.now')).toContain(`#${history[0].event} `);

    await page.getByLabel('all events').check();
    await expect.poll(() => page.locator('.lane-name').count()).toBe(7);
  });

  test("a protocol's rows are whole, and its arrows have labels", async () => {
    const { page } = await open(
      await paxosWith('an acceptance is sent before it is durable'),
      1440,
      { faults: [{ at: '2s', 'disk-stall': { target: 'all', stall: '1s' } }] },
    );
    const overflowing = () =>
      page.$$eval('.row .what', (all) =>
        all
          .filter(
            (one) =>
              one.offsetHeight > one.parentElement.offsetHeight ||
              one.scrollWidth > one.offsetWidth,
          )
          .map((one) => one.textContent),
      );
    expect(await overflowing()).toEqual([]);
    expect(await page.locator('.arrow-label').allTextContents()).toContain('Accepted');
    await page.getByLabel('all events').check();
    await expect.poll(() => page.textContent('.canvas')).toContain('->');
    expect(await overflowing()).toEqual([]);
  });

  test('a definition has its state decoded', async () => {
    const { page } = await open(doubleBooking, 1440);
    expect(await page.textContent('.comparison h2 code')).toMatch(/^book\(\{"seat":\d+,/);
    expect(await page.textContent('.comparison .changed')).toMatch(
      /^state\.seats\.get\(\d+\)nothing"/,
    );
  });
});
