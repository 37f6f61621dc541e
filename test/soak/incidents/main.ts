/**
 * `node main.js [--out FOLDER] [--only TEXT] [--short] [--json]`: stages six faults, each at a
 * leader and at a follower, and a calm cluster. The logs must show each cause, and blame nothing
 * else. Each incident's logs and `status` are kept in a numbered folder, in random order, so that a
 * reader can be tested on them; answers.json says which is which.
 */
import { execFileSync, spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { setPriority, tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { BIN, runProgram } from '../../tools/command.ts';
import { until } from '../../tools/until.ts';
import { Report } from '../report.ts';
import { type Actor, type Stage, startStage } from './stage.ts';

const { values: flags } = parseArgs({
  options: {
    out: { type: 'string' },
    only: { type: 'string', default: '' },
    /** Ends each incident once it is logged, and allows lines that a busy host may cause. */
    short: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
  },
});
const PAUSE_MS = 3000;
const INCIDENT_MS = 12_000;
/** No byte with this delay arrives before the incident is over. */
const LOST_MS = 3_600_000;

const BLAME = {
  paused: /did not run for .*paused/,
  code: /did not run for .*blocked the main thread/,
  cpu: /did not run for .*too little CPU/,
  disk: /its disk took|a write to its disk|disk is slow/,
};

interface Fault {
  begin(stage: Stage, victim: Actor): unknown;
  /** What the victim blames. Nobody else may blame any of these. */
  readonly blames?: keyof typeof BLAME;
  /** Without `blames`: what the leader says. */
  readonly shows?: RegExp;
}

const FAULTS: Readonly<Record<string, Fault>> = {
  pause: {
    blames: 'paused',
    async begin(_, { process }) {
      process.signal('SIGSTOP');
      await sleep(PAUSE_MS);
      process.signal('SIGCONT');
    },
  },
  'blocked loop': { blames: 'code', begin: (_, { process }) => process.signal('SIGUSR2') },
  'no CPU': { blames: 'cpu', begin: (_, { process }) => starve(process.child!.pid!) },
  'slow disk': { blames: 'disk', begin: (_, { process }) => process.signal('SIGUSR2') },
  'slow link': {
    shows: /took .*\d\.\d s to answer a heartbeat/,
    begin(stage, { id }) {
      stage.delay('from', id, 350);
      stage.delay('to', id, 350);
    },
  },
  'one-way link': {
    shows: /got no answer .*still arrived|it sent nothing for too long|has stored nothing/,
    begin: (stage, victim) =>
      stage.delay(victim === stage.leader ? 'from' : 'to', victim.id, LOST_MS),
  },
};

/** Lets a process share one CPU with busy loops that have a far higher priority. It needs Linux. */
async function starve(pid: number): Promise<void> {
  execFileSync('taskset', ['-p', '1', `${pid}`]);
  setPriority(pid, 19);
  const loop = ['1', 'timeout', `${(2 * PAUSE_MS) / 1000}`, 'sh', '-c', 'while :; do :; done'];
  for (let n = 0; n < 4; n += 1) spawn('taskset', loop, { stdio: 'ignore' });
  await sleep(2 * PAUSE_MS);
}

const report = new Report('incidents', flags.json);
const out = flags.out ?? mkdtempSync(path.join(tmpdir(), 'seedraft-incidents-'));
const wrong: string[] = [];

async function stageIncident(folder: string, kind: string, role: 'leader' | 'follower') {
  const data = mkdtempSync(path.join(tmpdir(), 'seedraft-stage-'));
  const stage = await startStage(data, kind);
  const [fault, victim] = [FAULTS[kind], stage[role]];
  const title = fault ? `${kind} at the ${role}` : kind;
  // A log that a reader is given begins after the start, during which a small host is busy.
  await sleep(flags.short ? 0 : 1000);
  for (const { process } of stage.members) process.output = '';

  const began = performance.now();
  await fault?.begin(stage, victim);
  const isShown = (): boolean =>
    fault?.blames
      ? BLAME[fault.blames].test(victim.process.output)
      : (fault?.shows?.test(stage.leader.process.output) ?? true);
  if (flags.short) await until(title, isShown, () => victim.process.output);
  else await sleep(INCIDENT_MS - (performance.now() - began));

  const logs = stage.members.map(({ process }) => process.output);
  if (!isShown()) wrong.push(`${title}: no log shows it`);
  for (const [at, member] of flags.short ? [] : stage.members.entries()) {
    const blamed = Object.entries(BLAME).filter(([, pattern]) => pattern.test(logs[at]!));
    for (const [part] of blamed)
      if (member !== victim || part !== fault?.blames)
        wrong.push(`${title}: ${member.name} blames "${part}"`);
    if (fault === undefined && logs[at] !== '') wrong.push(`${title}: logged ${logs[at]}`);
  }

  const endpoints = stage.members.map(({ client }) => client).join();
  const status = await runProgram(process.execPath, [BIN, 'status', '--endpoints', endpoints]);
  mkdirSync(folder, { recursive: true });
  writeFileSync(path.join(folder, 'status.txt'), status.stdout + status.stderr);
  for (const [at, { name }] of stage.members.entries())
    writeFileSync(path.join(folder, `${name}.log`), logs[at]!);
  await stage.end();
  rmSync(data, { recursive: true, force: true, maxRetries: 5 });
  return { incident: title, member: fault ? victim.name : null, ...stage.writes };
}

const incidents = Object.keys(FAULTS)
  .flatMap((kind) => (['leader', 'follower'] as const).map((role) => ({ kind, role })))
  .concat({ kind: 'calm', role: 'leader' })
  .filter(({ kind, role }) => `${kind}-${role}`.includes(flags.only))
  .map((one) => ({ ...one, order: Math.random() }))
  .sort((one, other) => one.order - other.order);
const answers: Record<string, unknown> = {};
for (const [at, { kind, role }] of incidents.entries()) {
  const number = String(at + 1).padStart(2, '0');
  report.progress(`incident ${number} of ${incidents.length}`);
  answers[number] = await stageIncident(path.join(out, 'incidents', number), kind, role);
}
writeFileSync(path.join(out, 'answers.json'), `${JSON.stringify(answers, null, 2)}\n`);

// Bytes that a one-way link still holds would keep the process alive.
process.exit(report.end(`${incidents.length} incidents, kept in ${out}`, { out, answers }, wrong));
