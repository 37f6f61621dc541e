/**
 * The fixture for real members. Take the first, and cheapest, kind that shows what a test proves:
 *
 * - `NodeCluster` runs members in this process, with real sockets and in-memory storage.
 *   `ApiCluster` also opens a port for another protocol on each.
 * - `startMember` and `startMembers` call `createNode`, with real data directories.
 * - `ProcessCluster` runs each member in a child process, which can be killed and measured.
 * - `serve` and `launch` run the command, for tests of its flags, output and signals.
 *
 * Campaigns and benchmarks run without Vitest, so they import the modules in members/ directly.
 */
export { freeAddress } from './members/cluster.ts';
export { startMember, startMembers, temporaryFolder, untilBound } from './members/embedded.ts';
export {
  command,
  DEFAULT_TIMES,
  NodeCluster,
  type Overrides,
  startAgain,
} from './members/in-process.ts';
export { isReady, launch, MemberProcess, serve, statusAt } from './members/process.ts';
export { type Member, ProcessCluster } from './members/processes.ts';
export { ApiCluster, type ApiMember } from './members/protocols.ts';
