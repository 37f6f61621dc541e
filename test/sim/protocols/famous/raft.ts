/** Raft (Ongaro and Ousterhout, 2014), optionally with single-server membership changes. */
import { logsAgree } from 'seedraft';
import { defineProtocol } from '../../../../sim/src/index.ts';
import {
  appends,
  committed,
  exchange,
  memberOf,
  steps,
  storedLog,
  waitingRequests,
} from './member.ts';

function server({ name, members, records }, actions, mistake, firstVoters) {
  const { others, send, sendWhenDurable, write, reply, wakeIn } = actions;
  const { log, replaceFrom } = storedLog(records, write);
  const waiting = waitingRequests(reply);
  let { term, vote } = records.get('vote') ?? { term: 0, vote: null };
  let [role, commit, votes, next, match] = ['follower', 0, new Set(), {}, {}];

  const termAt = (index) => log[index - 1]?.term ?? 0;
  const lastChange = () => (firstVoters ? log.findLastIndex((entry) => entry.voters) : -1);
  const voters = () => log[lastChange()]?.voters ?? firstVoters ?? members;
  const isQuorum = (agrees) => 2 * voters().filter(agrees).length > voters().length;
  const setVote = (newTerm, newVote) => {
    [term, vote] = [newTerm, newVote];
    write('vote', { term, vote });
  };
  /**
   * Steps down if the message has a higher term. Returns whether it belongs to the current term.
   */
  const isCurrent = (message) => {
    if (message.term > term) {
      setVote(message.term, null);
      role = 'follower';
      waiting.clear();
    }
    return message.term === term;
  };
  const replicate = (to) => {
    const prev = Math.min(next[to], log.length);
    const entries = log.slice(prev, prev + 50);
    send(to, { type: 'Append', term, prev, prevTerm: termAt(prev), entries, commit });
  };
  const heartbeat = () => {
    others.forEach(replicate);
    wakeIn(50);
  };
  const mayChange = () =>
    lastChange() < commit && (termAt(commit) === term || mistake === 'changes members too early');

  return {
    state: () => ({ role, term, commit, log, voters: voters() }),
    Start: () => wakeIn(150, 300),
    Tick() {
      if (role === 'leader') return heartbeat();
      wakeIn(150, 300);
      setVote(term + 1, name);
      [role, votes] = ['candidate', new Set()];
      const last = log.length;
      sendWhenDurable(members, { type: 'RequestVote', term, last, lastTerm: termAt(last) });
    },
    RequestVote(message, from) {
      if (!isCurrent(message) || (vote ?? from) !== from) return;
      if ((message.lastTerm - termAt(log.length) || message.last - log.length) < 0) return;
      if (vote === null) setVote(term, from);
      wakeIn(150, 300);
      sendWhenDurable(from, { type: 'Vote', term });
    },
    Vote(message, from) {
      if (!isCurrent(message) || role !== 'candidate') return;
      votes.add(from);
      if (!isQuorum((one) => votes.has(one))) return;
      [role, match] = ['leader', {}];
      next = Object.fromEntries(members.map((one) => [one, log.length]));
      sendWhenDurable(name, { type: 'Appended', term, length: log.length });
      heartbeat();
    },
    Request({ id, f, input }) {
      if (role !== 'leader') return reply({ request: id, refused: 'not the leader' });
      let entry = { term, value: input };
      if (f === 'toggle') {
        const toggled = members[input % members.length];
        const changed = members.filter((one) => voters().includes(one) !== (one === toggled));
        if (!mayChange() || changed.length < 2) return reply({ request: id, refused: 'not now' });
        entry = { term, voters: changed };
      }
      replaceFrom(log.length, [entry]);
      waiting.add(id, log.length);
      sendWhenDurable(name, { type: 'Appended', term, length: log.length });
      others.forEach(replicate);
    },
    Append(message, from) {
      if (!isCurrent(message)) return send(from, { type: 'Rejected', term, commit });
      const { prev, prevTerm, entries } = message;
      role = 'follower';
      wakeIn(150, 300);
      if (termAt(prev) !== prevTerm) return send(from, { type: 'Rejected', term, commit });
      const length = prev + entries.length;
      const isNew = entries.some((entry, index) => entry.term !== termAt(prev + index + 1));
      if (isNew || (mistake === 'truncates at every append' && length < log.length))
        replaceFrom(prev, entries);
      commit = Math.min(log.length, Math.max(commit, Math.min(message.commit, length)));
      sendWhenDurable(from, { type: 'Appended', term, length });
    },
    Rejected(message, from) {
      if (!isCurrent(message) || role !== 'leader' || message.commit >= next[from]) return;
      next[from] = message.commit;
      replicate(from);
    },
    Appended(message, from) {
      if (!isCurrent(message) && mistake !== 'counts an answer of an earlier term') return;
      if (role !== 'leader') return;
      match[from] = Math.max(match[from] ?? 0, message.length);
      next[from] = match[from];
      for (let index = log.length; index > commit; index -= 1) {
        const mayCount =
          termAt(index) === term || mistake === 'commits an entry of an earlier term';
        if (mayCount && isQuorum((one) => match[one] >= index)) commit = index;
      }
      waiting.answerUpTo(commit);
    },
  };
}

