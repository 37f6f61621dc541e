/**
 * `node certificates.js [--every N] [--json]`: gives a running member each setup of certificates by
 * SIGHUP, at each of its ports. It must take exactly those with which a newly started member
 * accepts a real connection. `reloadTls` must throw for none of those.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import {
  Credentials,
  dial,
  parseAddress,
  startNode,
  type TlsMaterial,
} from '../../packages/node/src/index.ts';
import { freePort } from '../node/free-ports.ts';
import { files, issue } from '../tools/certificates.ts';
import { CountingMachine } from '../tools/members/counting-machine.ts';
import { serve } from '../tools/members/process.ts';
import { certificateSetups } from './certificate-setups.ts';
import { Report } from './report.ts';

const { values: flags } = parseArgs({
  options: { every: { type: 'string', default: '1' }, json: { type: 'boolean', default: false } },
});
const report = new Report('certificates', flags.json);
const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-certificates-'));
process.on('exit', () => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));

type Side = 'peer' | 'client';
const SIDES = ['peer', 'client'] as const;
const HOST = '127.0.0.1';
const root = issue('root', { isCa: true });
const sound = files([issue('sound', { by: root })], [root]);

function write(side: Side, material: TlsMaterial): void {
  for (const [part, text] of Object.entries(material))
    writeFileSync(path.join(folder, `${side}-${part}`), text);
}

const words = ['--bootstrap', '--cluster', 'c', '--data', 'data', '--http-listen', `${HOST}:0`];
for (const side of SIDES) {
  write(side, sound);
  words.push(`--${side}-listen`, `${HOST}:${await freePort()}`);
  for (const part of Object.keys(sound)) words.push(`--${side}-${part}`, `${side}-${part}`);
}
const member = serve(words, folder);
await member.said(/leads the cluster/);

async function isTakenBySignal(side: Side, material: TlsMaterial): Promise<boolean> {
  write(side, material);
  member.signal('SIGHUP');
  return (await member.said(/SIGHUP(: | changed no certificate)/)) === 'SIGHUP: ';
}

/** Starts a member, and sends it bytes that are no frame. It sees them only if TLS has succeeded. */
async function worksAfterStart(side: Side, material: TlsMaterial): Promise<boolean> {
  let decide: (works: boolean) => void = () => {};
  const verdict = new Promise<boolean>((resolve) => {
    decide = resolve;
  });
  const [peer, client] = [await freePort(), await freePort()];
  const self = { id: 1, name: 'n1', peerAddress: `${HOST}:${peer}`, clientAddress: '' };
  const started = await startNode({
    directory: mkdtempSync(path.join(folder, 'data-')),
    machine: new CountingMachine(),
    peerListen: { host: HOST, port: peer },
    clientListen: { host: HOST, port: client },
    start: { how: 'bootstrap', clusterId: 'c', id: 1, members: [self] },
    security:
      side === 'peer' ? { peers: { kind: 'tls', ...material } } : { clients: { tls: material } },
    log({ type }) {
      if (type === 'BadFrame' || type === 'ConnectionRefused') decide(type === 'BadFrame');
    },
  });
  if (!started.ok) {
    if (started.code !== 'INVALID_OPTIONS') throw new Error(started.sentence);
    return false;
  }
  const { peerAddress, clientAddress } = started.node;
  const address = parseAddress(side === 'peer' ? peerAddress : clientAddress)!;
  const socket = dial(address, material, () => socket.write('no frame '.repeat(9)));
  socket.on('error', () => decide(false)).resume();
  const works = await verdict;
  socket.destroy();
  await started.node.stop();
  return works;
}

function isThrownByReload(side: Side, material: TlsMaterial): boolean {
  const credentials = new Credentials({
    peers: { kind: 'tls', ...sound },
    clients: { tls: sound },
  });
  try {
    credentials.replace(side === 'peer' ? { peers: material } : { clients: material });
    return false;
  } catch {
    return true;
  }
}

const setups = Object.entries(certificateSetups(root)).filter(
  (_, at) => at % Number(flags.every) === 0,
);
const counts = { setups: setups.length, taken: 0, refused: 0, thrown: 0 };
const wrong: string[] = [];
for (const [name, material] of setups) {
  for (const side of SIDES) {
    const works = await worksAfterStart(side, material);
    const isTaken = await isTakenBySignal(side, material);
    const isThrown = isThrownByReload(side, material);
    if (!(await isTakenBySignal(side, sound))) throw new Error(`no way back from ${name}`);
    counts[isTaken ? 'taken' : 'refused'] += 1;
    counts.thrown += Number(isThrown);
    const subject = `${name}, at the ${side} port, ${works ? 'works' : 'does not work'}`;
    if (isTaken !== works) wrong.push(`${subject}, but SIGHUP ${works ? 'refuses' : 'takes'} it`);
    if (isThrown && works) wrong.push(`${subject}, but reloadTls throws`);
  }
}
await member.end('SIGTERM');

const summary = `${counts.setups} setups at two ports on Node ${process.versions.node}: SIGHUP took ${counts.taken} and refused ${counts.refused}, and reloadTls threw for ${counts.thrown}`;
process.exitCode = report.end(summary, counts, wrong);
