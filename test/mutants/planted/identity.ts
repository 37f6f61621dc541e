/**
 * Planted bugs that make a client trust another cluster, or overlook that the log was rolled back.
 */
import type { ProgramMutant } from '../mutant.ts';

const NEW_SESSION = 'a client follows a new history, in a new session';
const file = 'test/client/identity.test.ts';

export const IDENTITY: readonly ProgramMutant[] = [
  {
    id: 'NAME-IS-CLUSTER',
    title: 'a client takes any cluster of the right name for its own',
    file: 'packages/client/src/engine/identity.ts',
    find: 'if (this.isKnown && !reported.some(',
    replace: 'if (at < 0 && !reported.some(',
    rule: 'a client stays with its cluster',
    test: { file, name: 'a stranger gets no request, and its hints are ignored' },
  },
  {
    id: 'SESSION-ADOPTED',
    title: 'a client keeps its session when it adopts another cluster',
    file: 'packages/client/src/engine/engine.ts',
    find: '    this.#sessions.retire();',
    replace: '    if (at < 0) this.#sessions.retire();',
    rule: NEW_SESSION,
    test: { file, name: 'a new cluster at most endpoints is adopted at once, in a new session' },
  },
  {
    id: 'ROLLBACK-UNSEEN',
    title: 'a client repeats a write at a leader that lacks committed entries',
    file: 'packages/client/src/engine/identity.ts',
    find: 'status.lastIndex >= required.index',
    replace: 'status.lastIndex >= 0',
    rule: NEW_SESSION,
    test: {
      file,
      name: 'a write in doubt stays unknown, also if the log grows after the election',
    },
  },
  {
    id: 'ROLLBACK-OUTGROWN',
    title: 'a client keeps its session although all members have restarted in its absence',
    file: 'packages/client/src/engine/outbox.ts',
    find: 'if (this.#identity.takeRestart())',
    replace: 'if (this.#identity.takeRestart() && at < 0)',
    rule: NEW_SESSION,
    test: { file, name: 'after a restart of all members, only writes in doubt keep the session' },
  },
];
