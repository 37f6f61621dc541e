/** Fast Paxos (Lamport, 2006) for one value. Ballot 0 is fast, and all later ones are classic. */
import { logsAgree } from 'seedraft';
import { defineProtocol } from '../../../../sim/src/index.ts';
import { exchange, memberOf, steps } from './member.ts';

/** The most frequent value among the votes of the highest ballot. */
function safeValue(votes) {
  const highest = Math.max(...votes.map(({ ballot }) => ballot));
  const values = votes.filter(({ ballot }) => ballot === highest).map(({ value }) => value);
  const count = (value) => values.filter((one) => one === value).length;
  return values.toSorted((one, other) => count(other) - count(one))[0];
}

function agent({ name, members, records }, actions, mistake) {
  const { others, majority, send, sendWhenDurable, write, wakeIn } = actions;
  const size = members.length;
  const fastQuorum =
    mistake === 'takes a majority as a fast quorum' ? majority : Math.ceil(0.75 * size);
  let { promised, vote } = records.get('acceptor') ?? { promised: 0, vote: null };
  let [hasProposed, own, promises, decided] = [false, null, new Map(), null];
  const tallies = new Map();

  function prepare({ ballot }, from) {
    if (ballot <= promised) return;
    const told =
      vote && mistake === 'keeps one ballot for promise and vote'
        ? { ...vote, ballot: promised }
        : vote;
    promised = ballot;
    write('acceptor', { promised, vote });
    sendWhenDurable(from, { type: 'Promise', ballot, vote: told });
  }

  return {
    state: () => ({ promised, vote, decided }),
    Start: () => wakeIn(50, 150),
    Tick() {
      wakeIn(50, 150);
      if (decided !== null) return;
      if (!hasProposed) {
        hasProposed = true;
        return send(members, { type: 'Accept', ballot: 0, value: name });
      }
      own = (Math.floor(promised / size) + 1) * size + members.indexOf(name);
      promises = new Map();
      prepare({ ballot: own }, name);
      sendWhenDurable(others, { type: 'Prepare', ballot: own });
    },
    Prepare: prepare,
    Promise({ ballot, vote: told }, from) {
      if (ballot !== own || promises.set(from, told).size < majority) return;
      own = null;
      const value = safeValue([...promises.values()].filter(Boolean)) ?? name;
      send(members, { type: 'Accept', ballot, value });
    },
    Accept({ ballot, value }) {
      if (ballot < promised || vote?.ballot === ballot) return;
      [promised, vote] = [ballot, { ballot, value }];
      write('acceptor', { promised, vote });
      sendWhenDurable(members, { type: 'Accepted', ballot, value });
    },
    Accepted({ ballot, value }, from) {
      const key = `${ballot} ${value}`;
      tallies.set(key, (tallies.get(key) ?? new Set()).add(from));
      if (tallies.get(key).size >= (ballot === 0 ? fastQuorum : majority)) decided = value;
    },
  };
}

const accept = (name, peer) => exchange(name, peer, 'Accept', 'Accepted');
const classic = (name, peer) =>
  `tick ${name}; ${exchange(name, peer, 'Prepare', 'Promise')}; ${accept(name, peer)}`;

export const fastPaxos = {
  name: 'Fast Paxos',
  create: (mistake) =>
    defineProtocol({
      name: 'Fast Paxos',
      messages: ['Prepare', 'Promise', 'Accept', 'Accepted'],
      sendsToSelf: true,
      member: memberOf((ports, actions) => agent(ports, actions, mistake)),
      rules: [logsAgree(({ decided }) => (decided === null ? [] : [decided]))],
    }),
  mistakes: {
    // This bug breaks the paper's requirement that any two fast quorums and a classic one must
    // share a member.
    'takes a majority as a fast quorum': {
      voters: 3,
      schedule: steps(`tick n1; ${accept('n1', 'n2')}; tick n3; ${classic('n3', 'n2')}`),
    },
    // Sutra, "On the correctness of Egalitarian Paxos" (2019), found this in the recovery of
    // EPaxos: a promise makes an old vote look recent.
    'keeps one ballot for promise and vote': {
      voters: 3,
      schedule: steps(`
        tick n1; tick n2; ${classic('n2', 'n3')}
        tick n3; tick n3; deliver n3->n1 Prepare; ${classic('n1', 'n2')}`),
    },
  },
};
