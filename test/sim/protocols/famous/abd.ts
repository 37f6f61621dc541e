/** The register of Attiya, Bar-Noy and Dolev (1995), with several writers. */
import { register } from 'seedraft/check';
import { defineProtocol } from '../../../../sim/src/index.ts';
import { exchange, memberOf, steps } from './member.ts';

/** Written values are unique, so they break ties between versions. */
const isNewer = (one, other) => (one.version - other.version || one.value - other.value) > 0;
const EMPTY = { version: 0, value: null };

function replica(
  { members, records, draw },
  { send, sendWhenDurable, write, reply },
  mistake,
  quorum,
) {
  let own = records.get('copy') ?? EMPTY;
  const open = new Map();
  const finish = (round) => {
    const { request, copy } = open.get(round);
    open.delete(round);
    reply({ request: request.id, output: request.f === 'read' ? copy.value : null });
  };
  return {
    state: () => own,
    Request(request) {
      const round = draw.integer(1, 1e9);
      open.set(round, { request, copy: EMPTY, answered: new Set(), stored: new Set() });
      send(members, { type: 'Query', round });
    },
    Query: ({ round }, from) => sendWhenDurable(from, { type: 'Answer', round, copy: own }),
    Answer({ round, copy }, from) {
      const operation = open.get(round);
      if (!operation || operation.answered.size >= quorum) return;
      if (isNewer(copy, operation.copy)) operation.copy = copy;
      if (operation.answered.add(from).size < quorum) return;
      const { f, input } = operation.request;
      if (f === 'write') operation.copy = { version: operation.copy.version + 1, value: input };
      else if (mistake === 'reads without writing back') return finish(round);
      send(members, { type: 'Store', round, copy: operation.copy });
    },
    Store({ round, copy }, from) {
      if (isNewer(copy, own)) {
        own = copy;
        write('copy', copy);
      }
      sendWhenDurable(from, { type: 'Stored', round });
    },
    Stored({ round }, from) {
      if (open.get(round)?.stored.add(from).size >= quorum) finish(round);
    },
  };
}

/** Quorums are sized so that any two overlap in more members than may lose their disks. */
const define = (name, sizes, mayLose, mistake) =>
  defineProtocol({
    name,
    sizes,
    mayLose,
    messages: ['Query', 'Answer', 'Store', 'Stored'],
    sendsToSelf: true,
    member: memberOf((ports, actions) =>
      replica(ports, actions, mistake, Math.floor((ports.members.length + mayLose) / 2) + 1),
    ),
    workload: () => ({
      next: (draw) =>
        draw.chance(0.5) ? { f: 'read', readOnly: true } : { f: 'write', input: draw.id },
    }),
    model: register(),
  });

export const abd = {
  name: 'ABD',
  create: (mistake) => define('ABD', [3, 5], 0, mistake),
  mistakes: {
    // With this bug the register is regular but not atomic: a read may return the new value, and a
    // later read the old one. See Cachin, Guerraoui and Rodrigues, "Reliable and Secure Distributed
    // Programming", chapter 4.
    'reads without writing back': {
      voters: 3,
      schedule: steps(`
        c0#1 write 1 at n1; ${exchange('n1', 'n2', 'Query', 'Answer')}
        c1#2 read at n1; ${exchange('n1', 'n2', 'Query', 'Answer')}
        c2#3 read at n3; ${exchange('n3', 'n2', 'Query', 'Answer')}`),
    },
  },
};

export const abdWithLostDisk = {
  name: 'ABD with a lost disk',
  create: () => define('ABD with a lost disk', [4, 6], 1),
  mistakes: {},
};
