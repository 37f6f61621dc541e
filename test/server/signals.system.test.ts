/**
 * Real members and signals at every moment. Proves: SIGHUP with a half-written certificate changes
 * nothing, and the member reaches others afterwards; SIGHUP and SIGTERM while it waits to join are
 * heeded; a second SIGTERM does not cut a stop short; neither a bad line nor a bad certificate
 * keeps a removed token valid.
 */
import { X509Certificate } from 'node:crypto';
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { connect } from 'seedraft/client';
import { afterAll, expect, test } from 'vitest';
import { freePorts } from '../node/free-ports.ts';
import { files, issue } from '../tools/certificates.ts';
import { type MemberProcess, serve } from '../tools/members.ts';

const certificates = fileURLToPath(new URL('../node/certificates', import.meta.url));
const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-signals-'));
const members: MemberProcess[] = [];
afterAll(async () => {
  await Promise.all(members.map((member) => member.end('SIGKILL')));
  rmSync(folder, { recursive: true, force: true });
});

function startServing(data: string, port: number, ...flags: string[]): MemberProcess {
  const listen = ['--peer-listen', `127.0.0.1:${port}`, '--client-listen', `127.0.0.1:${port + 1}`];
  const own = ['--data', data, '--http-listen', 'off', ...listen];
  const member = serve([...own, ...flags], folder);
  members.push(member);
  return member;
}

const file = (name: string): string => path.join(folder, name);
const [certificate, tokens] = [file('member.pem'), file('tokens')];
const secured = [
  '--peer-cert',
  certificate,
  '--peer-key',
  path.join(certificates, 'member.key'),
  '--peer-ca',
  path.join(certificates, 'ca.pem'),
  '--tokens-file',
  tokens,
  '--api-tls-only=false',
];

test('signals are handled at every stage of a member process', async () => {
  const original = path.join(certificates, 'member.pem');
  copyFileSync(original, certificate);
  writeFileSync(tokens, 'admin the-first-long-token\n');
  const port = await freePorts(4);
  // It waits for a cluster that is not there yet.
  const joiner = startServing('two', port + 2, '--join', `127.0.0.1:${port + 1}`, ...secured);
  await joiner.said(/not yet/);
  joiner.signal('SIGHUP');
  await joiner.said(/SIGHUP: the certificate for members is unchanged, valid until 2126-10-28/);
  const first = startServing('one', port, '--bootstrap', '--cluster', 'signals', ...secured);
  await first.said(/leader/);

  writeFileSync(certificate, readFileSync(original).subarray(0, 300));
  first.signal('SIGHUP');
  const refused = await first.said(/SIGHUP changed no certificate: .*/);
  expect(refused).toContain(`${certificate} (--peer-cert) does not hold a complete certificate`);
  expect(refused).toContain('valid for members until 2126-10-28');
  copyFileSync(original, certificate);
  // Each of the two dials the other; its token is from its own file.
  await joiner.said(/this member is a voter/);

  writeFileSync(tokens, 'admin the-sec');
  first.signal('SIGHUP');
  expect(await first.said(/SIGHUP changed no token: .*/)).toContain(`${tokens}, line 1`);
  const endpoints = [`127.0.0.1:${port + 1}`];
  await (await connect({ endpoints, token: 'the-first-long-token' })).close();
  const problems = async () => {
    const client = await connect({ endpoints, token: 'the-first-long-token' });
    return (await client.status().finally(() => client.close())).problems;
  };
  expect(await problems()).toContainEqual(
    expect.objectContaining({
      code: 'RELOAD_REFUSED',
      sentence: expect.stringContaining('The old tokens still work'),
    }),
  );
  writeFileSync(
    tokens,
    'admin the-second-long-token\nnobody knows this\nread the-third-long-token\n',
  );
  writeFileSync(certificate, 'half written');
  first.signal('SIGHUP');
  await first.said(/line 2: it does not begin with a role/);
  await first.said(/tokens: 2 added, 1 removed, 0 with another role/);
  await first.said(/SIGHUP changed no certificate/);
  copyFileSync(original, certificate);
  await (await connect({ endpoints, token: 'the-third-long-token' })).close();
  await expect(connect({ endpoints, token: 'the-first-long-token' })).rejects.toThrow(
    'UNAUTHORIZED',
  );

  first.signal('SIGTERM');
  await first.said(/stopping|handing/i);
  first.signal('SIGHUP');
  expect(await first.end('SIGTERM')).toBe(0);
  writeFileSync(tokens, 'admin the-second-long-token\n');
  const late = startServing('three', port, '--join', `127.0.0.1:${port + 1}`, ...secured);
  await late.said(/not yet/);
  expect(await late.end('SIGTERM')).toBe(130);
});

test('a reload whose certificate is not valid yet takes effect when it is', async () => {
  const root = issue('root', { isCa: true });
  function write(from: number): string[] {
    const parts = Object.entries(files([issue('member', { by: root, from })], [root]));
    for (const [part, text] of parts) writeFileSync(file(part), text);
    return parts.flatMap(([part]) => [`--peer-${part}`, file(part)]);
  }
  const flags = ['--bootstrap', '--cluster', 'early', ...write(-60_000)];
  const member = startServing('early', await freePorts(2), ...flags);
  await member.said(/leader/);

  // A busy host may read the certificate only when it is valid. The next one then begins later.
  for (let lead = 2000, isEarly = false; !isEarly; lead *= 2) {
    expect(lead, 'a reload that is refused').toBeLessThan(40_000);
    write(lead);
    member.signal('SIGHUP');
    const outcome = await member.said(/The reload is tried again at|members was replaced/);
    isEarly = outcome.startsWith('The reload');
  }
  await member.said(/members was replaced/);
  const { validFromDate } = new X509Certificate(readFileSync(file('cert')));
  expect(Date.now()).toBeGreaterThanOrEqual(validFromDate.getTime());
});
