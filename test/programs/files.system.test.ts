/**
 * Files of the project on simulated machines: folders, and files that an operator replaces before a
 * signal.
 */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { loadConfig } from 'seedraft';
import { afterAll, expect, test } from 'vitest';
import { ROOT } from '../mutants/root.ts';
import { simulate } from '../tools/struck.ts';

const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-files-'));
symlinkSync(path.join(ROOT, 'node_modules'), path.join(folder, 'node_modules'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const CONFIG = `
import { defineConfig, program } from 'seedraft/programs';
export default defineConfig({
  programs: {
    shop: program('./shop.mjs', {
      files: { '/app/views': './views', '/etc/shop/name': ['./first.txt', './second.txt'] },
    }),
  },
  client: './visit.mjs',
  eventually: {
    'the page had the newest name before all was healed': ({ operations, healed }) =>
      operations.some(({ output, began }) => output === '<b>second</b>' && began < healed),
  },
});`;
const SHOP = `
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
let name;
const read = () => { name = readFileSync('/etc/shop/name', 'utf8'); };
read();
process.on('SIGHUP', read);
const page = readFileSync('/app/views/parts/page.html', 'utf8');
createServer((_, response) => response.end(page.replace('NAME', name))).listen(80);`;
const VISIT = `
import { operation } from 'seedraft/programs';
const page = () => operation('page', async () => (await fetch('http://shop')).text());
export default page;
export const afterwards = page;`;

test('a machine has the files of its project, and newer ones from the next signal on', async () => {
  const write = (name: string, text: string) => writeFileSync(path.join(folder, name), text);
  mkdirSync(path.join(folder, 'views/parts'), { recursive: true });
  write('views/parts/page.html', '<b>NAME</b>');
  write('first.txt', 'first');
  write('second.txt', 'second');
  write('shop.mjs', SHOP);
  write('visit.mjs', VISIT);
  write('seedraft.config.mjs', CONFIG);
  const config = await loadConfig(path.join(folder, 'seedraft.config.mjs'));
  const after = (...faults: object[]) =>
    simulate(config, { name: 'page', workload: { for: '3s', rate: 10 }, faults }, 1);
  expect(after({ at: '1s', own: 'SIGHUP', target: 'n1' }).verdict).toBe('pass');
  expect(after().verdict).toBe('liveness');

  // By the end of the faults, operators have installed the newest files.
  write('third.txt', 'third');
  const text = CONFIG.replace("'./second.txt'", "'./second.txt', './third.txt'");
  write(
    'seedraft.config.mjs',
    text.replace('<b>second</b>', '<b>third</b>').replace(' && began < healed', ''),
  );
  const longer = await loadConfig(path.join(folder, 'seedraft.config.mjs'));
  expect(simulate(longer, { name: 'page', workload: { for: '1s', rate: 10 } }, 1).verdict).toBe(
    'pass',
  );

  write('seedraft.config.mjs', CONFIG.replace("'./second.txt'", "'./fourth.txt'"));
  await expect(loadConfig(path.join(folder, 'seedraft.config.mjs'))).rejects.toThrow(
    /\.\/fourth\.txt, named in .*seedraft\.config\.mjs, cannot be copied to a simulated host: ENOENT/,
  );
  write('seedraft.config.mjs', CONFIG.replace("'/app/views'", "'./views'"));
  await expect(loadConfig(path.join(folder, 'seedraft.config.mjs'))).rejects.toThrow(
    "are paths on the simulated host, and must begin with /, as in '/views'",
  );
});
