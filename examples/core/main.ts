/** Members in one process, on a virtual clock: a restart, a snapshot, and a change of members. */
import { type MemberChange, newMember, type PeerMessage } from 'seedraft/core';
import { Member, Storage } from './member.ts';

const FIRST_VOTERS = [1, 2, 3];

const members = new Map<number, Member>();
const storages = new Map<number, Storage>();
const network: PeerMessage[] = [];
let now = 0;
let lastRequest = 0;

function start(id: number): void {
  const storage = storages.get(id) ?? new Storage();
  storages.set(id, storage);
  const member = new Member(id, FIRST_VOTERS.includes(id) ? FIRST_VOTERS : [], {
    storage,
    now: () => now,
    send: (rpc) => network.push(rpc),
    onReply: ({ result }) => {
      if (result.outcome !== 'committed') throw new Error(JSON.stringify(result));
    },
  });
  members.set(id, member);
}

/** Lets ten seconds pass. */
function settle(): void {
  for (const end = now + 10_000; now < end; now += 10) {
    for (const member of members.values()) member.step({ type: 'Tick' });
    for (let rpc = network.shift(); rpc !== undefined; rpc = network.shift()) {
      members.get(rpc.to)?.step({ type: 'Receive', rpc });
    }
  }
}

function leader(): Member {
  settle();
  return [...members.values()].find(({ raft }) => raft.role === 'leader')!;
}

function propose(text: string): void {
  lastRequest += 1;
  leader().step({ type: 'Propose', proposals: [{ id: lastRequest, data: Buffer.from(text) }] });
}

function change(one: MemberChange): void {
  lastRequest += 1;
  leader().step({ type: 'ChangeMembership', id: lastRequest, changes: [one], mode: 'single' });
}

function show(title: string): void {
  settle();
  const states = [...members].map(([id, { state }]) => `n${id} [${state.join(' ')}]`);
  console.log(`${title}: ${states.sort().join(', ')}`);
}

for (const id of FIRST_VOTERS) start(id);
propose('a');
show('replicated');

const crashed = leader().raft.id;
members.delete(crashed);
propose('b');
leader().compact();
start(crashed);
show('the old leader caught up by a snapshot');

start(4);
change({ type: 'add', member: newMember(4, 'learner') });
change({ type: 'promote', id: 4 });
change({ type: 'remove', id: 1 });
settle();
members.delete(1);
propose('c');
show('n4 replaced n1');

for (const id of [2, 3, 4]) start(id);
show('all restarted');
