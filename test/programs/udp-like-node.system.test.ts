/** Proves: a program gives the same results on simulated and on real UDP. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { inSimulator, onNode } from './project.ts';

const STORIES = path.join(import.meta.dirname, 'udp-stories.js');
const files = { 'main.mjs': readFileSync(STORIES, 'utf8') };

/**
 * Sets up the first simulated host's interfaces, on a veth pair that stays inside the namespace.
 */
const INTERFACES = [
  'ip link set lo up',
  'ip link add eth0 type veth peer name void',
  'ip address add 10.0.0.1/24 broadcast + dev eth0',
  'ip link set void up',
  'ip link set eth0 up',
  'ip route add default dev eth0',
].join(' && ');

/** Runs a command in a new network namespace, from which no datagram can get out. */
const inNamespace = (...command: string[]) =>
  spawnSync('unshare', ['-rn', 'sh', '-c', `${INTERFACES} && exec "$@"`, 'sh', ...command], {
    encoding: 'utf8',
    timeout: 30_000,
  });

test.runIf(process.platform === 'linux')(
  'simulated UDP behaves like real UDP on loopback',
  async () => {
    const { lines, code } = await inSimulator(files, { args: ['loopback'] });
    expect({ lines, code }).toEqual(onNode(files, { args: ['loopback'] }));
    expect(lines.at(-1)).toBe('done');
  },
);

test.runIf(inNamespace('true').status === 0)(
  'UDP broadcast, multicast and IPv6 behave as on Node',
  async () => {
    const { lines } = await inSimulator(files, { args: ['subnet'] });
    const { stdout, stderr } = inNamespace(process.execPath, STORIES, 'subnet');
    expect(lines).toEqual((stdout + stderr).trimEnd().split('\n'));
    expect(lines.at(-1)).toBe('done');
  },
);
