/** Bugs in the last step of a join, each of which 0.8.0 had. */
import type { ProgramMutant } from '../mutant.ts';

const rule = 'joiners become voters, and a demoted member stays a learner';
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
];
