/**
 * The command line of raftnode: `--ip`, `--peers` and the data directory. Members have no ids, so
 * they are numbered by the sorted list of all addresses.
 */

import path from 'node:path';
import { formatAddress } from '../../../node/src/index.ts';
import { UsageError } from '../../../support/src/index.ts';
import { addressOf, digestOf, logLevelOf } from './flags.ts';
import type { Launch } from './launch.ts';

export interface RaftnodeFlags {
  readonly ip: string;
  readonly peers?: string;
  readonly store?: string;
  readonly database?: string | true;
  readonly volume?: string;
}

export function raftnodeLaunch(flags: RaftnodeFlags, environment: NodeJS.ProcessEnv): Launch {
  const listen = addressOf('--ip', flags.ip);
  const own = formatAddress(listen);
  const peers = (flags.peers ?? '')
    .split(',')
    .map((one) => one.trim())
    .filter((one) => one !== '')
    .map((one) => formatAddress(addressOf('--peers', one)));

  const all = [...new Set([own, ...peers])].sort();
  const id = all.indexOf(own) + 1;
  const members = all.map((address, at) => ({
    id: at + 1,
    name: address,
    peerAddress: address,
    clientAddress: address,
  }));
  return {
    protocol: 'raftnode',
    id,
    name: own,
    listen,
    apiListen: listen,
    directory: directoryOf(flags, own),
    // Members with another list get another cluster id, and refuse each other with an explanation.
    start: { how: 'bootstrap', clusterId: `raftnode-${digestOf(all)}`, id, members },
    others: all.filter((address) => address !== own),
    raft: {
      ...milliseconds(environment, 'LOW_TIMEOUT', 'electionTimeoutMin'),
      ...milliseconds(environment, 'HIGH_TIMEOUT', 'electionTimeoutMax'),
      ...milliseconds(environment, 'HB_TIME', 'heartbeatInterval'),
    },
    logLevel: logLevelOf(environment.LOG_LEVEL),
  };
}

/**
 * The data directory. Whichever store is chosen, the state is in memory and the log on disk:
 * without a durable log, a member could forget its vote and acknowledged entries in a restart.
 */
function directoryOf({ store, database, volume }: RaftnodeFlags, own: string): string {
  const folder = own.replaceAll(/[^\w.-]/g, '-');
  const isDatabase = store === 'database' || database !== undefined || volume !== undefined;
  if (!isDatabase) return path.join('.seedraft', 'raftnode', folder);
  const name = typeof database === 'string' ? database : 'raftnode';
  return path.join(volume ?? 'data', name, folder);
}

function milliseconds(
  environment: NodeJS.ProcessEnv,
  name: string,
  knob: 'electionTimeoutMin' | 'electionTimeoutMax' | 'heartbeatInterval',
): Launch['raft'] {
  const text = environment[name];
  if (text === undefined) return {};
  const value = Number(text);
  if (Number.isSafeInteger(value) && value > 0) return { [knob]: value };
  throw new UsageError(`${name} ${text}: give whole milliseconds.`);
}
