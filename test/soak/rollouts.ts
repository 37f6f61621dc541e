/**
 * `node rollouts.js [--rollouts 20] [--delay MS] [--release VERSION] [--json]`: three members with
 * the settings of deploy/kubernetes.yaml restart in turn on empty volumes, while clients write. The
 * next one goes as soon as `/readyz` answers 200. It passes if no write fails. `--delay` is added
 * to each message between members.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { connect } from 'seedraft/client';
import { freePorts } from '../node/free-ports.ts';
import { SlowLink, slowProxy } from '../node/slow-proxy.ts';
import { releasedBuild } from '../released/build.ts';
import { BIN } from '../tools/command.ts';
import { isReady, MemberProcess } from '../tools/members/process.ts';
import { Report } from './report.ts';

const { values: flags } = parseArgs({
  options: {
    rollouts: { type: 'string', default: '20' },
    delay: { type: 'string', default: '0' },
    release: { type: 'string' },
    /** Replaces one member only, and lets writes wait as long as a busy host needs. */
    short: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
  },
});
const WRITERS = 4;
const WRITE_INTERVAL_MS = 20;
/** A member that is not ready after this time never will be. */
const READY_WITHIN_MS = flags.short ? 300_000 : 60_000;

const report = new Report('rollouts', flags.json);
const folder = mkdtempSync(path.join(tmpdir(), 'rollouts-'));
const release = flags.release === undefined ? null : await releasedBuild(flags.release);
const bin = release === null ? BIN : path.join(release, 'packages/seedraft/bin/seedraft.js');
const link = (): SlowLink => new SlowLink(1000, Number(flags.delay), 1 << 24);
const at = (port: number): string => `127.0.0.1:${port}`;

const base = await freePorts(12);
const hosts = await Promise.all(
  [0, 4, 8].map(async (from) => {
    const peer = base + from;
    const [client, http, front] = [peer + 1, peer + 2, peer + 3];
    const proxy = await slowProxy(peer, () => [link(), link()], front);
    return {
      peer: at(peer),
      client: at(client),
      http: at(http),
      proxy,
      data: path.join(folder, `${from}`),
    };
  }),
);
const endpoints = hosts.map(({ client }) => client);
const list = hosts.map(({ proxy, client }, n) => `${n + 1}=${proxy.address}/${client}`).join();
const members = hosts.map((host, n) => {
  const settings = {
    cluster: 'rollouts',
    id: `${n + 1}`,
    members: list,
    join: endpoints.join(),
    data: host.data,
    'peer-listen': host.peer,
    'peer-advertise': host.proxy.address,
    'client-listen': host.client,
    'http-listen': host.http,
  };
  const args = Object.entries(settings).flatMap(([name, value]) => [`--${name}`, value]);
  const command = { file: process.execPath, args: [bin, 'serve', '--bootstrap', ...args] };
  return { ...host, process: new MemberProcess(command).start() };
});

/** Polls without a pause, and restarts the member if it exits, as a supervisor does. */
async function untilReady({ http, process }: (typeof members)[number]): Promise<void> {
  const deadline = performance.now() + READY_WITHIN_MS;
  while (!(await isReady(http))) {
    if (performance.now() > deadline)
      throw new Error(`never ready: ${process.output.slice(-2000)}`);
    if (!process.isRunning) process.start();
  }
}

const wrong: string[] = [];
const counts = { replaced: 0, writes: 0, failed: 0, slowest: 0 };
let isOver = false;
try {
  for (const member of members) await untilReady(member);
  const timeouts = flags.short ? { call: READY_WITHIN_MS, connect: READY_WITHIN_MS } : {};
  const client = await connect({ endpoints, timeouts });
  const write = async (key: string): Promise<void> => {
    while (!isOver) {
      const began = performance.now();
      await client
        .kv()
        .put(key, counts.writes++)
        .catch((error: Error) => {
          if (counts.failed++ === 0) wrong.push(`a write failed: ${error.message}`);
        });
      counts.slowest = Math.max(counts.slowest, Math.round(performance.now() - began));
      await pause(WRITE_INTERVAL_MS);
    }
  };
  const writers = Array.from({ length: WRITERS }, (_, n) => write(`key${n}`));

  try {
    for (let rollout = 1; rollout <= Number(flags.rollouts); rollout += 1) {
      for (const member of members.toReversed().slice(0, flags.short ? 1 : 3)) {
        await member.process.end('SIGTERM');
        rmSync(member.data, { recursive: true });
        await untilReady(member);
        counts.replaced += 1;
      }
      report.progress(`rollout ${rollout}: ${counts.failed} of ${counts.writes} writes failed`);
    }
  } finally {
    isOver = true;
    await Promise.all(writers);
    await client.close({ within: 0 });
  }
} catch (error) {
  wrong.push((error as Error).message);
} finally {
  await Promise.all(members.map((member) => member.process.end('SIGKILL')));
  for (const { proxy } of members) proxy.close();
  rmSync(folder, { recursive: true, force: true });
}

const { replaced, failed, writes, slowest } = counts;
const summary = `${replaced} disks replaced, ${failed} of ${writes} writes failed, the slowest took ${slowest} ms`;
process.exitCode = report.end(summary, counts, wrong);