const COMMON = {
  messages: ['RequestVote', 'Vote', 'Append', 'Appended', 'Rejected'],
  sendsToSelf: true,
  leads: ({ role }) => role === 'leader',
  rules: [logsAgree(committed)],
};

const elect = (name, peers) => `tick ${name}; ${exchange(name, peers, 'RequestVote', 'Vote')}`;
const copy = (name, peers) => exchange(name, peers, 'Append', 'Appended');
const repair = (name, peers) =>
  `${exchange(name, peers, 'Append', 'Rejected')}; ${copy(name, peers)}`;

export const raft = {
  name: 'Raft',
  create: (mistake) =>
    defineProtocol({
      ...COMMON,
      name: 'Raft',
      sizes: [3, 5],
      member: memberOf((ports, actions) => server(ports, actions, mistake)),
      workload: appends,
    }),
  mistakes: {
    // Figure 8 of the paper: a majority holds the entry, and a later leader still overwrites it.
    'commits an entry of an earlier term': {
      voters: 3,
      schedule: steps(`
        ${elect('n1', 'n2')}; c0#1 append 1 at n1
        tick n3; ${elect('n3', 'n2')}; c1#2 append 2 at n3
        deliver n3->n1 RequestVote; ${elect('n1', 'n2')}; ${repair('n1', 'n2')}
        deliver n1->n3 RequestVote; ${elect('n3', 'n2')}; ${repair('n3', 'n2')}`),
    },
    // Gjengset, "Students' Guide to Raft" (2016): a late append takes back acknowledged entries.
    'truncates at every append': {
      voters: 3,
      schedule: steps(`
        ${elect('n1', 'n2')}; c0#1 append 1 at n1; ${copy('n1', 'n2')}; deliver n1->n2 Append#0
        ${elect('n2', 'n3')}; c1#2 append 2 at n2; ${copy('n2', 'n3')}`),
    },
    // "Students' Guide to Raft", under "Term confusion": the leader counts a reply from an earlier
    // term, although its log has changed since.
    'counts an answer of an earlier term': {
      voters: 5,
      schedule: steps(`
        ${elect('n1', 'n2 n3')}; c0#1 append 1 at n1; c1#2 append 2 at n1; deliver n1->n2 Append
        ${elect('n3', 'n4 n5')}; c2#3 append 3 at n3; deliver n3->n1 Append; deliver n3->n4 Append
        ${elect('n1', 'n4 n5')}; c3#4 append 4 at n1; ${copy('n1', 'n4')}; deliver n2->n1 Appended
        deliver n1->n3 RequestVote; ${elect('n3', 'n2 n5')}; c4#5 append 5 at n3
        ${repair('n3', 'n2 n5')}`),
    },
  },
};

export const raftWithChanges = {
  name: 'Raft with changes of members',
  create: (mistake) =>
    defineProtocol({
      ...COMMON,
      name: 'Raft with changes of members',
      sizes: [4, 5],
      member: memberOf((ports, actions) =>
        server(ports, actions, mistake, ports.members.slice(0, 4)),
      ),
      workload: () => ({
        next: (draw) =>
          draw.chance(0.5)
            ? { f: 'toggle', input: draw.integer(0, 19) }
            : { f: 'append', input: draw.id },
      }),
    }),
  mistakes: {
    // Ongaro, "bug in single-server membership changes" (raft-dev, 2015): a leader must commit an
    // entry of its term first, or the majorities of two competing changes need not overlap.
    'changes members too early': {
      voters: 4,
      schedule: steps(`
        ${elect('n1', 'n2 n3')}; c0#1 toggle 1 at n1
        ${elect('n2', 'n3 n4')}; c1#2 toggle 0 at n2; ${copy('n2', 'n3')}
        deliver n2->n1 RequestVote; ${elect('n1', 'n4')}; c2#3 append 3 at n1; ${repair('n1', 'n4')}`),
    },
  },
};
