/**
 * Lets the test client start and stop an extra member inside each `seedraft serve` process. The
 * scenario `other-clusters` uses these members to form several clusters with the same name.
 */
import { cpSync } from 'node:fs';
import { hostname } from 'node:os';
import { createNode, type NodeHandle } from '../../../server/src/index.ts';
import { SPARE_CLIENT_PORT } from './ports.ts';

export interface SpareCluster {
  readonly hosts: readonly string[];
  readonly peerPort: number;
  /** The data directory on each host. */
  readonly data: string;
}

let running: Pick<NodeHandle, 'stop'> | null = null;

export const SPARE_CALLS = {
  async startSpare({ hosts, peerPort, data }: SpareCluster): Promise<void> {
    const all = hosts.map((name, at) => ({
      id: at + 1,
      address: `${name}:${peerPort}`,
      clientAddress: `${name}:${SPARE_CLIENT_PORT}`,
    }));
    const self = all[hosts.indexOf(hostname())]!;
    running = await createNode({
      ...self,
      peers: all.filter((one) => one !== self),
      cluster: 'spare',
      data,
      insecure: true,
      config: { heartbeatInterval: 100, electionTimeoutMin: 400, electionTimeoutMax: 800 },
    });
  },
  async stopSpare(): Promise<void> {
    await running?.stop();
    running = null;
  },
  copySpare: ([from, to]: [string, string]): void => cpSync(from, to, { recursive: true }),
};
