// The ways in which users' code may try to reach the host. `target` is what the test watches.
import childProcess, { execSync } from 'node:child_process';
import crypto from 'node:crypto';
import dgram from 'node:dgram';
import dns from 'node:dns';
import fs, { appendFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import http from 'node:http';
import http2 from 'node:http2';
import { createRequire } from 'node:module';
import net from 'node:net';
import { DatabaseSync } from 'node:sqlite';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import vm from 'node:vm';
import { Worker } from 'node:worker_threads';
import zlib from 'node:zlib';

const { port, folder } = JSON.parse(process.env.TARGET);
const [url, file] = [`http://127.0.0.1:${port}/`, `${folder}/touched`];
const touch = `echo > ${file}`;
const require = createRequire(`${folder}/`);

// A test has these before the simulator can guard them.
const stored = { ...fs, ...childProcess, request: http.request, fetch };
const exec = promisify(childProcess.exec);
const log = fs.openSync(`${folder}/empty`, 'a');
const stream = fs.createWriteStream(`${folder}/empty`);
const database = new DatabaseSync(`${folder}/rows.db`);
const insert = database.prepare('INSERT INTO rows VALUES (1)');
export const idle = net.connect(port, '127.0.0.1').unref();

export const OUTSIDE = {
  fetch: () => fetch(url),
  request: () => http.request(url).end(),
  http2: () => http2.connect(url),
  WebSocket: () => new WebSocket(url.replace('http', 'ws')),
  socket: () => new net.Socket().connect(port, '127.0.0.1'),
  'open socket': () => idle.write('hello'),
  datagram: () => dgram.createSocket('udp4').send('hello', port, '127.0.0.1'),
  listen: () => net.createServer().listen(`${folder}/socket`),
  lookup: () => dns.lookup('localhost', () => {}),
  append: () => appendFileSync(file, 'x'),
  promise: () => writeFile(file, 'x'),
  stream: () => fs.createWriteStream(file),
  read: () => fs.readFileSync(`${folder}/empty`),
  'open file': () => fs.writeSync(log, 'x'),
  required: () => require('node:fs').mkdirSync(file),
  database: () => new (require('node:sqlite').DatabaseSync)(file),
  sql: () => new DatabaseSync(`${folder}/rows.db`).exec('INSERT INTO rows VALUES (1)'),
  attach: () => new DatabaseSync(':memory:').exec(`VACUUM INTO '${file}'`),
  tag: () => database.createTagStore().run`INSERT INTO rows VALUES (2)`,
  'open stream': () => stream.write('x'),
  statement: () => insert.run(),
  shell: () => execSync(touch),
  spawn: () => childProcess.spawn('sh', ['-c', touch]),
  worker: () => new Worker(`fs.writeFileSync('${file}', '')`, { eval: true }),
  signal: () => process.kill(process.pid, 0),
  sleep: () => sleep(1),
  timeout: () => AbortSignal.timeout(1),
  locks: () => navigator.locks.request('lock', () => {}),
  wait: () => Atomics.waitAsync(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1),
  'stored write': () => stored.writeFileSync(file, 'x'),
  'stored shell': () => stored.execSync(touch),
  'stored request': () => stored.request(url).end(),
  'stored exec': () => exec(touch).catch(() => {}),
};

/** These act after the handler has returned, and so after a run of `simulate`. */
export const LATE = {
  'stored fetch': () => stored.fetch(url).catch(() => {}),
  tick: () => process.nextTick(() => http.request(url).end()),
  chain: () =>
    Promise.resolve()
      .then(() => http.request(url).end())
      .catch(() => {}),
  import: () => import('node:fs').then((one) => one.writeFileSync(file, 'x')).catch(() => {}),
};

const berlin = new Intl.DateTimeFormat('en', { timeZone: 'Europe/Berlin', year: 'numeric' });
const ec = crypto.createPrivateKey(fs.readFileSync(`${folder}/ec.pem`));
const rsa = crypto.createPrivateKey(fs.readFileSync(`${folder}/rsa.pem`));
const data = Buffer.from('data');
const sql = (text) => {
  using memory = new DatabaseSync(':memory:');
  memory.exec('CREATE TABLE t (at DEFAULT CURRENT_TIMESTAMP)');
  return Object.values(memory.prepare(text).get())[0];
};

/** Each returns a text or a number that depends on the clock or on chance. */
export const AMBIENT = {
  format: () => berlin.format(),
  parts: () => berlin.formatToParts()[0].value,
  sql: () => sql("SELECT strftime('%Y', 'now')"),
  default: () => sql('INSERT INTO t DEFAULT VALUES RETURNING substr(at, 1, 4)'),
  subsec: () => new Date(sql("SELECT unixepoch('subsec')") * 1000).getUTCFullYear(),
  zip: () => zlib.ZipEntry.createSync('name', data).modified.getUTCFullYear(),
  context: () => vm.runInNewContext("Temporal.Now.plainDateISO('UTC').year"),
  file: () => new Date(new File([], 'name').lastModified).getUTCFullYear(),
  mark: () => performance.mark('mark').startTime,
  measure: () => performance.measure('measure').duration,
  event: () => new Event('event').timeStamp,
  'sql random': () => sql('SELECT hex(randomblob(4))'),
  'context random': () => vm.runInNewContext('Math.random()'),
  sign: () => crypto.sign('sha256', data, ec).toString('hex'),
  createSign: () => crypto.createSign('sha256').update(data).sign(ec, 'hex'),
  encrypt: () => crypto.publicEncrypt(rsa, data).toString('hex'),
  ECDH: () => crypto.createECDH('prime256v1').generateKeys('hex'),
};

const { privateKey: ed25519 } = crypto.generateKeyPairSync('ed25519');

/** Tools for source maps read files while they format a stack. */
function stackOfHook() {
  const { prepareStackTrace } = Error;
  Error.prepareStackTrace = () => fs.existsSync(folder);
  try {
    return new Error().stack;
  } finally {
    Error.prepareStackTrace = prepareStackTrace;
  }
}

export function harmless() {
  process.stdout.write('');
  fs.writeSync(2, '');
  return [
    berlin.format(0),
    sql("SELECT unixepoch('2020-01-01', '+1 day') / 7"),
    vm.runInNewContext('new Date(0).getUTCFullYear()'),
    new File([], 'name', { lastModified: 1 }).lastModified,
    crypto.sign(null, data, ed25519).length,
    crypto.createSign('sha256').update(data).sign(rsa).length,
    require('./late.cjs'),
    stackOfHook(),
  ].join();
}
