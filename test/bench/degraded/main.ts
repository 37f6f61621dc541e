/**
 * `npm run bench:degraded` measures how well real clusters serve clients while their leader is
 * degraded or overloaded. It compares this build, a release and etcd (../README.md).
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { ROOT } from '../../mutants/root.ts';
import { freePorts } from '../../node/free-ports.ts';
import { PREVIOUS } from '../../released/build.ts';
import { MemberProcess } from '../../tools/members/process.ts';
import { folderOf } from '../campaigns/report.ts';
import { JOINER, PORTS_PER_MEMBER } from '../links/system.ts';
import { etcdVersion } from '../node/contestants.ts';
import { CASES } from './cases.ts';
import type { Order } from './order.ts';
import type { Result, Share } from './run.ts';

const { values } = parseArgs({
  options: {
    only: { type: 'string', default: Object.keys(CASES).join(',') },
    systems: { type: 'string', default: `this,${PREVIOUS},etcd` },
    scale: { type: 'string', default: '1' },
    json: { type: 'boolean', default: false },
    keep: { type: 'boolean', default: false },
  },
});

type Row = Result & { readonly name: string; readonly system: string };

function refuse(message: string): never {
  console.error(message);
  process.exit(2);
}

function buildOf(system: string): Order['build'] {
  if (system !== 'etcd') return system === 'this' ? ROOT : folderOf(system);
  if (etcdVersion() !== null) return null;
  refuse(`etcd is missing. Run apt-get install -y etcd-server, or give --systems this,${PREVIOUS}`);
}

const [names, scale] = [values.only.split(','), Number(values.scale)];
if (!names.every((name) => Object.hasOwn(CASES, name)))
  refuse(`--only: choose from ${Object.keys(CASES).join(', ')}.`);
if (!(scale > 0)) refuse('--scale: give a number above 0.');
if (names.includes('disk') && spawnSync('strace', ['-V']).status !== 0)
  refuse('The case disk needs strace. Run apt-get install -y strace');
const builds = new Map(values.systems.split(',').map((system) => [system, buildOf(system)]));

const root = mkdtempSync(path.join(tmpdir(), 'seedraft-degraded-'));
const runs = names.flatMap((name) => [...builds.keys()].map((system) => ({ name, system })));
let child: MemberProcess | undefined;
for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  process.on(signal, () => {
    runs.length = 0;
    child?.signal('SIGTERM');
  });
}

async function measure(name: string, system: string): Promise<Row | null> {
  const order: Order = {
    name,
    build: builds.get(system) ?? null,
    folder: mkdtempSync(path.join(root, `${name}-${path.basename(system)}-`)),
    firstPort: await freePorts(JOINER * PORTS_PER_MEMBER),
    hasProxies: CASES[name]!.megabits !== undefined,
    scale,
  };
  const args = [fileURLToPath(new URL('./run.js', import.meta.url)), JSON.stringify(order)];
  child = new MemberProcess({ file: process.execPath, args }).start();
  if ((await child.closed) === 0)
    return { name, system, ...(JSON.parse(/^\{"small".*/m.exec(child.output)![0]) as Result) };
  console.error(`${name} could not run for ${system}.\n${child.output}`);
  process.exitCode = 1;
  return null;
}

const percentOf = ({ calls, succeeded }: Share): string =>
  calls === 0 ? '–' : `${Math.floor((100 * succeeded) / calls)} % of ${calls}`;

function lineOf({ name, system, small, large, recovery, isNormal, terms }: Row): string {
  const time = `${isNormal ? '' : 'over '}${(recovery / 1000).toFixed(1)} s`;
  return `| ${[name, system, percentOf(small), percentOf(large), time, terms].join(' | ')} |`;
}

const print = values.json ? console.error : console.log;
print('| case | system | small calls succeed | large calls succeed | normal after | new terms |');
print('| --- | --- | --- | --- | --- | --- |');
const rows: Row[] = [];
for (const { name, system } of runs) {
  const row = await measure(name, system);
  if (row === null) continue;
  rows.push(row);
  print(lineOf(row));
}
if (values.json) console.log(JSON.stringify(rows));
if (values.keep) console.error(`the members' logs are in ${root}`);
else rmSync(root, { recursive: true, force: true });
