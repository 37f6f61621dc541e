/** Proves that the main job of each of the four pages can be done in Firefox. */
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { openHttpListener } from '../../packages/server/src/serve/http.ts';
import { MonitoredMember } from '../../packages/server/src/serve/monitored-member.ts';
import { recordRun } from '../../packages/testbed/src/report/record-run.ts';
import { writeReport } from '../../packages/testbed/src/report/write.ts';
import { readScenario, scenarioToPlan } from '../../sim/src/index.ts';
import { hasProgram } from '../deploy/required.ts';
import { cheapenHashes, init, start } from '../examples/web-template.ts';
import { ENTER, Firefox } from '../tools/firefox.ts';
import { NodeCluster, temporaryFolder } from '../tools/members.ts';

describe.skipIf(!hasProgram('firefox-esr', 'firefox-esr'))('in Firefox', () => {
  let page;
  beforeAll(async () => {
    page = new Firefox();
    await page.start();
  });
  afterAll(async () => {
    await page.close();
    expect(page.errors).toEqual([]);
  });
  const textOf = (selector) => expect.poll(() => page.textContent(selector));

  test("a user shares a link and votes in the web template, and finds the rows on dev's page", async () => {
    const { cwd } = await init('{}');
    cheapenHashes(cwd);
    const { site, devPage } = await start(cwd);
    await page.goto(site);
    await page.fill('[name=id]', 'ada');
    await page.fill('[name=password]', 'analytical');
    await page.click('button', { text: 'Log in' });
    await page.fill('[name=url]', 'https://example.com/new');
    await page.click('button', { text: 'Share' });
    await textOf('a').toBe('https://example.com/new');
    await page.click('p button', { clicks: 2 });
    await textOf('p button').toBe('▲ 1');

    await page.goto(devPage);
    await textOf('.call select').toContain('share');
    await page.evaluate("document.querySelector('.call select').focus()");
    await page.type('share');
    await page.fill('[name=input]', '{"url": "https://example.org", "tags": []}');
    await page.click('[type=submit]', { clicks: 2 });
    await textOf('output').toBe('4');
    await page.click('nav button', { text: 'links' });
    await page.fill('[name=key]', '4');
    await textOf('.data tbody').toMatch(/^4'https:\/\/example.org'/);
  });

  test('a user finds a fault in a report, and follows an operation', async () => {
    const { scenario } = readScenario({
      name: 'short',
      workload: { for: '2s' },
      faults: [{ at: '1s', partition: 'leader', for: '500ms' }],
      liveness: false,
    });
    const plan = scenarioToPlan(scenario, '1');
    const { run } = recordRun({ name: 'raw', plan, replay: '' }, undefined);
    const file = `${temporaryFolder()}/report.html`;
    writeReport(file, [run]);
    await page.goto(pathToFileURL(file).href);
    await textOf('.row.now .number').toBe('0');
    await page.type(`/partition${ENTER}`);
    await textOf('.row.now .number').toBe(String(run.recording.faults[0].event));
    await page.click('.asked li > button');
    await textOf('.trail').toContain('sends attempt 1');
    // The heights of rows are computed, and must fit the way in which this browser wraps text.
    const cutOff = `[...document.querySelectorAll('.row .what')]
      .filter((text) => text.scrollHeight > text.parentElement.offsetHeight).length`;
    expect(await page.evaluate(cutOff)).toBe(0);
  });

  test("a member's page shows the leader, and then its death", async () => {
    const cluster = await NodeCluster.start(1);
    onTestFinished(() => cluster.stop());
    const member = new MonitoredMember();
    member.begin(await cluster.leader());
    const port = await openHttpListener({ host: '127.0.0.1', port: 0 }, member);
    onTestFinished(() => port.close());
    await page.goto(`http://${port.address}/`);
    await textOf('h1').toContain('n1 leads');
    await port.close();
    await textOf('.members .role').toBe('no answer');
  });
});
