/** A service that prints and sends what differs between platforms, and breaks a rule at its end. */

const APP = `import legacy from 'node:constants';
import fs from 'node:fs';
import http from 'node:http';
import os from 'node:os';
import path from 'node:path';
import { getDefaultHighWaterMark } from 'node:stream';
import { fileURLToPath } from 'node:url';
import util from 'node:util';
import zlib from 'node:zlib';

const page = new URL('page.txt', import.meta.url);
const { size, mode } = fs.statSync(page);
console.log(size, mode, fs.readFileSync(page), fs.readFileSync('/etc/app/a/b.txt'));
console.log(fs.readdirSync('.'), fs.readdirSync('/etc/app'), fs.existsSync('PAGE.txt'));
console.log(path.join(fileURLToPath(page), '../a'), os.EOL, getDefaultHighWaterMark(false));
console.log(os.constants.signals, os.constants.errno, fs.constants.O_SYNC, legacy.O_CREAT);
console.log(zlib.gzipSync('page'));
fs.writeFileSync('log', 'one', { flag: 'as' });
for await (const { name } of await fs.promises.opendir('/etc/app')) console.log(name);
try {
  fs.rmdirSync('/etc/app');
} catch (error) {
  console.log(error, util.getSystemErrorName(error.errno));
}

process.on('SIGUSR2', () => console.log('done'));
http.createServer((_, response) => {
  response.setHeader('content-encoding', 'gzip');
  fs.createReadStream(page).pipe(zlib.createGzip()).pipe(response);
}).listen(80);
console.log(await (await fetch('http://app/')).text());
setTimeout(() => process.kill(process.pid, 'SIGUSR2'), 1500);
`;

/** `others` is the code of further programs in the config. */
export const serviceFiles = (others = ''): Record<string, string> => ({
  'seedraft.config.js': `import { cluster, defineConfig, program } from 'seedraft/programs';
    export default defineConfig({
      programs: { app: program('./app.ts', { files: { '/etc/app': './etc' } }), ${others} },
      scenarios: [{ name: 'short', workload: { kind: 'none', for: '3s' } }],
      always: { unfinished: ({ log }) => log.every(({ line }) => line !== 'done') },
    });`,
  'app.ts': APP,
  'page.txt': 'two\nlines\n',
  // A slash sorts before a digit, and a backslash after it.
  'etc/a/b.txt': 'b\n',
  'etc/a0.txt': 'a0\n',
});
