/**
 * Runs the box office in two windows of chromium, and kills each member in turn during a payment.
 * Proves: both pages end on the true state, no seat is sold twice, and a payment has one key.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { connect } from 'seedraft/client';
import { expect, onTestFinished, test } from 'vitest';
import machine from '../../examples/box-office/machine.ts';
import { freePorts } from '../node/free-ports.ts';
import { clickAgain, findChromium, launch } from '../viewer/browser.ts';

const START = fileURLToPath(new URL('../../examples/box-office/start.js', import.meta.url));
const eventually = (read) => expect.poll(read, { timeout: 60_000, interval: 20 });

const chromium = findChromium();

test.skipIf(chromium === null)(
  'two windows follow the seats while each member is killed',
  async () => {
    const port = await freePorts(12);
    const example = spawn(process.execPath, [START, port], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    onTestFinished(() => example.kill() && once(example, 'exit'));
    const lines = [];
    createInterface({ input: example.stdout }).on('line', (line) => lines.push(line));
    const matches = (pattern) => lines.map((line) => pattern.exec(line)).filter(Boolean);
    await eventually(() => matches(/^Open /)).toHaveLength(1);

    const endpoints = [1, 2, 3].map((id) => `127.0.0.1:${port + 3 * id + 1}`);
    const client = await connect({
      endpoints,
      machine,
      timeouts: { connect: 60_000, call: 60_000 },
    });
    const browser = await launch(chromium);
    onTestFinished(() => Promise.all([browser.close(), client.close()]));
    const open = async (guest, width) => {
      const page = await browser.newPage({ viewport: { width, height: 800 } });
      await page.goto(`http://127.0.0.1:${port}/?guest=${guest}`);
      const seat = (number) => page.locator('button').nth(number - 1);
      const plan = () =>
        page.locator('button').evaluateAll((all) => all.map((one) => one.className));
      return { guest, page, seat, plan, statusOf: async (number) => (await plan())[number - 1] };
    };
    const windows = [await open('Ada', 1440), await open('Bob', 400)];
    for (const { statusOf } of windows) await eventually(() => statusOf(1)).toBe('free');

    const owners = new Map();
    for (const id of [1, 2, 3]) {
      await eventually(() =>
        client.transfer(id).catch(() => client.status().then(({ leader }) => leader)),
      ).toBe(id);
      // Both guests want the same seat.
      await Promise.all(windows.map(({ seat }) => seat(id).evaluate((button) => button.click())));
      await eventually(async () =>
        (await Promise.all(windows.map(({ statusOf }) => statusOf(id)))).sort(),
      ).toEqual(['held', 'taken']);
      const winner = (await windows[0].statusOf(id)) === 'held' ? windows[0] : windows[1];
      owners.set(id, winner.guest);

      await winner.seat(id).click();
      await eventually(() => matches(new RegExp(`^provider: payment .* seat ${id} `))).toHaveLength(
        1,
      );
      process.kill(
        Number(matches(new RegExp(`^member ${id} has the process id (\\d+)`)).at(-1)[1]),
        'SIGKILL',
      );
      await eventually(() => winner.statusOf(id)).toBe('sold');
    }

    const [ada, bob] = windows;
    await ada.seat(13).click();
    await eventually(() => ada.statusOf(13)).toBe('held');
    await ada.seat(13).click();
    await bob.seat(20).click();
    await eventually(() => ada.statusOf(20)).toBe('taken');
    await eventually(() => bob.statusOf(20)).toBe('held');
    await clickAgain(bob.page, 'button >> nth=19');
    for (const { page, guest } of windows) {
      expect(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth)).toBe(
        true,
      );
      if (process.env.SCREENSHOTS)
        await page.screenshot({ path: `${process.env.SCREENSHOTS}/${guest}.png` });
    }

    // The payment for 13 is declined, and the timer releases 20.
    await eventually(async () => [...(await client.queries.plan()).keys()]).toEqual([1, 2, 3]);
    for (const { guest, plan } of windows) {
      const statusOf = (seat) =>
        owners.has(seat) ? (owners.get(seat) === guest ? 'sold' : 'taken') : 'free';
      await eventually(plan).toEqual(Array.from({ length: 24 }, (_, at) => statusOf(at + 1)));
    }
    const charges = (kind) =>
      matches(new RegExp(`^provider: ${kind} \\S+ for seat (\\d+) by (.*)`)).map(
        ([, seat, guest]) => [Number(seat), guest],
      );
    expect(charges('payment')).toEqual([...owners, [13, 'Ada']]);
    expect(charges('repeat').length).toBeGreaterThan(0);
  },
);
