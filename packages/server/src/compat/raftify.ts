/**
 * The command line of raftify's example store: the addresses for members and for HTTP, and a member
 * of the cluster to join.
 */
import path from 'node:path';
import { formatAddress, type Start } from '../../../node/src/index.ts';
import { addressOf, digestOf } from './flags.ts';
import type { Launch } from './launch.ts';

export interface RaftifyFlags {
  readonly raftAddr: string;
  readonly webServer: string;
  readonly peerAddr?: string;
}

export function raftifyLaunch({ raftAddr, webServer, peerAddr }: RaftifyFlags): Launch {
  const listen = addressOf('--raft-addr', raftAddr);
  const own = formatAddress(listen);
  const directory = path.join('.seedraft', 'raftify', own.replaceAll(/[^\w.-]/g, '-'));
  const others = peerAddr === undefined ? [] : [formatAddress(addressOf('--peer-addr', peerAddr))];
  const self = { id: 1, name: 'n1', peerAddress: own, clientAddress: own };
  const clusterId = `raftify-${digestOf([own])}`;
  const start: Start =
    others.length > 0
      ? { how: 'join', endpoints: others }
      : { how: 'bootstrap', clusterId, id: 1, members: [self] };
  return {
    protocol: 'raftify',
    id: 1,
    name: own,
    listen,
    apiListen: addressOf('--web-server', webServer),
    directory,
    start: start,
    others,
    logLevel: 'info',
  };
}
