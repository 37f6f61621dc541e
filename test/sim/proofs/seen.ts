/**
 * Records what members and clients experience in a run: messages, writes, clocks, starts and
 * answers. It reads nothing that a fault reports about itself. Times are in ms.
 */
import { TAIL_MARKER_FILE } from '../../../packages/store/src/index.ts';
import { beats, play, SYSTEMS } from './kinds.ts';

export class Seen {
  /** `{ at, from, to, type, order }`. `order` never decreases among the sends of one link. */
  sent = [];
  received = [];
  /** `{ at, name, clock }` for each step of a member. */
  steps = [];
  /** `{ at, name, took }`; `took` is Infinity for a write that was never reported as durable. */
  writes = [];
  /** `{ at, name, code }` for each failure that a disk reported. */
  failures = [];
  /** `{ at, name, durable, written, state }`; the middle two measure how much it had stored. */
  crashes = [];
  /** `{ at, name, stored, isRepairing }` for each start but the first. */
  restarts = [];
  /** `{ at, name }` for each new leader. */
  leaders = [];
  /** `{ at, took }`; `took` is Infinity for an operation that was never answered. */
  operations = [];
  /** `{ at, members, outgoing }` for each committed configuration. */
  configurations = [];
  /** `{ at, name, type }` for snapshots, truncations, requests of operators, and refusals. */
  events = [];
  result;

  leads(at, name) {
    if (this.leaders.at(-1)?.name !== name) this.leaders.push({ at, name });
  }
}

/** Plays a scenario in a kind of run. */
export function watch(kind, scenario, seed, observer = () => ({})) {
  const seen = new Seen();
  const own = kind === 'protocol' ? beats({ rules: [protocolRule(seen)] }) : SYSTEMS[kind];
  const observers = (world) =>
    kind === 'protocol' ? [] : [raftObserver(seen, world), observer(world)];
  seen.result = play(own, scenario, seed, { observers });
  return seen;
}

/** Tracks things that begin and may end: writes, or operations. */
function pending(list) {
  const open = new Map();
  return {
    begin(key, at, name) {
      open.set(key, list[list.push({ at, name, took: Infinity }) - 1]);
    },
    end(key, at) {
      const begun = open.get(key);
      if (begun !== undefined) begun.took = at - begun.at;
      return open.delete(key);
    },
  };
}

function protocolRule(seen) {
  const writes = pending(seen.writes);
  const operations = pending(seen.operations);
  const sum = (records) => [...records.values()].reduce((all, one) => all + one, 0);
  const last = new Map();

  function onStep(at, { member: name, input, effects }, { state, records }) {
    seen.steps.push({ at, name, clock: input.at });
    if (input.type === 'Start' && at > 0) seen.restarts.push({ at, name, stored: sum(records) });
    if (input.type === 'Persisted') writes.end(`${name} ${input.tag}`, at);
    if (input.type === 'Receive') {
      const { type, count } = input.message;
      seen.received.push({ at, from: input.from, to: name, type, order: count });
    }
    for (const { to, message } of effects.send ?? []) {
      seen.sent.push({ at, from: name, to, type: message.type, order: message.count });
    }
    if (effects.persist) writes.begin(`${name} ${effects.persist.tag}`, at, name);
    last.set(name, { durable: sum(records), written: 3 * state.count });
  }

  const check = ({ now, members }, event) => {
    const at = now / 1000;
    const { type, member: name, operation } = event;
    const member = members.find((one) => one.name === name);
    if (type === 'step') onStep(at, event, member);
    if (type === 'crash') seen.crashes.push({ at, name, ...last.get(name) });
    if (type === 'invoke') operations.begin(operation.id, at);
    if (type === 'complete' && operation.outcome === 'ok') operations.end(operation.id, at);
    const leader = members.find(({ state }) => state?.leads);
    if (leader !== undefined) seen.leads(at, leader.name);
  };
  return { name: 'watched', definition: 'Holds always.', watch: () => ({ check }) };
}

