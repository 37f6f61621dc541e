/** Small published protocols. Each takes the name of a classic mistake, or none. */
import assert from 'node:assert';
import { register } from 'seedraft/check';
import { defineProtocol, NOTHING_TO_CHECK } from '../../../sim/src/index.ts';

/** Makes a member from a handler for each type of input and message. */
function memberOf(create) {
  return (ports) => {
    let effects = null;
    const handlers = create(ports, {
      send: (names, message) => effects.send.push(...[names].flat().map((to) => ({ to, message }))),
      reply: (reply) => effects.replies.push(reply),
      persist: (records, tag) => Object.assign(effects, { persist: { records, tag } }),
    });
    return {
      state: handlers.state,
      step(input) {
        const isTimer = input.type === 'Start' || input.type === 'Tick';
        effects = {
          send: [],
          replies: [],
          ...(isTimer && { deadline: input.at + ports.draw.integer(40, 80) }),
        };
        handlers[isTimer ? 'Tick' : (input.message ?? input).type]?.({
          ...input,
          ...input.message,
          ...input.request,
        });
        return effects;
      },
    };
  };
}

const rule = (name, watch) => [{ name, definition: name, watch }];

/** Each member spreads a value that changes with its boots, as in Scuttlebutt. It has no disk. */
export const gossip = (mistake) =>
  defineProtocol({
    name: 'gossip',
    sizes: [3, 7],
    messages: ['Gossip'],
    member: memberOf(({ name, members, draw }, { send }) => {
      const value = draw.integer(1, 1e9);
      const known = { [name]: { version: 1, value } };
      const others = members.filter((one) => one !== name);
      let quiet = 0;
      return {
        state: () => members.map((one) => known[one]?.value ?? null),
        Tick() {
          quiet += 1;
          if (quiet < 30 || mistake !== 'stops without news')
            send(draw.pick(others), { type: 'Gossip', all: { ...known } });
        },
        Gossip({ all }) {
          for (const [owner, heard] of Object.entries(all)) {
            const { version = 0 } = known[owner] ?? {};
            const isTie = heard.version === version && mistake !== 'refutes only higher versions';
            if (owner !== name && heard.version > version) known[owner] = heard;
            else if (owner === name && heard.value !== value && (isTie || heard.version > version))
              known[name] = { version: heard.version + 1, value };
            else continue;
            quiet = 0;
          }
        },
      };
    }),
    settles: 4_000,
    rules: rule('all agree in the end', () => ({
      end({ members }) {
        for (const { state } of members) assert.deepEqual(state, members[0].state);
      },
    })),
  });

/** A register on a fixed chain (van Renesse and Schneider, 2004). */
export const chain = (mistake) =>
  defineProtocol({
    name: 'chain replication',
    roles: { head: 1, middle: 'rest', tail: 1 },
    sizes: [3, 4],
    messages: ['Update', 'Ack'],
    member: memberOf(({ name, role, roles, members, records }, { send, reply, persist }) => {
      let durable = records.get('copy') ?? { version: 0, value: null };
      let latest = durable;
      const waiting = new Map();
      const pass = (copy) =>
        role === 'tail'
          ? send(roles.head, { type: 'Ack', copy })
          : send(members[members.indexOf(name) + 1], { type: 'Update', copy });
      const store = (copy) => {
        latest = copy;
        persist({ copy }, copy);
        if (mistake === `the ${role} does not wait for its disk`) pass(copy);
      };
      return {
        state: () => latest,
        Tick: () => pass(durable),
        Request({ id, f, input }) {
          if (f === 'read' && role !== 'tail')
            return reply({ request: id, refused: 'not the tail', ask: 'tail-1' });
          if (f === 'read')
            return reply({
              request: id,
              output: (mistake === 'reads what is not durable' ? latest : durable).value,
            });
          store({ version: latest.version + 1, value: input });
          waiting.set(id, latest.version);
        },
        Update: ({ copy }) =>
          (mistake === 'trusts the order of messages'
            ? copy.version !== latest.version
            : copy.version > latest.version) && store(copy),
        Persisted({ tag }) {
          durable = tag;
          pass(tag);
        },
        Ack({ copy }) {
          for (const [request, version] of waiting)
            if (version <= copy.version && waiting.delete(request)) reply({ request });
        },
      };
    }),
    workload: () => ({
      next: (draw) =>
        draw.chance(0.5)
          ? { f: 'read', readOnly: true, to: 'tail-1' }
          : { f: 'write', input: draw.id, to: 'head-1' },
    }),
    model: register(),
    recovers: 5_000,
  });

