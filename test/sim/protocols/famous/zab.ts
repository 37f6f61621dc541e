/**
 * Zab (Junqueira, Reed and Serafini, 2011). As in ZooKeeper, the member with the most recent
 * history leads.
 */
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

function peer({ name, records }, actions, mistake) {
  const { others, majority, send, sendWhenDurable, write, reply, wakeIn } = actions;
  const { log, replaceFrom } = storedLog(records, write);
  const waiting = waitingRequests(reply);
  let accepted = records.get('acceptedEpoch') ?? 0;
  let current = records.get('currentEpoch') ?? 0;
  let [role, commit, supporters, acked] = ['following', 0, new Set(), new Map()];

  const recency = () => [current, log.at(-1)?.epoch ?? 0, log.length];
  const accept = (epoch) => {
    [accepted, role] = [epoch, 'following'];
    write('acceptedEpoch', epoch);
    waiting.clear();
    wakeIn(150, 300);
  };
  const enter = (epoch) => {
    current = epoch;
    write('currentEpoch', epoch);
  };
  const ack = () => ({ type: 'Ack', epoch: current, length: log.length });
  const propose = (to) => {
    const start = acked.get(to);
    send(to, { type: 'Propose', epoch: current, start, entries: log.slice(start), commit });
  };
  const heartbeat = () => {
    for (const to of others)
      if (acked.has(to)) propose(to);
      else send(to, { type: 'NewLeader', epoch: current, history: [...log] });
    wakeIn(50);
  };

  return {
    state: () => ({ role, accepted, current, commit, log }),
    Start: () => wakeIn(150, 300),
    Tick() {
      if (role === 'leading') return heartbeat();
      accept(accepted + 1);
      [role, supporters] = ['looking', new Set([name])];
      sendWhenDurable(others, { type: 'NewEpoch', epoch: accepted });
    },
    NewEpoch({ epoch }, from) {
      if (epoch <= accepted) return;
      accept(epoch);
      sendWhenDurable(from, { type: 'AckEpoch', epoch, recent: recency() });
    },
    AckEpoch({ epoch, recent }, from) {
      if (role !== 'looking' || epoch !== accepted) return;
      if (
        recency()
          .map((own, index) => own - recent[index])
          .find(Boolean) < 0
      )
        return;
      if (supporters.add(from).size < majority) return;
      [role, acked] = ['leading', new Map()];
      enter(epoch);
      sendWhenDurable(name, ack());
      heartbeat();
    },
    NewLeader({ epoch, history }, from) {
      if (epoch < accepted) return;
      if (epoch > accepted) accept(epoch);
      role = 'following';
      wakeIn(150, 300);
      const isFirst = current < epoch;
      let same = 0;
      while (same < history.length && log[same]?.epoch === history[same].epoch) same += 1;
      if (mistake === 'stores the epoch before the history') enter(epoch);
      if (isFirst || same < history.length) replaceFrom(same, history.slice(same));
      enter(epoch);
      (mistake === 'acknowledges a leader before the history is stored' ? send : sendWhenDurable)(
        from,
        ack(),
      );
    },
    Request({ id, input }) {
      if (role !== 'leading' || acked.size < majority)
        return reply({ request: id, refused: 'not the leader' });
      replaceFrom(log.length, [{ epoch: current, value: input }]);
      waiting.add(id, log.length);
      sendWhenDurable(name, ack());
      others.filter((to) => acked.has(to)).forEach(propose);
    },
    Propose({ epoch, start, entries, commit: known }, from) {
      if (epoch !== accepted || epoch !== current || start > log.length) return;
      wakeIn(150, 300);
      const fresh = entries.slice(log.length - start);
      if (fresh.length > 0) replaceFrom(log.length, fresh);
      commit = Math.max(commit, known);
      sendWhenDurable(from, ack());
    },
    Ack({ epoch, length }, from) {
      if (role !== 'leading' || epoch !== current) return;
      acked.set(from, Math.max(acked.get(from) ?? 0, length));
      const lengths = [...acked.values()].sort((one, other) => other - one);
      commit = Math.max(commit, lengths[majority - 1] ?? 0);
      waiting.answerUpTo(commit);
    },
  };
}

const elect = (name, peer) => `tick ${name}; ${exchange(name, peer, 'NewEpoch', 'AckEpoch')}`;
const establish = (name, peer) =>
  `${elect(name, peer)}; ${exchange(name, peer, 'NewLeader', 'Ack')}`;

export const zab = {
  name: 'Zab',
  create: (mistake) =>
    defineProtocol({
      name: 'Zab',
      sizes: [3, 5],
      messages: ['NewEpoch', 'AckEpoch', 'NewLeader', 'Propose', 'Ack'],
      sendsToSelf: true,
      member: memberOf((ports, actions) => peer(ports, actions, mistake)),
      leads: ({ role }) => role === 'leading',
      workload: appends,
      rules: [logsAgree(committed)],
    }),
  mistakes: {
    // ZOOKEEPER-4643: after a crash between the two writes, an old history wins the election.
    'stores the epoch before the history': {
      voters: 3,
      schedule: steps(`
        ${establish('n1', 'n2')}; c0#1 append 1 at n1; ${exchange('n1', 'n2', 'Propose', 'Ack')}
        deliver n1->n3 NewEpoch; ${elect('n2', 'n3')}
        stall n3; deliver n2->n3 NewLeader; crash n3 kept 1; restart n3
        ${establish('n3', 'n1')}; c1#2 append 2 at n3; ${exchange('n3', 'n1', 'Propose', 'Ack')}`),
    },
    // ZOOKEEPER-4646: the leader commits a history that its followers lose in a crash.
    'acknowledges a leader before the history is stored': {
      voters: 3,
      schedule: steps(`
        ${establish('n1', 'n2')}; c0#1 append 1 at n1; crash n1; restart n1; ${elect('n1', 'n2')}
        stall n2; ${exchange('n1', 'n2', 'NewLeader', 'Ack')}; crash n2; restart n2
        ${establish('n2', 'n3')}; c1#2 append 2 at n2; ${exchange('n2', 'n3', 'Propose', 'Ack')}`),
    },
  },
};
