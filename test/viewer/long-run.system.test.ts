/**
 * The page of a long run with many clients that broke no rule, in a real browser. Proves: every
 * event, fault and election can be reached, by a link, the search or the panel; the liveness phase
 * is shown as a fault; an operation can be followed through its retries; and everything is legible.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { recordRun } from '../../packages/testbed/src/report/record-run.ts';
import { writeReport } from '../../packages/testbed/src/report/write.ts';
import { readScenario, scenarioToPlan } from '../../sim/src/index.ts';
import { findChromium, silentPages } from './browser.ts';

const executablePath = findChromium();
const place = mkdtempSync(path.join(tmpdir(), 'seedraft-long-page-'));
const file = path.join(place, 'page.html');
afterAll(() => rmSync(place, { recursive: true }));

const { scenario } = readScenario({
  name: 'long',
  cluster: { voters: 5 },
  workload: { for: '45s', clients: 24, rate: 60 },
  faults: [
    ...Array.from({ length: 14 }, (_, n) => ({
      at: `${1 + 2 * n}s`,
      crash: 'leader',
      restart: '500ms',
    })),
    { at: '30s', partition: 'leader', for: '1s' },
  ],
});

describe.skipIf(executablePath === null)('the page of a long run', () => {
  let recording;
  let bytes;
  beforeAll(() => {
    const plan = scenarioToPlan(scenario, '1');
    const { run } = recordRun({ name: 'raw', plan, replay: 'replay it' }, undefined);
    recording = run.recording;
    bytes = writeReport(file, [run]);
  });
  const current = silentPages(executablePath!);

  async function open(hash) {
    await current().goto(`${pathToFileURL(file).href}#${hash}`);
    await current().waitForSelector('.row.now');
    return current();
  }

  /** The scrubber, the panel and the diagram must agree, and the row must be on the screen. */
  async function expectEvent(number) {
    const page = current();
    await expect.poll(() => page.textContent('output.now')).toContain(`#${number} `);
    expect(await page.textContent('.moment h2')).toContain(`Event ${number} `);
    await expect.poll(() => page.textContent('.row.now .number')).toBe(String(number));
    const [row, scroller] = await boxes('.row.now', '.scroller');
    expect(row.y).toBeGreaterThan(scroller.y);
    expect(row.y).toBeLessThan(scroller.y + scroller.height);
  }

  const boxes = (...selectors) =>
    Promise.all(selectors.map((one) => current().locator(one).boundingBox()));
  const milestones = () =>
    current().locator('section', { hasText: 'Faults and elections' }).locator('li');

  test('has all its events, faults and elections, and a link opens the event that it names', async () => {
    const page = await open('raw/7');
    await expectEvent(7);
    expect(bytes).toBeGreaterThan(1_000_000);
    expect(await page.locator('.canvas .fault').count()).toBe(0);

    const actions = recording.events.flatMap(({ did }) => did);
    const elections = actions.filter(({ role }) => role === 'leader');
    const lines = await milestones().allTextContents();
    expect(elections.length).toBeGreaterThan(14);
    expect(lines.filter((line) => line.includes('becomes leader'))).toHaveLength(elections.length);
    for (const { event, name, sentence } of recording.faults) {
      const line = lines.find((one) => one.startsWith(`#${event}`) && one.endsWith(sentence));
      expect.soft(line).toContain(name);
    }

    const last = recording.events.length - 1;
    for (const event of [last, 9_999]) {
      await open(`raw/${event}`);
      await expectEvent(event);
    }
    await page.getByRole('button', { name: 'Show later events' }).click();
    await expectEvent(10_500);
    await page.getByRole('button', { name: 'Show earlier events' }).click();
    await expectEvent(9_499);

    await open(`raw/${last + 1}`);
    await expect.poll(() => page.textContent('[role=alert]')).toContain(`events 0 to ${last}.`);
    await open('shrunk/7');
    await expect.poll(() => page.textContent('[role=alert]')).toContain('the run "shrunk"');
  });

  test('shows which members the liveness phase cuts off', async () => {
    const { event, core } = recording.header.liveness;
    const page = await open(`raw/${event}`);
    const lines = await milestones().allTextContents();
    const outsiders = ['n1', 'n2', 'n3', 'n4', 'n5'].filter((name) => !core.includes(name));
    expect(outsiders).not.toEqual([]);
    expect(await page.textContent('.row.now')).toContain('the liveness phase begins');
    expect(await page.locator('.canvas .fault').count()).toBe(outsiders.length);
    await page.locator('.canvas .fault').first().hover();
    await expect.poll(() => page.textContent('.tooltip')).toContain(`phase${outsiders[0]} `);

    const later = recording.messages.filter(
      ({ sentBy, type }) => sentBy > event && !type.startsWith('Client'),
    );
    for (const name of outsiders) {
      const line = lines.find((one) => one.startsWith(`#${event}liveness phase: ${name} `));
      const got = (end) => later.some((one) => one[end] === name && one.deliveredAt !== null);
      expect([line.includes('can send'), line.includes('can receive')]).toEqual(
        ['from', 'to'].map(got),
      );
    }
  });

  test('finds a retried operation, and follows it to its answer', async () => {
    const isAnswered = (id) => recording.operations.find((one) => one.id === id)?.outcome === 'ok';
    const { facts } = recording.messages.find(
      ({ facts }) => facts.attempt === 3 && isAnswered(facts.operation),
    );
    const { id, events } = recording.operations.find((one) => one.id === facts.operation);
    const page = await open('raw/0');
    await page.keyboard.press('/');
    await page.keyboard.type(`(operation ${id})`);
    await page.keyboard.press('Enter');
    await expect.poll(() => page.textContent('.search output')).toMatch(/^1 of \d+$/);
    const trail = page.locator('.trail', { hasText: `Operation ${id} ` });
    expect(await trail.textContent()).toMatch(/attempt 1 to n.*attempt 2 to n.*attempt 3 to n/);
    await trail.locator('p button').click();
    await expectEvent(events.at(-1));

    await page.getByRole('searchbox').fill('#12345');
    await page.keyboard.press('Enter');
    await expectEvent(12_345);
  });

  test('the search finds the texts of the page', async () => {
    const { sentBy } = recording.messages.findLast(({ facts }) => facts.attempt === 2);
    const page = await open(`raw/${sentBy}`);
    const shown = ['.row.now .time', '.moment .sent li', '.trail h2', '.trail .now span'];
    const texts = await Promise.all(shown.map((one) => page.locator(one).first().textContent()));
    for (const text of [...texts, 'attempt 2', 'n2 → n3', 'n2 -> n3', 'Partition']) {
      await page.getByRole('searchbox').fill(text);
      expect.soft(await page.textContent('.search output'), text).toMatch(/^[1-9]/);
    }
    await page.keyboard.press('Enter');
    await page.getByRole('searchbox').fill('partition n9');
    expect(await page.textContent('.search output')).toBe('0 matches');
  });

  test('a click on a client or an event brings the trail of its operation into view', async () => {
    const { events } = recording.operations.findLast(
      ({ outcome, invokedAt }) => outcome === 'ok' && invokedAt < 20e6,
    );
    const page = await open(`raw/${events[0]}`);
    await page.setViewportSize({ width: 1400, height: 600 });
    for (const clicked of ['.asked li > button', '.asked .answer button', '.row.now']) {
      await page.$eval('.panel', (panel) => panel.scrollTo(0, panel.scrollHeight));
      await page.locator(clicked).first().click();
      const [trail, panel] = await boxes('.trail h2 >> nth=0', '.panel');
      expect.soft(trail.y, clicked).toBeGreaterThanOrEqual(panel.y);
      expect.soft(trail.y + trail.height, clicked).toBeLessThan(panel.y + panel.height);
    }
  });

  test('keeps names, texts and log indexes legible', async () => {
    const page = await open(`raw/${recording.header.liveness.event - 300}`);
    const overlaps = (selector) =>
      page.$$eval(selector, (all) => {
        const texts = all.map((one) => {
          const range = document.createRange();
          range.selectNodeContents(one);
          return range.getBoundingClientRect();
        });
        return texts.filter((one, n) => n > 0 && one.left < texts[n - 1].right + 1).length;
      });
    expect(Number(await page.textContent('.log thead th:last-child'))).toBeGreaterThan(1000);
    expect.soft(await overlaps('.log thead th:not(:first-child)')).toBe(0);
    for (const width of [1400, 1100]) {
      await page.setViewportSize({ width, height: 900 });
      const hidden = () => page.$eval('.scroller', (one) => one.scrollWidth - one.clientWidth);
      await expect.poll(hidden).toBe(0);
      expect(await overlaps('.lane-name b')).toBe(0);
    }
    // The simulator adds clients of its own, so a count would differ from the scenario's.
    expect(await page.locator('.lane-name b').last().textContent()).toBe('clients');
  });

  test('gives each key to the part of the page that is in use', async () => {
    const page = await open('raw/5000');
    await page.keyboard.press('f');
    await page.keyboard.press('ArrowDown');
    await expectEvent(5001);

    await page.click('.moment h2');
    await page.keyboard.press('PageDown');
    await expect.poll(() => page.$eval('.panel', (one) => one.scrollTop)).toBeGreaterThan(0);

    await page.keyboard.press('?');
    await page.getByRole('dialog').waitFor();
    for (const key of ['n', 'End', 'Escape']) await page.keyboard.press(key);
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await expectEvent(5001);
  });
});
