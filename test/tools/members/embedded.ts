/** Members of `createNode` on free ports, which stop with their test. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { createNode } from 'seedraft';
import { connect } from 'seedraft/client';
import { onTestFinished } from 'vitest';
import { until } from '../until.ts';
import { freeAddress, planMembers } from './cluster.ts';

export function temporaryFolder() {
  const folder = mkdtempSync(path.join(tmpdir(), 'served-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** `create` may be the `createNode` of a released version. */
export async function startMember(options, create = createNode) {
  const node = await create({
    address: await freeAddress(),
    clientAddress: await freeAddress(),
    data: options.data ?? temporaryFolder(),
    log: () => {},
    // The definitions of tests have no file of their own.
    ...(create === createNode && !options.machineFile && { afterHardStop: 'continue' }),
    ...options,
  });
  onTestFinished(() => node.stop());
  return node;
}

/**
 * Waits until a single member leads and has bound its id to its data directory. That change of the
 * configuration follows the election, and another change is refused while it is in flight.
 */
export function untilBound(node) {
  return until('a bound leader', () => {
    const { role, configuration, commitIndex, lastIndex } = node.status({ digest: false });
    const isBound = configuration.members.every(({ incarnation }) => incarnation !== '');
    return role === 'leader' && isBound && commitIndex === lastIndex;
  });
}

/** Starts a cluster that serves a definition, and connects a client to it. */
export async function startMembers(machine, count, options = {}) {
  const folder = temporaryFolder();
  const all = (await planMembers(count)).map(({ id, peerAddress, clientAddress }) => ({
    id,
    address: peerAddress,
    clientAddress,
  }));
  const nodes = await Promise.all(
    all.map((self) => {
      const peers = all.filter((other) => other !== self);
      const data = path.join(folder, `n${self.id}`);
      return startMember({ ...self, peers, data, machine, ...options });
    }),
  );
  const endpoints = all.map(({ clientAddress }) => clientAddress);
  const client = await connect({ endpoints, machine, timeouts: { call: 60_000, connect: 60_000 } });
  onTestFinished(async () => {
    await client.close({ within: 0 });
    await Promise.all(nodes.map((node) => node.stop()));
  });
  await until('a leader', () => nodes.some((node) => node.isLeader));
  return { nodes, client, endpoints, folder };
}
