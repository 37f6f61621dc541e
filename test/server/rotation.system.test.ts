/**
 * Proves that a member's check of its own certificate agrees with a real TLS handshake. Also proves
 * that no write fails while three members rotate their secret and their CA as the manual describes.
 */
import { execSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import tls from 'node:tls';
import { connect } from 'seedraft/client';
import { afterAll, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { expiringCertificate } from '../../packages/node/src/health/certificate-expiry.ts';
import { describeUnusable } from '../../packages/node/src/health/unusable-certificates.ts';
import { Credentials } from '../../packages/node/src/index.ts';
import { isMissing } from '../api/redis-programs.ts';
import { read } from '../docs/manual.ts';
import { freePorts } from '../node/free-ports.ts';
import { runSeedraft } from '../tools/command.ts';
import { serve } from '../tools/members.ts';

const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-rotation-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const sh = (line: string) => execSync(line, { cwd: folder, stdio: 'pipe' });
const text = (name: string) => readFileSync(path.join(folder, name), 'utf8');

const [CA, LEAF] = ['basicConstraints=CA:TRUE', 'subjectAltName=IP:127.0.0.1'];
function issue(name, by, extensions, { days = 90, subject = name } = {}) {
  const added = extensions.map((one) => `-addext ${one}`).join(' ');
  const signer = by === name ? `-key ${name}.key` : `-CA ${by}.pem -CAkey ${by}.key`;
  sh(
    `openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=${subject} -keyout ${name}.key ${added} -out request && openssl x509 -req -in request -copy_extensions copy -days ${days} ${signer} -out ${name}.pem`,
  );
}

if (!isMissing('openssl', ['list', '-providers'], 'apt-get install -y openssl')) {
  for (const root of ['ca', 'next']) issue(root, root, [CA]);
  issue('namesake', 'namesake', [CA], { subject: 'ca' });
  issue('middle', 'ca', [CA]);
  sh('openssl x509 -in middle.pem -addtrust serverAuth -addtrust clientAuth -out marked.pem');
  issue('expired', 'ca', [CA], { days: 0 });
  issue('server', 'ca', [LEAF, 'extendedKeyUsage=serverAuth']);
  issue('signs', 'ca', [LEAF, 'keyUsage=critical,digitalSignature']);
  issue('encrypts', 'ca', [LEAF, 'keyUsage=critical,keyEncipherment']);
  issue('alone', 'alone', [LEAF]);
  sh(
    `cp ca.key same-key.key && openssl req -new -key ca.key -subj /CN=other -addext ${LEAF} -CA ca.pem -CAkey ca.key -out same-key.pem`,
  );
  for (const by of ['ca', 'next', 'namesake', 'middle', 'expired', 'of-ca'])
    issue(`of-${by}`, by, [LEAF]);
} else beforeEach(({ skip }) => skip());

function material(chain: string, bundle = 'ca') {
  const joined = (names: string) => names.replace(/(\S+) ?/g, (_, name) => text(`${name}.pem`));
  return { cert: joined(chain), key: text(`${chain.split(' ')[0]}.key`), ca: joined(bundle) };
}

async function shakesHands(files): Promise<boolean> {
  const server = tls.createServer({ ...files, requestCert: true }, (socket) => socket.end('ok'));
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const socket = tls.connect({ ...files, host: '127.0.0.1', port: server.address().port });
  return (await socket.toArray().catch(() => [])).length > 0;
}

const using = (files) => new Credentials({ peers: { kind: 'tls', ...files } });
const problemOf = async (credentials, peerAddress = '127.0.0.1:1') =>
  (await describeUnusable(credentials, { peerAddress })) ?? expiringCertificate(credentials);

test.each([
  ['of-next', 'ca next', null],
  ['of-middle middle', 'ca', null],
  ['of-middle', 'middle ca', null],
  ['of-namesake', 'ca namesake', null],
  ['of-middle', 'marked', null],
  ['alone', 'alone', null],
  ['same-key', 'ca', null],
  ['alone', 'ca', 'does not chain to a CA'],
  ['of-next next', 'ca', 'add the certificate of CN=next'],
  ['of-namesake', 'ca', 'does not chain to a CA'],
  ['of-middle', 'ca', 'CN=middle'],
  ['of-middle', 'middle', 'CN=ca'],
  ['of-expired expired', 'ca', 'expired on'],
  ['of-of-ca of-ca', 'ca', 'is not a CA'],
  ['server', 'ca', 'lacks clientAuth'],
  ['signs', 'ca', null],
  ['encrypts', 'ca', 'lacks digitalSignature'],
])('"%s" with the CAs "%s": %s', async (chain, bundle, flaw) => {
  const peers = material(chain, bundle);
  expect(await shakesHands(peers)).toBe(flaw === null);
  expect(await problemOf(using(peers))).toEqual(flaw && expect.stringContaining(flaw));
  const renew = () => using(material('of-ca')).replace({ peers });
  if (flaw === null) renew();
  else expect(renew).toThrow(flaw);
});

test.each([
  ['an unchanged certificate', 'of-ca', 'of-ca', 'next', 'does not chain to a CA'],
  ['one that is no worse', 'of-next', 'server', 'ca', 'lacks clientAuth'],
  ['a doubtful name', 'of-ca', 'of-next', 'next', 'does not name elsewhere'],
])('%s is loaded, and raises a problem', async (_, old, next, bundle, problem) => {
  const credentials = using(material(old));
  const peers = { ...material(next, bundle), cert: `${material(next).cert}\n` };
  credentials.replace({ peers });
  expect(await problemOf(credentials, 'elsewhere:1')).toContain(problem);
});

test('an expired certificate raises only one problem', async () => {
  const credentials = using(material('of-expired expired'));
  expect(expiringCertificate(credentials)).toContain('expired on');
  expect(await describeUnusable(credentials, undefined)).toBeNull();
});

/** Starts three members and a writer. `end` throws if a write has failed. */
async function underLoad(name: string, security: string) {
  const port = await freePorts(9);
  const at = (id: number, offset: number) => `127.0.0.1:${port + 3 * (id - 1) + offset}`;
  const ids = [1, 2, 3];
  const list = ids.map((id) => `${id}=${at(id, 0)}/${at(id, 1)}`).join();
  const members = [];
  onTestFinished(() => Promise.all(members.map((member) => member.end('SIGKILL'))));
  const start = async (id: number, flags: string) => {
    const line = `--data ${name}${id} --bootstrap --cluster ${name} --id ${id} --members ${list} --peer-listen ${at(id, 0)} --client-listen ${at(id, 1)} --http-listen ${at(id, 2)} ${flags}`;
    members[id - 1] = serve(line.split(' '), folder);
    const isReady = async () => expect((await fetch(`http://${at(id, 2)}/readyz`)).ok).toBe(true);
    await vi.waitFor(isReady, { timeout: 100_000, interval: 100 });
  };
  await Promise.all(ids.map((id) => start(id, security)));

  const timeouts = { connect: 60_000, call: 60_000 };
  const client = await connect({ endpoints: ids.map((id) => at(id, 1)), timeouts });
  const writes = [];
  const write = () =>
    writes.push(
      client
        .kv()
        .put('key', 'value')
        .then(() => 'stored', String),
    );
  const writer = setInterval(write, 50);
  onTestFinished(() => clearInterval(writer));
  return {
    members,
    async restart(flags: string) {
      for (const id of ids) await members[id - 1].end('SIGTERM').then(() => start(id, flags));
    },
    async end() {
      clearInterval(writer);
      expect(new Set(await Promise.all(writes))).toEqual(new Set(['stored']));
      await client.close();
    },
  };
}

test('the secret changes in three rounds', async () => {
  sh('openssl rand -hex 32 > old; openssl rand -hex 32 > new');
  const cluster = await underLoad('secret', '--secret-file old');
  const rounds = [...read('docs/operating/security.md').matchAll(/^\d\. `(--secret-file .*)`$/gm)];
  expect(rounds).toHaveLength(3);
  for (const [, flags] of rounds) await cluster.restart(flags);
  await cluster.end();
}, 300_000);

test('the CA changes in three steps, and the second is refused before the first', async () => {
  const use = (name: string) => `cp ${name}.pem member.pem; cp ${name}.key member.key`;
  const flags = '--peer-cert member.pem --peer-key member.key --peer-ca bundle';
  sh(`${use('of-ca')}; cp ca.pem bundle`);
  const cluster = await underLoad('tls', flags);
  for (const [step, said] of [
    [use('of-next'), 'SIGHUP changed no certificate'],
    [`${use('of-ca')}; cat next.pem >> bundle`, 'the CA file for members has changed'],
    [use('of-next'), 'was replaced'],
    ['cp next.pem bundle', 'the certificate for members is unchanged'],
  ]) {
    sh(step);
    for (const member of cluster.members) {
      const from = member.output.length;
      member.signal('SIGHUP');
      await vi.waitFor(() => expect(member.output.slice(from)).toContain(said), 60_000);
    }
  }
  await cluster.restart(flags);
  await cluster.end();
}, 300_000);

test('a second secret without a first is refused', async () => {
  const line = 'serve --bootstrap --cluster c --data unused --second-secret-file new';
  const { code, stderr } = await runSeedraft({ cwd: folder }, ...line.split(' '));
  expect([code, stderr]).toEqual([64, expect.stringContaining('give both, or neither')]);
});
