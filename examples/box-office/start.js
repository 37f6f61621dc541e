// Starts three members, and one server that stands in for your web site, login and payment
// provider.
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { json } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { buildSync } from 'esbuild';
import { SignJWT } from 'jose';

const here = (name) => fileURLToPath(new URL(name, import.meta.url));
const port = Number(process.argv[2] ?? 8000);
const site = `http://127.0.0.1:${port}`;
const address = (id, n) => `127.0.0.1:${port + 3 * id + n}`;
const ids = [1, 2, 3];
const secret = randomUUID();

const [script] = buildSync({
  entryPoints: [here('page.ts')],
  bundle: true,
  format: 'esm',
  write: false,
}).outputFiles;
const payments = new Set();

const server = createServer(async (request, response) => {
  const { pathname, searchParams } = new URL(request.url, site);
  const send = (type, body) => response.setHeader('content-type', type).end(body);
  if (pathname === '/page.js') return send('text/javascript', script.text);
  if (pathname === '/login') {
    const claims = new SignJWT({ sub: searchParams.get('guest') }).setExpirationTime('1h');
    const token = await claims.setProtectedHeader({ alg: 'HS256' }).sign(Buffer.from(secret));
    return send(
      'application/json',
      JSON.stringify({ token, urls: ids.map((id) => `http://${address(id, 2)}`) }),
    );
  }
  if (pathname !== '/charge') return send('text/html', readFileSync(here('index.html')));

  const { seat, guest } = await json(request).catch(() => ({}));
  const key = request.headers['idempotency-key'];
  console.log(
    `provider: ${payments.has(key) ? 'repeat' : 'payment'} ${key} for seat ${seat} by ${guest}`,
  );
  payments.add(key);
  return setTimeout(() => response.writeHead(seat === 13 ? 402 : 200).end(), 1000);
});

const data = mkdtempSync(path.join(tmpdir(), 'box-office-'));
const bin = fileURLToPath(
  new URL('packages/seedraft/bin/seedraft.js', import.meta.resolve('seedraft/package.json')),
);
const members = new Map();

function startMember(id) {
  const flags = {
    machine: here('machine.ts'),
    id,
    data: path.join(data, `n${id}`),
    cluster: 'box-office',
    members: ids.map((one) => `${one}=${address(one, 0)}/${address(one, 1)}`),
    api: `http=${address(id, 2)}`,
    'api-origin': site,
    'peer-listen': address(id, 0),
    'client-listen': address(id, 1),
    'http-listen': 'off',
    'log-level': 'error',
  };
  const words = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
  const env = { ...process.env, JWT_SECRET: secret, PROVIDER: `${site}/charge` };
  const member = spawn(process.execPath, [bin, 'serve', '--bootstrap', ...words], {
    env,
    stdio: 'inherit',
  });
  members.set(id, member);
  console.log(
    `member ${id} has the process id ${member.pid}, and takes clients at ${address(id, 1)}`,
  );
  member.on('exit', () => setTimeout(startMember, 2000, id));
}

process.on('exit', () => {
  for (const member of members.values()) member.kill('SIGKILL');
  rmSync(data, { recursive: true, force: true, maxRetries: 5 });
});
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit());

server.listen(port, '127.0.0.1', () => {
  ids.forEach(startMember);
  console.log(`Open ${site}/?guest=Ada and ${site}/?guest=Bob`);
});
