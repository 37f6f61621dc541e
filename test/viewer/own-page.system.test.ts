/**
 * The page of a custom protocol's run, in a real browser. Proves: it shows the protocol's messages,
 * each member's state and disk, and the violation with its message; it shows no terms or logs; and
 * types, fields, keys and values are rendered as text and never executed.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Page } from 'playwright-core';
import { afterAll, beforeEach, describe, expect, test } from 'vitest';
import paxos from '../../examples/multi-paxos/seedraft.config.ts';
import { pageOf, readTemplate } from '../../packages/testbed/src/report/page.ts';
import { recordRun } from '../../packages/testbed/src/report/record-run.ts';
import type { ReportedRun } from '../../packages/viewer/src/index.ts';
import {
  type Protocol,
  readScenario,
  scenarioToPlan,
  subjectOf,
  violation,
} from '../../sim/src/index.ts';
import { hastyPlan, hastyProtocol } from '../testbed/hasty.ts';
import { findChromium, silentPages } from './browser.ts';

const executablePath = findChromium();
const place = mkdtempSync(path.join(tmpdir(), 'seedraft-own-page-'));
const EVIL = `<img src=x onerror="document.title='run'"></script><script>document.title='run'</script>`;

/** A run in which every name that a protocol controls is hostile HTML. */
const evil: Protocol = {
  name: EVIL,
  members: 2,
  messages: [EVIL],
  member: ({ members, name }) => ({
    state: () => ({ [EVIL]: EVIL, list: new Set([EVIL]) }),
    step(input) {
      if (input.type !== 'Request') return undefined;
      const others = members.filter((one) => one !== name);
      return {
        send: others.map((to) => ({ to, message: { type: EVIL, value: EVIL } })),
        persist: { records: { [EVIL]: EVIL } },
        replies: [{ request: input.request.id, output: EVIL }],
      };
    },
  }),
  rules: [
    {
      name: EVIL,
      definition: EVIL,
      watch: () => ({
        check(_view, event) {
          if (event.type === 'complete' && event.operation.id > 3) throw violation(EVIL, EVIL);
          return true;
        },
      }),
    },
  ],
  workload: () => ({ next: () => ({ f: EVIL, input: { [EVIL]: EVIL } }) }),
};

function evilRun(): ReportedRun {
  const read = readScenario({ name: 'evil', workload: { for: '1s' }, liveness: false });
  if (!read.ok) throw new Error(read.problems[0]?.message);
  const plan = scenarioToPlan(read.scenario, '1', subjectOf(evil));
  return recordRun({ name: 'raw', plan, replay: EVIL }, evil).run;
}

const { run } = recordRun(
  { name: 'shrunk', plan: hastyPlan(), replay: 'replay it' },
  hastyProtocol,
);
const pageFor = (shown: ReportedRun) =>
  pageOf({ format: 1, version: '0.0.0', runs: [shown] }, readTemplate()!);

afterAll(() => rmSync(place, { recursive: true }));

test('a page escapes all HTML that comes from a protocol', () => {
  const shown = evilRun();
  expect(shown.recording.header).toMatchObject({ rule: EVIL, sentence: EVIL });
  expect(shown.rule).toMatchObject({ id: EVIL, definition: EVIL });
  const html = pageFor(shown);
  expect(html).not.toContain('onerror=');
  expect(html.match(/<script/g)?.length).toBe(2);
});