function raftObserver(seen, world) {
  const writes = pending(seen.writes);
  const operations = pending(seen.operations);
  const now = () => world.now / 1000;
  const note = ({ name }, type) => seen.events.push({ at: now(), name, type });
  const shown = ({ from, to, type, leaderCommit }) => ({
    at: now(),
    from: `n${from}`,
    to: `n${to}`,
    type,
    order: leaderCommit,
  });
  let configured = 0;
  const tailMarkers = new Map();

  return {
    onStep(member, message, { messages, persist, commits, replies, events }) {
      const { name, raft, boots } = member;
      const at = now();
      seen.steps.push({ at, name, clock: member.clock() });
      if (raft.role === 'leader' && raft.commitIndex === raft.log.lastIndex) seen.leads(at, name);
      if (message.type === 'Receive') seen.received.push(shown(message.rpc));
      if (message.type === 'Persisted') {
        for (let seq = message.seq; writes.end(`${name} ${boots} ${seq}`, at);) seq -= 1;
      }
      if (message.type === 'PersistFailed') seen.failures.push({ at, name, code: message.code });
      if (message.type === 'PeerDown') note(member, 'told of a death');
      if (events.some(({ type }) => type === 'Truncated')) note(member, 'truncation');
      seen.sent.push(...messages.map(shown));
      if (persist !== null) writes.begin(`${name} ${boots} ${persist.seq}`, at, name);
      for (const { result } of replies) if (result.code) note(member, result.code);
      for (const { index, kind, configuration } of commits) {
        if (kind !== 'configuration' || index <= configured) continue;
        configured = index;
        seen.configurations.push({ at, ...configuration });
      }
    },
    onCrash(member) {
      const { name, raft, rowStep, disk } = member;
      const { durableIndex: durable, log, role, commitIndex, lastApplied, configuration } = raft;
      const leader = world.members.find((one) => one.raft?.role === 'leader')?.raft;
      const state = {
        role,
        rowStep,
        hasCommittedInTerm: log.termAt(commitIndex) === raft.currentTerm,
        uncommitted: log.lastIndex - commitIndex,
        unapplied: commitIndex - lastApplied,
        isJoint: configuration.outgoing !== null,
        isBehindSnapshot: leader?.log.firstIndex > log.lastIndex + 1,
      };
      seen.crashes.push({ at: now(), name, durable, written: log.lastIndex, state });
      if (world.plan.faults.some(isOldStore)) tailMarkers.set(name, tailMarkerOn(disk));
    },
    onFault() {
      const crash = seen.crashes.at(-1);
      const member = world.members.find(({ name }) => name === crash?.name);
      if (member?.disk && world.plan.faults.every(({ fault }) => fault === 'crash'))
        crash.bytes ??= contentOf(member.disk, (name) => name.endsWith('.log'));
    },
    onDiskFault(member, { kind }) {
      if (kind === 'short-read' || kind === 'stale-read') {
        noteWrongReads(member.disk.files, () => note(member, 'wrong read'));
      }
      if (kind !== 'old-store' || tailMarkers.get(member.name) === tailMarkerOn(member.disk))
        return;
      note(member, 'has another tail marker');
    },
    onBoot({ name, raft }, { core }) {
      if (now() === 0) return;
      const stored = raft.log.lastIndex;
      seen.restarts.push({ at: now(), name, stored, isRepairing: core.repairUntil > 0 });
    },
    onOrder: (member, { type }) => note(member, type),
    onSealed: (member) => note(member, 'snapshot'),
    onRestore: (member) => note(member, 'restore'),
    onRead(member, operation) {
      if (operation === null) note(member, 'read by an operator');
    },
    onInvoke: ({ id }) => operations.begin(id, now()),
    onComplete({ id, outcome }) {
      if (outcome === 'ok') operations.end(id, now());
    },
  };
}

const isOldStore = ({ fault }) => fault === 'old-store';

/** The content of some files of a disk of bytes, as text. */
function contentOf({ files }, isWanted) {
  const names = files?.list().filter(isWanted) ?? [];
  return names.map((name) => files.read(name, 0, files.size(name))?.join()).join(' ');
}

const tailMarkerOn = (disk) => contentOf(disk, (name) => name === TAIL_MARKER_FILE);

/** Repeats each read, and reports if the two results differ. */
function noteWrongReads(files, onWrong) {
  const read = files.read.bind(files);
  files.read = (...where) => {
    const bytes = read(...where);
    if (bytes?.join() !== read(...where)?.join()) onWrong();
    return bytes;
  };
}
