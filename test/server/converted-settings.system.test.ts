/**
 * Proves that a member still starts from the same file if YAML's type conversion once changed its
 * name or directory.
 */
import { existsSync, mkdtempSync, readdirSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { freePort } from '../node/free-ports.ts';
import { serve, statusAt } from '../tools/members.ts';
import { until } from '../tools/until.ts';

test('no cluster is created at a relative path, but "cluster: 2024.10" and "data: 01" still open "2024.1" in "1"', async () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-converted-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const ports = await Array.fromAsync({ length: 4 }, () => freePort());
  const [peer, client, http, otherPeer] = ports.map((port) => `127.0.0.1:${port}`);
  const common = `bootstrap: true\npeer-listen: ${peer}\nclient-listen: ${client}\nhttp-listen: ${http}\n`;
  const startServing = (lines) => {
    writeFileSync(path.join(folder, 'member.yaml'), common + lines);
    const member = serve(['--config', 'member.yaml'], folder);
    onTestFinished(() => member.end('SIGKILL'));
    return member;
  };
  const clusterId = async () => (await until('a status', () => statusAt(http))).clusterId;

  for (const [data, remedy] of [
    ['~/1', path.join(homedir(), '1')],
    ['"1"', path.join(realpathSync(folder), '1')],
  ]) {
    const relative = startServing(`cluster: c\ndata: ${data}`);
    expect(await relative.ended).toBe(64);
    expect(relative.output.replaceAll(/\s+/g, ' ')).toContain(`give --data ${remedy}`);
  }
  expect(readdirSync(folder)).toEqual(['member.yaml']);

  const founder = startServing(`cluster: "2024.1"\ndata: ${path.join(folder, '1')}`);
  expect(await clusterId()).toBe('2024.1');
  await founder.end('SIGTERM');

  const same = startServing('cluster: 2024.10\ndata: 01');
  expect(await clusterId()).toBe('2024.1');
  await same.said(/write data: "1"/);
  await same.said(/write cluster: "2024.1"/);
  expect(existsSync(path.join(folder, '01'))).toBe(false);

  // A member that has lost its disk joins with such a file too.
  const joining = `bootstrap: true\ncluster: 2024.10\njoin: ${client}\nlearner: true\n`;
  const own = `peer-listen: ${otherPeer}\nclient-listen: off\ndata: ${path.join(folder, '2')}`;
  writeFileSync(path.join(folder, 'joiner.yaml'), joining + own);
  const joiner = serve(['--config', 'joiner.yaml'], folder);
  onTestFinished(() => joiner.end('SIGKILL'));
  await joiner.said(/write cluster: "2024.1"/);
  await joiner.end('SIGTERM');
  await same.end('SIGTERM');

  const other = startServing('cluster: 2024.20\ndata: 01');
  await other.said(/IDENTITY_MISMATCH.* of "2024.20"/);
});