describe.skipIf(executablePath === null)('the page of a protocol', () => {
  let page: Page;
  const current = silentPages(executablePath!);
  beforeEach(() => {
    page = current();
  });

  async function open(shown: ReportedRun, hash = ''): Promise<void> {
    const file = path.join(place, 'page.html');
    writeFileSync(file, pageFor(shown));
    await page.goto(`${pathToFileURL(file).href}${hash}`);
    await page.waitForSelector('.page');
  }

  test('opens at the violation, with its rule, its message and its causes', async () => {
    await open(run);
    const { header } = run.recording;
    expect(await page.textContent('.now')).toContain(`#${header.violation}`);
    expect(await page.textContent('.sentence')).toBe(header.sentence);
    expect(await page.textContent('.rule')).toMatch(/^atomicity: No participant is told/);
    expect(await page.locator('.mark.violation').count()).toBe(1);
    const mattered = await page.locator('.moments').first().textContent();
    expect(mattered).toContain('n1 sends Commit to n2 (lost on the way), n3');
    expect(await page.locator('.moments').last().textContent()).toContain(
      'n1 starts from its disk',
    );
    if (process.env.SEEDRAFT_SHOT) await page.screenshot({ path: process.env.SEEDRAFT_SHOT });
  });

  test('shows its messages, crosses out lost ones, and shows the state and disk of members', async () => {
    const lost = run.recording.messages.find(({ type, lost: how }) => type === 'Commit' && how)!;
    await open(run, `#shrunk/${lost.sentBy}`);
    await page.getByLabel('all events').check();
    expect(await page.locator('.arrow.lost[data-type=Commit] .cross').count()).toBe(1);
    expect(await page.locator('.arrow.delivered[data-type=Vote]').count()).toBe(2);
    const coordinator = page.locator('.own-member[data-member=n1]');
    await expect.poll(() => coordinator.textContent()).toContain('committedSet {"2"}');
    expect(await coordinator.locator('.own-value.new').allTextContents()).toContain('Set {"2"}');
    const other = await page.locator('.own-member[data-member=n2]').textContent();
    expect(other).toMatch(/on its disktx 2.*seat \d/);
    expect(await page.textContent('.sent')).toContain('lost on the way');
  });

  test('the search finds messages and states as the page writes them', async () => {
    const { deliveredAt } = run.recording.messages.find(({ type }) => type === 'Prepare')!;
    await open(run, `#shrunk/${deliveredAt}`);
    const lines = (await page.textContent('.came')).split('\n');
    expect(lines.join()).toMatch(/tx: \d/);
    for (const text of [...lines, 'committed Set {"2"}', 'committed: Set {"2"}']) {
      await page.getByRole('searchbox').fill(text);
      expect.soft(await page.textContent('.search output'), text).toMatch(/^[1-9]/);
    }
  });

  test('an operation keeps at least half the width of its row, however long its answer is', async () => {
    await open(run);
    const row = page.locator('.asked li').first();
    await row.locator('.answer').evaluate((answer) => answer.append(' {"seat":1}'.repeat(40)));
    const [line, question] = [
      await row.boundingBox(),
      await row.locator('.question').boundingBox(),
    ];
    expect(question.width).toBeGreaterThanOrEqual(line.width / 2);
  });

  test('lists every leader and every restart once, also while states are too large to follow', async () => {
    const leaders = [];
    const ballast = Array.from({ length: 20_000 }, (_, n) => n);
    const heavy: Protocol = {
      ...paxos.protocol,
      member(ports) {
        const member = paxos.protocol.member(ports);
        return {
          step: (input) => member.step(input),
          state: () => ({ ...member.state(), ballast }),
        };
      },
    };
    const { scenario } = readScenario({
      name: 'leaders',
      workload: { for: '3s', rate: 10 },
      faults: ['1s', '2s'].map((at) => ({ at, crash: 'leader', restart: '500ms' })),
      liveness: false,
    });
    const plan = scenarioToPlan(scenario, '1', subjectOf(heavy));
    const [light, shown] = [paxos.protocol, heavy].map(
      (own) => recordRun({ name: 'raw', plan, replay: '' }, own).run,
    );
    for (const { event, member, set } of light.recording.states)
      if (set.role === 'leader') leaders.push(`#${event}${member} becomes leader`);
    expect(leaders.length).toBeGreaterThan(1);
    expect(JSON.stringify(shown.recording.states)).toContain('(as of event)');

    await open(shown);
    const lines = await page.locator('.moments').last().locator('li').allTextContents();
    expect.soft(lines.filter((line) => line.includes('becomes leader'))).toEqual(leaders);
    expect(lines.filter((line) => line.includes('starts from its disk'))).toHaveLength(2);
  });

  test('has nothing of Raft: no terms, no logs', async () => {
    await open(run);
    expect(await page.locator('.log, table.members').count()).toBe(0);
    expect(await page.locator('.band-label').allTextContents()).not.toContain('T0');
    await page.keyboard.press('?');
    const help = page.getByRole('dialog', { name: 'Keys and legend' });
    const shownText = (await help.textContent()) ?? '';
    for (const type of ['Prepare', 'Vote', 'Commit', 'Abort', 'Ask'])
      expect(shownText).toContain(type);
    expect(shownText).not.toMatch(/AppendEntries|candidate|terms/);
  });

  test('renders nothing from a protocol as HTML', async () => {
    await open(evilRun());
    expect(await page.textContent('.page')).toContain('<img src=x onerror=');
    expect(await page.locator('.own-member').first().textContent()).toContain('<img src=x');
    await page.keyboard.press('Home');
    await page.keyboard.press('End');
    await page.keyboard.press('?');
    expect(await page.locator('img').count()).toBe(0);
    expect(await page.title()).not.toBe('run');
  });
});
