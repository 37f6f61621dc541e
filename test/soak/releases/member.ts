/** The simulated program of a member. It keeps the defaults, since those are part of a release. */
import type { EventEmitter } from 'node:events';
import { hostname } from 'node:os';
import { createNode } from 'seedraft/server';
import { NODE_STARTED } from '../../../packages/server/src/serve/announce.ts';
import { machine } from './machine.ts';
import { CLIENT_PORT, MEMBERS } from './setting.ts';

/** Registers the node with the simulator, so that the simulator can aim faults at the leader. */
declare const MACHINE: { runs(node: unknown): void };
(process as EventEmitter).on(NODE_STARTED, MACHINE.runs);

const all = MEMBERS.map((name, at) => ({
  id: at + 1,
  address: `${name}:7000`,
  clientAddress: `${name}:${CLIENT_PORT}`,
}));
const self = all[MEMBERS.indexOf(hostname())]!;
const options = {
  ...self,
  peers: all.filter((one) => one !== self),
  data: '/data',
  insecure: true,
};

/**
 * Exits the process, which the simulator then restarts. The exit fails the run unless this member's
 * disk had a fault.
 */
function fail(reason: unknown): never {
  console.error(`the member has stopped: ${reason}`);
  process.exit(1);
}

/** 0.10.0 refuses the option that later releases ask for. */
const withTables = () =>
  createNode({ ...options, machine }).catch((error) => {
    if (error.code !== 'INVALID_OPTIONS') throw error;
    return createNode({ ...options, machine, afterHardStop: 'continue' });
  });

const hasTables = process.env.SEEDRAFT_CLUSTER_STORE === 'tables';
const node = await (hasTables ? withTables() : createNode(options)).catch(fail);

let isStopping = false;
process.on('SIGTERM', () => {
  isStopping = true;
  void node.stop().then(() => process.exit(0));
});
void node.stopped.then((reason) => isStopping || fail(JSON.stringify(reason)));
