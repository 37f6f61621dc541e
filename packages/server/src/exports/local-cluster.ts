/** Runs a cluster of processes on this host. */

export { freePorts } from '../local-cluster/free-ports.ts';
export { LocalCluster, type LocalMember } from '../local-cluster/local-cluster.ts';
export type { LogRecord } from '../local-cluster/log-record.ts';
export type { Exit, ReadyMessage } from '../local-cluster/process-member.ts';
export {
  readSavedCluster,
  writeSavedCluster,
} from '../local-cluster/saved-cluster.ts';
export { probePort } from '../local-cluster/taken-ports.ts';
