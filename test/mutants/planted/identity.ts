/**
 * Planted bugs that make a client trust another cluster, or overlook that the log was rolled back.
 */
import type { ProgramMutant } from '../mutant.ts';

const STAYS = 'a client stays with its cluster';
const file = 'test/client/identity.test.ts';

export const IDENTITY: readonly ProgramMutant[] = [
  {
    id: 'NAME-IS-CLUSTER',
    title: 'a client takes any cluster of the right name for its own',
    file: 'packages/basics/src/cluster-identity.ts',
    find: 'if (this.isKnown && !this.#recognises(',
    replace: 'if (at < 0 && !this.#recognises(',
    rule: STAYS,
    test: { file, name: 'a stranger gets no request, and its hints are ignored' },
  },
  {
    id: 'CLUSTER-SWITCHED',
    title: 'a client moves to an empty cluster that has taken the addresses of its own',
    file: 'packages/basics/src/cluster-identity.ts',
    find: 'return !this.#isSettled || (',
    replace: 'return this.hasMetOtherCluster || !this.#isSettled || (',
    rule: STAYS,
    test: { file, name: 'a new cluster is refused at once, until the old one is back' },
  },
  {
    id: 'ROLLBACK-FOLLOWED',
    title: 'a client goes on with older data after it has proved a rollback',
    file: 'packages/client/src/engine/cluster-guard.ts',
    find: "'rolled back') this.#onRolledBack();",
    replace: "'rolled back') at < 0 ? this.#onRolledBack() : this.#startAfresh(at, status);",
    rule: STAYS,
    test: { file, name: 'end the client, also if the log grows after the election' },
  },
  {
    id: 'ROLLBACK-UNSEEN',
    title: 'a client repeats a write at a leader that lacks committed entries',
    file: 'packages/basics/src/cluster-identity.ts',
    find: 'status.lastIndex >= required.index',
    replace: 'status.lastIndex >= 0',
    rule: STAYS,
    test: {
      file,
      name: 'end the client, also if the log grows after the election',
    },
  },
  {
    id: 'ROLLBACK-OUTGROWN',
    title: 'a client keeps its session although all members have restarted in its absence',
    file: 'packages/client/src/engine/outbox.ts',
    find: 'if (this.#identity.takeRestart())',
    replace: 'if (this.#identity.takeRestart() && at < 0)',
    rule: 'a client never uses the session of another',
    test: { file, name: 'after a restart of all members, only writes in doubt keep the session' },
  },
];
