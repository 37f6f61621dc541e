/**
 * Writes two journals: one is synced after each line, the other never. After a power loss it prints
 * how many lines are left.
 */
import fs from 'node:fs';
import { open, readFile, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';

const folder = '/data/journals';
const linesOf = async (name: string): Promise<number> => {
  const text = await readFile(path.join(folder, name), 'utf8').catch(({ code }) => code);
  return text === 'ENOENT' ? 0 : text.split('\n').filter((line) => line.startsWith('line')).length;
};

const isFirst = !fs.existsSync(folder);
if (isFirst) fs.mkdirSync(folder, { recursive: true });
console.log(`synced ${await linesOf('synced')}, not synced ${await linesOf('hoped')}`);

const synced = await open(path.join(folder, 'synced'), 'a');
const hoped = await open(path.join(folder, 'hoped'), 'a');
const names = fs.openSync(folder, 'r');
fs.fsyncSync(names);
fs.closeSync(names);
for (let count = 1; isFirst || count <= 3; count += 1) {
  await synced.write(`line ${count}\n`);
  await synced.sync();
  await hoped.write(`line ${count}\n`);
  if (count === 100) console.log('a hundred lines');
}
await Promise.all([synced.close(), hoped.close()]);

const copy = path.join(folder, 'synced.gz');
await pipeline(
  fs.createReadStream(path.join(folder, 'synced')),
  createGzip(),
  fs.createWriteStream(copy),
);
console.log((await stat(copy)).size > 20, fs.readdirSync(folder).join(' '));
try {
  await writeFile('/missing/file', 'x');
} catch (error) {
  console.log((error as Error).message);
}
console.log('done');