const LEASE = 500;

/** A server lends a lock for a time (Gray and Cheriton, 1989). Holders use it at each tick. */
export const lease = (mistake) =>
  defineProtocol({
    name: 'lease',
    roles: { server: 1, holder: 2 },
    clockDriftBound: 0.05,
    messages: ['Ask', 'Grant'],
    member: memberOf(({ role, roles }, { send }) => {
      const safe = mistake === 'ignores drift' ? LEASE : 0.9 * LEASE;
      let [owner, until, holds] = [null, null, false];
      return {
        state: () => ({ owner, holds }),
        Tick({ at }) {
          until ??=
            role === 'server' && mistake !== 'grants right after a restart' ? at + LEASE : 0;
          holds = role === 'holder' && at < until;
          if (role === 'holder') send(roles.server, { type: 'Ask', askedAt: at });
        },
        Ask({ at, from, askedAt }) {
          if (from !== owner && at <= until) return;
          [owner, until] = [from, at + LEASE];
          send(from, { type: 'Grant', askedAt });
        },
        Grant({ at, askedAt }) {
          until = (mistake === 'counts from the grant' ? at : askedAt) + safe;
        },
      };
    }),
    rules: rule('only the owner uses the lock', () => ({
      check({ members }, { input, member }) {
        if (input?.type !== 'Tick' || !members.find(({ name }) => name === member).state.holds)
          return NOTHING_TO_CHECK;
        return (members[0].state?.owner ?? member) === member || `${member} has no lease`;
      },
    })),
  });

/** Single-decree Paxos. Without faults it decides within its first milliseconds. */
export const paxos = (mistake) =>
  defineProtocol({
    name: 'paxos',
    roles: { proposer: 2, acceptor: 3 },
    messages: ['Prepare', 'Promise', 'Accept', 'Accepted'],
    member: memberOf((ports, actions) =>
      (ports.role === 'proposer' ? proposer : acceptor)(ports, actions, mistake),
    ),
    rules: rule('one value is chosen', () => {
      const chosen = new Set();
      return {
        check({ members }) {
          for (const { state } of members) if (state?.chosen) chosen.add(state.chosen);
          return chosen.size <= 1 || `${[...chosen].join(' and ')} were chosen`;
        },
      };
    }),
  });

function proposer({ name, roles, records, draw }, { send, persist }, mistake) {
  let ballot =
    (mistake !== 'reuses a ballot' && records.get('ballot')) || roles.proposer.indexOf(name);
  let [promises, accepts, value, chosen] = [new Map(), new Set(), null, null];
  return {
    state: () => ({ chosen }),
    Tick() {
      if (chosen) return;
      [ballot, promises, accepts, value] = [ballot + 2, new Map(), new Set(), null];
      persist({ ballot }, ballot);
    },
    Persisted: ({ tag }) => send(roles.acceptor, { type: 'Prepare', number: tag }),
    Promise({ from, number, vote }) {
      if (value || (number !== ballot && mistake !== 'counts old promises')) return;
      if (promises.set(mistake === 'counts a promise twice' ? promises.size : from, vote).size < 2)
        return;
      const votes = [...promises.values()].filter(Boolean);
      if (mistake !== 'takes any vote') votes.sort((one, other) => other.number - one.number);
      value = votes[0]?.value ?? draw.integer(1, 1e9);
      send(roles.acceptor, { type: 'Accept', number: ballot, value });
    },
    Accepted({ from, number }) {
      if (number === ballot && accepts.add(from).size >= 2) chosen = value;
    },
  };
}

function acceptor({ records }, { send, persist }, mistake) {
  let { promised, vote } = records.get('all') ?? { promised: 0, vote: null };
  if (mistake === 'forgets its promise') promised = vote?.number ?? 0;
  const answer = (...tag) => {
    persist({ all: { promised, vote } }, tag);
    if (mistake === 'answers before its write') send(...tag);
  };
  return {
    state: () => ({ promised }),
    Persisted: ({ tag }) => send(...tag),
    Prepare({ from, number }) {
      if (number < promised) return;
      promised = number;
      answer(from, { type: 'Promise', number, vote });
    },
    Accept({ from, number, value }) {
      if (number < promised) return;
      if (mistake !== 'accepts without promising') promised = number;
      vote = { number, value };
      answer(from, { type: 'Accepted', number });
    },
  };
}
