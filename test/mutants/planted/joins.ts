/** Bugs in joins and other routine steps, each of which 0.8.0 had. */
import type { ProgramMutant } from '../mutant.ts';

const rule = 'joiners become voters, and a demoted member stays a learner';
const routine = 'no routine step keeps a client from a working majority';
const file = 'test/programs/members.sim.test.ts';

export const JOINS: readonly ProgramMutant[] = [
  {
    id: 'DEMOTION-FORGOTTEN',
    title: 'a demoted member asks for its promotion at its next start',
    file: 'packages/node/src/node.ts',
    find: 'hasJoined: () => this.#joinRecord.update(raft),',
    replace:
      "hasJoined: () => this.#joinRecord.update(raft) && memberOf(raft.configuration, this.id)?.role === 'voter',",
    rule,
    test: { file, name: 'a demoted member stays a learner when it restarts' },
  },
  {
    id: 'PROMOTION-UNCOMMITTED',
    title: 'a join ends with a promotion that is not committed',
    file: 'packages/node/src/join/join-record.ts',
    find: 'raft.commitIndex >= Math.max(1, raft.configurationIndex);',
    replace: 'raft.commitIndex >= 1;',
    rule,
    test: { file, name: 'a joiner asks again if its promotion is overwritten' },
  },
  {
    id: 'LEARNER-LEFT',
    title: 'a joiner leaves the dead learner at its address in the cluster',
    file: 'packages/node/src/peers/succession.ts',
    find: "other.role !== 'leaving'",
    replace: "other.role === 'voter'",
    rule,
    test: { file, name: 'a member that is wiped twice leaves no learner behind' },
  },
  {
    id: 'READY-AS-LEARNER',
    title: 'a replacement is ready before it votes',
    file: 'packages/node/src/node.ts',
    find: 'this.#joinRecord.whyUnfinished(this.#replica.raft)',
    replace: 'this.#joinRecord.whyUnfinished(this.#replica.raft) && null',
    rule: 'every key can be read',
    test: { file, name: 'a rollout that obeys /readyz keeps the majority' },
  },
  {
    id: 'JOIN-REDIALS',
    title: 'a joiner finds the leader on one connection, and asks for its id on the next',
    file: 'packages/node/src/join/join.ts',
    find: 'await leader.connection.ask(request);',
    replace: 'await joining.dial(address, status.clusterId).ask(request);',
    rule: 'every member is ready',
    test: { file, name: 'a member joins through a load balancer' },
  },
  {
    id: 'MAJORITY-UNGUARDED',
    title: 'a healthy member can be removed while another is down',
    file: 'packages/replica/src/clients/admin-requests.ts',
    find: 'if (request.force === true) this.#propose(',
    replace: 'if (request.force !== null) this.#propose(',
    rule: routine,
    test: { file, name: 'a mistyped id does not stop the cluster' },
  },
  {
    id: 'STAYS-BEHIND-BALANCER',
    title: 'a client behind a balancer stays with a member that is cut off',
    file: 'packages/client/src/engine/cluster-guard.ts',
    find: '!isOwnAddress(address, status);',
    replace: '!isOwnAddress(address, status) && false;',
    rule: routine,
    test: { file, name: 'a client behind a load balancer leaves a member that is cut off' },
  },
];
