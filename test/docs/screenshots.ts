/** Regenerates the manual's screenshots from the pages that seedraft's own commands produce. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { ROOT } from '../mutants/root.ts';
import { findChromium, launch } from '../tools/chromium.ts';
import { BIN, runSeedraft } from '../tools/command.ts';
import { until } from '../tools/until.ts';
import { runPage } from './run-page.ts';

const browser = await launch(findChromium() ?? process.exit(1));
const tab = await browser.newPage();
const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-screenshots-'));

async function open(url: string, width: number, height: number): Promise<void> {
  await tab.setViewportSize({ width, height });
  await tab.goto(url);
}

async function save(file: string): Promise<void> {
  const text = await tab.locator('body').ariaSnapshot();
  const shown = [folder, ROOT].find((local) => text.includes(local));
  if (shown !== undefined) throw new Error(`${file} would show the path ${shown}`);
  await tab.screenshot({ path: path.join(ROOT, file) });
  console.log(file);
}

async function seedraft(...args: string[]): Promise<void> {
  const { code, stderr } = await runSeedraft({ cwd: folder }, ...args);
  if (code !== 0) throw new Error(stderr);
}

/** Runs a server with some rows, and calls `use` with the link to the page that it prints. */
async function serving(
  command: string,
  link: RegExp,
  use: (url: string) => Promise<void>,
): Promise<void> {
  const child = spawn(process.execPath, [BIN, ...command.split(' ')], { cwd: folder });
  const exited = once(child, 'exit');
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (piece) => (output += piece));
  try {
    const url = await until(command, () => {
      if (child.exitCode !== null) throw new Error(output);
      return link.exec(output)?.[0];
    });
    for (const [at, guest] of ['Ada', 'Grace', 'Leslie'].entries()) {
      await seedraft('call', 'book', JSON.stringify({ seat: at + 3, guest }));
    }
    await use(url);
  } finally {
    child.kill('SIGINT');
    await exited;
  }
}

/**
 * Markdown whose code blocks `runPage` executes. They break Multi-Paxos so that it answers before
 * its write is durable, and then fuzz it.
 */
const FAILING_RUN = `
~~~yaml split.yaml
name: split
workload: { for: 5s }
faults:
  - { at: 1s, partition: { into: leader }, for: 1s }
  - { at: 2s, disk-slow: all, for: 1s }
  - { at: 3s, crash: leader, restart: 500ms, disk: torn }
~~~
~~~sh
cp -r node_modules/seedraft/examples/multi-paxos paxos
~~~
~~~diff paxos/acceptor.ts
-    this.#out.sendWhenDurable(from, { type: 'Accepted', ballot, slot });
+    this.#out.send(from, { type: 'Accepted', ballot, slot });
~~~
~~~sh
npx seedraft fuzz split.yaml --config paxos/seedraft.config.ts --seeds 1 # exit 10
~~~
`.replaceAll('~~~', '```');

try {
  const { code, output } = await runPage(FAILING_RUN, folder);
  if (code !== 0) throw new Error(output);
  await open(pathToFileURL(path.join(folder, 'runs/split-seed-1/report.html')).href, 1280, 546);
  await tab.getByLabel('what mattered').waitFor();
  await save('docs/report.png');

  await seedraft('init');
  await serving('dev machine.ts', /http:\S+#\S+/, async (url) => {
    await open(url, 1100, 680);
    for (const text of ['Leslie', 'one seat a guest']) await tab.getByText(text).first().waitFor();
    await save('docs/applications/dev.png');
  });
  await serving('cluster up --machine machine.ts', /(?<=page )http:\S+/, async (url) => {
    await open(url, 880, 570);
    await tab.getByText('seats').first().waitFor();
    await save('docs/operating/member.png');
  });
} finally {
  await browser.close();
  rmSync(folder, { recursive: true });
}
