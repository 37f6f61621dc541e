/** Bugs in the last step of a join, each of which 0.8.0 had. */
import type { ProgramMutant } from '../mutant.ts';

const rule = 'joiners become voters, and a demoted member stays a learner';
const testOf = (id: string): ProgramMutant['test'] => ({
  file: 'test/programs/members.sim.test.ts',
  name: `a short run finds ${id}, and passes without it`,
});

export const JOINS: readonly ProgramMutant[] = [
  {
    id: 'DEMOTION-FORGOTTEN',
    title: 'a demoted member asks for its promotion at its next start',
    file: 'packages/node/src/node.ts',
    find: 'hasJoined: () => this.#joinRecord.update(raft),',
    replace:
      "hasJoined: () => this.#joinRecord.update(raft) && memberOf(raft.configuration, this.id)?.role === 'voter',",
    rule,
    test: testOf('DEMOTION-FORGOTTEN'),
  },
  {
    id: 'PROMOTION-UNCOMMITTED',
    title: 'a join ends with a promotion that is not committed',
    file: 'packages/node/src/join/join-record.ts',
    find: 'raft.commitIndex >= Math.max(1, raft.configurationIndex);',
    replace: 'raft.commitIndex >= 1;',
    rule,
    test: testOf('PROMOTION-UNCOMMITTED'),
  },
  {
    id: 'LEARNER-LEFT',
    title: 'a joiner leaves the dead learner at its address in the cluster',
    file: 'packages/node/src/peers/succession.ts',
    find: "other.role !== 'leaving'",
    replace: "other.role === 'voter'",
    rule,
    test: testOf('LEARNER-LEFT'),
  },
];
