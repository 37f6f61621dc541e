/**
 * Bugs that no client notices at first: a member's status is wrong, or its background work ends.
 */
import type { ProgramMutant } from '../mutant.ts';

const IS_TRUE = "each member's status is true";
const GOES_ON = 'work in the background goes on';
const test = {
  file: 'test/programs/members.sim.test.ts',
  name: 'members recover from half-open connections',
};

export const STATUS: readonly ProgramMutant[] = [
  {
    id: 'OLD-CLOSE',
    title: "the end of a peer's old connection counts for its new one",
    file: 'packages/node/src/peers/peers.ts',
    find: 'peer === null || this.#incoming.get(peer.id) !== incoming',
    replace: 'peer === null || !this.#incoming.has(peer.id)',
    rule: IS_TRUE,
    test,
  },
  {
    id: 'ALARM-STAYS',
    title: 'a peer counts as unreachable after it has returned',
    file: 'packages/node/src/peers/peer-link.ts',
    find: 'else problems.clear(code, subject);',
    replace: 'else if (this.#isStopped) problems.clear(code, subject);',
    rule: IS_TRUE,
    test,
  },
  {
    id: 'BACKUPS-ONCE',
    title: 'a member that leads a second time makes no backups',
    file: 'packages/replica/src/backups/scheduler.ts',
    find: 'this.#isLeader = isLeader;',
    replace: 'this.#isLeader ||= isLeader;',
    rule: GOES_ON,
    test: {
      file: 'test/server/backup-schedule.system.test.ts',
      name: 'a member that leads a second time makes backups again',
    },
  },
  {
    id: 'EFFECT-SLOT',
    title: 'a failed run of an effect keeps its slot',
    file: 'packages/machine/src/tables/effects/runner.ts',
    find: '        this.#end(key, started);\n        if (started.hasReturned',
    replace:
      "        this.#end('failure' in command ? '' : key, started);\n        if (started.hasReturned",
    rule: GOES_ON,
    test: {
      file: 'test/machine/tables/effects.test.ts',
      name: 'a run that fails is repeated under its key',
    },
  },
];
