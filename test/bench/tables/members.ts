/** Members of the bank as processes of `seedraft serve`, and load on them. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { connect } from 'seedraft/client';
import type { MemberStatus } from 'seedraft/wire';
import { ROOT } from '../../mutants/root.ts';
import { freePorts } from '../../node/free-ports.ts';
import { statusAt } from '../../tools/members/process.ts';
import { MeasuredProcess } from '../node/processes.ts';
import bank from './bank.ts';

const BIN_IN_BUILD = 'packages/seedraft/bin/seedraft.js';
export const BIN = path.join(ROOT, BIN_IN_BUILD);
export const MACHINE = fileURLToPath(new URL('bank.js', import.meta.url));
export const CALLERS = 64;
const ROWS_PER_COMMAND = 250;
/** An idle member uses less than this share of a core. */
const IDLE_CPU = 0.05;

interface BankOptions {
  readonly size?: number;
  readonly timeouts?: object;
  readonly flags?: readonly string[];
  /** The folder of another build of seedraft. */
  readonly build?: string;
  /** The file of another definition, or '' for the key-value store. */
  readonly machine?: string;
  /** `takePauses` needs this. It costs CPU time, even while the member is idle. */
  readonly recordsPauses?: boolean;
}

export class BankMember {
  readonly peer: string;
  readonly client: string;
  readonly folder: string;
  process!: MeasuredProcess;
  readonly #http: string;
  readonly #nodeFlags: readonly string[];
  readonly #serveFlags: readonly string[];
  readonly #command: readonly string[];
  readonly #pauses: string;
  #takenPauses = 0;
  #earlierCpuSeconds = 0;

  constructor(
    folder: string,
    port: number,
    nodeFlags: readonly string[] = [],
    serveFlags: readonly string[] = [],
    { build = ROOT, machine = MACHINE, recordsPauses = false }: BankOptions = {},
  ) {
    [this.peer, this.client, this.#http] = [0, 1, 2].map((n) => `127.0.0.1:${port + n}`) as [
      string,
      string,
      string,
    ];
    this.folder = folder;
    this.#nodeFlags = nodeFlags;
    this.#serveFlags = serveFlags;
    this.#command = [
      path.join(build, BIN_IN_BUILD),
      'serve',
      ...(machine ? ['--machine', machine] : []),
    ];
    this.#pauses = recordsPauses ? path.join(folder, 'pauses') : '';
  }

  get data(): string {
    return path.join(this.folder, 'data');
  }

  start(flags: readonly string[], version = 1): void {
    const variables = [`BANK_VERSION=${version}`, `BANK_PAUSES=${this.#pauses}`];
    const listening = [
      '--peer-listen',
      this.peer,
      '--client-listen',
      this.client,
      '--http-listen',
      this.#http,
    ];
    const serve = [...this.#command, '--data', this.data, ...listening, ...flags];
    const args = [
      ...variables,
      process.execPath,
      ...this.#nodeFlags,
      ...serve,
      ...this.#serveFlags,
    ];
    this.process = new MeasuredProcess(this.client, { file: 'env', args }, this.folder);
    this.process.start();
  }

  /** The pauses since the last call, in ms: whole, and without the wait for a core. */
  takePauses(): number[][] {
    const pauses = readFileSync(this.#pauses, { encoding: 'utf8', flag: 'a+' })
      .split('\n')
      .slice(this.#takenPauses, -1);
    this.#takenPauses += pauses.length;
    return pauses.map((line) => line.split(' ').map(Number));
  }

  /** Of all its processes so far. */
  cpuSeconds(): number {
    return this.#earlierCpuSeconds + this.process.cpuSeconds();
  }

  async restart(version: number): Promise<void> {
    this.#earlierCpuSeconds = this.cpuSeconds();
    await this.process.end('SIGTERM');
    this.start([], version);
  }

  async status(): Promise<MemberStatus | null> {
    if (!this.process.isRunning)
      throw new Error(`a member has ended: ${this.process.output.slice(-2000)}`);
    return statusAt(this.#http);
  }

  async until(holds: (status: MemberStatus) => boolean): Promise<MemberStatus> {
    for (;;) {
      const status = await this.status();
      if (status !== null && holds(status)) return status;
      await sleep(200);
    }
  }
}

export async function startBankMembers(
  folder: string,
  nodeFlags: readonly string[],
  options: BankOptions,
): Promise<BankMember[]> {
  const { size = 3, flags } = options;
  const port = await freePorts(3 * size);
  const members = Array.from(
    { length: size },
    (_, n) =>
      new BankMember(path.join(folder, `n${n + 1}`), port + 3 * n, nodeFlags, flags, options),
  );
  const list = members.map(({ peer, client }, n) => `${n + 1}=${peer}/${client}`).join();
  for (const [n, member] of members.entries()) {
    member.start(['--bootstrap', '--cluster', 'bank', '--id', `${n + 1}`, '--members', list]);
  }
  await Promise.all(members.map((member) => member.until(({ leader }) => leader !== 0)));
  return members;
}

export async function startBank(
  folder: string,
  nodeFlags: readonly string[] = [],
  options: BankOptions = {},
) {
  const members = await startBankMembers(folder, nodeFlags, options);
  return { members, client: await connectTo(members, options.timeouts) };
}

export const connectTo = (members: readonly BankMember[], timeouts = {}) =>
  connect({ endpoints: members.map(({ client }) => client), machine: bank, timeouts });
export type BankClient = Awaited<ReturnType<typeof connectTo>>;

/** Opens the accounts from `from` (included) to `before` (excluded). */
export async function openAccounts(
  client: BankClient,
  from: number,
  before: number,
): Promise<void> {
  let next = from;
  const caller = async (): Promise<void> => {
    while (next < before) {
      const input = { from: next, count: Math.min(ROWS_PER_COMMAND, before - next) };
      next += ROWS_PER_COMMAND;
      await client.commands.open(input, { timeout: 60_000 });
    }
  };
  await Promise.all([caller(), caller()]);
}

export const sumCpuSeconds = (members: readonly BankMember[]): number =>
  members.reduce((sum, member) => sum + member.cpuSeconds(), 0);

/** Waits until LevelDB has compacted what was written, which would disturb the next measurement. */
export async function untilIdle(members: readonly BankMember[]): Promise<void> {
  for (let last = 0; sumCpuSeconds(members) - last > IDLE_CPU * members.length; await sleep(1000))
    last = sumCpuSeconds(members);
}

/** The payer is in the upper half and the payee in the lower, so PostgreSQL meets no deadlock. */
export function drawTransfer(accounts: number, isHot = false): { from: number; to: number } {
  const inHalf = (): number => Math.floor((Math.random() * accounts) / 2);
  return { from: accounts / 2 + inHalf(), to: isHot ? 0 : inHalf() };
}

/** Calls a second, while each caller waits for its answer. */
export async function rateOf(
  call: (caller: number) => Promise<unknown>,
  milliseconds: number,
): Promise<number> {
  let calls = 0;
  const began = performance.now();
  const caller = async (_: unknown, number: number): Promise<void> => {
    for (; performance.now() - began < milliseconds; calls += 1) await call(number);
  };
  await Promise.all(Array.from({ length: CALLERS }, caller));
  return (1000 * calls) / (performance.now() - began);
}
