/**
 * The members of deploy/compose.yaml, as processes with the file's own settings: clients on the
 * host reach any leader. Only names and ports of containers are replaced by ports of this
 * machine.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { connect } from 'seedraft/client';
import { afterAll, expect, test } from 'vitest';
import { parse } from 'yaml';
import { freePorts } from '../node/free-ports.ts';
import { isReady, type MemberProcess, serve } from '../tools/members.ts';
import { until } from '../tools/until.ts';

interface Service {
  readonly environment: Readonly<Record<string, string>>;
  /** host:port:port */
  readonly ports: readonly string[];
}

const file = readFileSync(new URL('../../deploy/compose.yaml', import.meta.url), 'utf8');
const { services } = parse(file, { merge: true }) as { services: Record<string, Service> };
const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-compose-'));
const running: MemberProcess[] = [];
afterAll(async () => {
  await Promise.all(running.map((member) => member.end('SIGKILL')));
  rmSync(folder, { recursive: true, force: true });
});

test('clients on the host reach any leader', async () => {
  const base = await freePorts(30);
  const at = (member: number | string, kind: number) =>
    `127.0.0.1:${base + 10 * (Number(member) - 1) + kind}`;
  writeFileSync(path.join(folder, 'secret'), 'sixteen characters at least');
  writeFileSync(path.join(folder, 'tokens'), 'admin a-token-for-this-test\n');
  const published: string[] = [];
  for (const [name, { environment, ports }] of Object.entries(services)) {
    const id = environment.SEEDRAFT_ID!;
    const here = (text: string) =>
      text
        .replaceAll(/\bn(\d):7400/g, (_, member) => at(member, 0))
        .replaceAll(/[\w.]+:74(\d)1/g, (_, place) => at(Number(place) + 1, 1))
        .replace('0.0.0.0:7400', at(id, 0))
        .replace('0.0.0.0:7402', at(id, 2))
        .replace('/run/secrets', folder);
    const [, listened] = environment.SEEDRAFT_CLIENT_LISTEN!.split(':');
    const reported = environment.SEEDRAFT_CLIENT_ADVERTISE!;
    expect(ports, name).toContain(`${reported}:${listened}`);
    published.push(here(reported));
    const settings = Object.entries(environment).map(([key, value]) => [key, here(value)]);
    running.push(serve(['--data', path.join(folder, name)], folder, Object.fromEntries(settings)));
  }
  for (const id of [1, 2, 3]) await until(`${id} is ready`, () => isReady(at(id, 2)));
  for (const endpoint of published) {
    const client = await connect({ endpoints: [endpoint], token: 'a-token-for-this-test' });
    for (const id of [1, 2, 3]) {
      await until(`${id} leads`, () => client.transfer(id).catch(() => null));
      await client.kv().put(endpoint, `${id}`);
    }
    await client.close();
  }
});
