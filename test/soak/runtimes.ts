/**
 * `node runtimes.js [--on bun,deno] [--json] [STEP...]`: Bun and Deno import every entry that needs
 * no test runner, give the known answers and Node's hashes for three more seeds, and run three
 * members whose leader is killed.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { connect } from 'seedraft/client';
import { freePorts } from '../node/free-ports.ts';
import { MemberProcess } from '../tools/members/process.ts';
import { Report } from './report.ts';

type Runtime = readonly [file: string, ...args: string[]];

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    on: { type: 'string', default: 'bun,deno' },
    json: { type: 'boolean', default: false },
  },
});
const MAIN = fileURLToPath(new URL('./runtimes-main.js', import.meta.url));
const KNOWN_ANSWERS = fileURLToPath(new URL('../known-answers/main.js', import.meta.url));
const TIMEOUT_MS = 300_000;
/** The makers' packages hold the programs, so no install script is needed. */
const PACKAGES: Readonly<Record<string, readonly [name: string, version: string, ...Runtime]>> = {
  bun: ['@oven/bun-linux-x64', '1.5.0', 'bin/bun', '--no-install'],
  deno: ['@deno/linux-x64-glibc', '2.9.6', 'deno', 'run', '--allow-all', '--no-lock'],
};
const env = { ...process.env, NODE_OPTIONS: '', DENO_NO_UPDATE_CHECK: '1', DO_NOT_TRACK: '1' };
const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-runtimes-'));

function install(name: string): Runtime {
  if (!Object.hasOwn(PACKAGES, name)) throw new Error(`--on ${name}: give bun or deno`);
  const [from, version, file, ...args] = PACKAGES[name]!;
  writeFileSync(path.join(folder, 'package.json'), '{}');
  execFileSync('npm', ['install', '--ignore-scripts', '--no-audit', `${from}@${version}`], {
    cwd: folder,
  });
  return [path.join(folder, 'node_modules', from, file), ...args];
}

function output([file, ...args]: Runtime, ...program: string[]): string {
  const options = { env, encoding: 'utf8', timeout: TIMEOUT_MS } as const;
  const { status, error, stdout, stderr } = spawnSync(file, [...args, ...program], options);
  if (status !== 0) throw new Error(`${error ?? `exit code ${status}`}\n${stdout}${stderr}`);
  return stdout;
}

function assertAsOnNode(runtime: Runtime, step: string): void {
  const [actual, expected] = [output(runtime, MAIN, step), output([process.execPath], MAIN, step)];
  if (actual !== expected) throw new Error(`it prints\n${actual}and Node\n${expected}`);
}

/** Kills the leader, and then the other two, so that the last read needs the killed one's disk. */
async function killLeader([file, ...args]: Runtime): Promise<void> {
  const data = mkdtempSync(path.join(folder, 'data-'));
  const base = await freePorts(6);
  const all = [1, 2, 3].map((id) => ({
    id,
    address: `127.0.0.1:${base + id - 1}`,
    clientAddress: `127.0.0.1:${base + id + 2}`,
  }));
  const members = all.map((self) => {
    const peers = all.filter((other) => other !== self);
    const options = JSON.stringify({ ...self, peers, data: path.join(data, `${self.id}`) });
    return new MemberProcess({ file, args: [...args, MAIN, 'member', options], env }).start();
  });
  try {
    const endpoints = all.map(({ clientAddress }) => clientAddress);
    const client = await connect({ endpoints, timeouts: { connect: 60_000, call: 60_000 } });
    const kv = client.kv();
    await kv.put('before', 1);
    const killed = members[(await client.status()).leader - 1]!;
    await killed.end('SIGKILL');
    await kv.put('after', 2);
    await Promise.all(members.map((member) => member.end('SIGKILL')));
    killed.start();
    members.find((member) => member !== killed)!.start();
    const values = `${[(await kv.get('before'))?.value, (await kv.get('after'))?.value]}`;
    await client.close({ within: 0 });
    if (values !== '1,2') throw new Error(`it reads ${values}`);
  } catch (error) {
    throw new Error(`${error}\n${members.map((member) => member.output).join('')}`);
  } finally {
    await Promise.all(members.map((member) => member.end('SIGKILL')));
  }
}

const STEPS: Readonly<Record<string, (runtime: Runtime) => unknown>> = {
  imports: (runtime) => assertAsOnNode(runtime, 'imports'),
  answers: (runtime) => output(runtime, KNOWN_ANSWERS),
  seeds: (runtime) => assertAsOnNode(runtime, 'seeds'),
  members: killLeader,
};

const report = new Report('runtimes', flags.json);
const passed: string[] = [];
const wrong: string[] = [];
try {
  for (const name of flags.on.split(',')) {
    const runtime = install(name);
    for (const step of positionals.length > 0 ? positionals : Object.keys(STEPS)) {
      report.progress(`${step} on ${name}`);
      try {
        await STEPS[step]!(runtime);
        passed.push(`${step} on ${name}`);
      } catch (error) {
        wrong.push(`${step} on ${name}: ${(error as Error).message}`);
      }
    }
  }
} finally {
  rmSync(folder, { recursive: true, force: true });
}
process.exitCode = report.end(passed.join(', '), { passed }, wrong);
