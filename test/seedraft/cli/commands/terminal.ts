/** A user's terminal: an empty folder in which command lines run, in the process of the test. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, type MockInstance, onTestFinished, vi } from 'vitest';
import { S3Server } from '../../../server/s3-server.ts';
import { runInProcess } from '../../../tools/in-process.ts';
import { freeAddress, startMember, temporaryFolder, untilBound } from '../../../tools/members.ts';
import { until } from '../../../tools/until.ts';

/** Lines are split at white space, without quoting. Each command may override the `options`. */
export function terminal(options = {}) {
  const cwd = temporaryFolder();
  const file = (name) => path.resolve(cwd, name);
  const seedraft = (line, more = {}) => {
    const env = { COLUMNS: undefined, ...options.env, ...more.env };
    return runInProcess({ cwd, ...options, ...more, env }, ...line.split(/\s+/));
  };
  /** Returns the standard output of a command that must end with this exit code. */
  const text = async (line, expected = 0) => {
    const { code, stdout, stderr } = await seedraft(line);
    expect(code, stdout + stderr).toBe(expected);
    return stdout;
  };
  return {
    seedraft,
    text,
    json: async (line, expected) => JSON.parse(await text(line, expected)),
    /** Asserts that a command prints only this error. The default code is that of a usage error. */
    async refuses(line, message, expected = 64) {
      const { code, stdout, stderr } = await seedraft(line);
      expect(stderr).toMatch(message);
      expect([code, stdout]).toEqual([expected, '']);
    },
    file,
    exists: (name) => existsSync(file(name)),
    read: (name) => readFileSync(file(name), 'utf8'),
    write: (name, content) => writeFileSync(file(name), content),
  };
}

/** A handler gets a quarter of the election timeout, which must suffice on a busy machine. */
export const PATIENT = { electionTimeoutMin: 20_000, electionTimeoutMax: 40_000 };

/** Starts a member, and opens a terminal whose commands find it. */
export async function terminalWithMember(options = {}, env = {}) {
  const data = temporaryFolder();
  const node = await startMember({ data, config: PATIENT, ...options });
  if (!options.peers && !options.join) await untilBound(node);
  return { node, data, ...terminal({ env: { SEEDRAFT_ENDPOINTS: node.clientAddress, ...env } }) };
}

/**
 * Like `terminalWithMember`, on a restored cluster. Its log index has 16 digits, and its term 7.
 */
export async function terminalWithRestoredMember(options = {}, env = {}) {
  const old = await terminalWithMember({ machine: options.machine });
  await old.text('backup saved');
  await old.node.stop();
  const [address, clientAddress] = [await freeAddress(), await freeAddress()];
  const { clusterId } = await old.json(
    `restore saved --data new --members 1=${address}/${clientAddress} --json`,
  );
  const data = old.file('new');
  const opened = await terminalWithMember(
    { ...options, data, address, clientAddress, cluster: clusterId },
    env,
  );
  await until('the jump', () => opened.node.status({ digest: false }).commitIndex > 1e15);
  return { ...opened, data };
}

/** The other voter of this member is never started. */
export async function terminalWithoutLeader(options = {}) {
  const peers = [{ id: 2, address: await freeAddress(), clientAddress: await freeAddress() }];
  return terminalWithMember({ id: 1, peers, ...options });
}

/** Starts a store with a bucket named `bucket`. With `env`, only --s3-endpoint leads to it. */
export async function startStore() {
  const [store, other] = [new S3Server('bucket'), new S3Server()];
  for (const one of [store, other]) {
    await one.start();
    onTestFinished(() => one.stop());
  }
  return { store, env: other.environment };
}

/** Spies on a method until the test ends. */
export function spyOn(owner, method): MockInstance {
  const spy = vi.spyOn(owner, method);
  onTestFinished(() => spy.mockRestore());
  return spy;
}
