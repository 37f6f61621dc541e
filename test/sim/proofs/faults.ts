/**
 * The proof of each class of faults: a scenario with the fault, and what members or clients then
 * experience (seen.ts). Faults begin at 500 ms, in a run of 1.5 s with three members.
 *
 * - `fault`: the line of the scenario. `before`: other faults that prepare it.
 * - `with`: further parts of the scenario, by section.
 * - `effect`: must hold in the run with the fault, and must not hold in the same run without it.
 * - `seed`: the seed to try first. Default: 1.
 * - `unlike`, `measure`: with these other parameters, the fault must leave another measure.
 * - `needsRows`: it needs a state on disk, which is refused for a machine without `disk`.
 * - `protocol`: what differs for a protocol, or REFUSED. The default is REFUSED for `raft(...)`.
 */

export const REFUSED = 'refused';
const raft = (proof) => ({ protocol: REFUSED, ...proof });

/** Messages that were in transit when a fault began or ended are left out. */
/** Founders that have to meet commit a configuration without any fault. */
const BOUND = { cluster: { unbound: false } };

const during = (list, from = 520, to = 1000) => list.filter(({ at }) => at > from && at < to);
const of = (list, name) => list.filter((one) => one.name === name);
const between = (list, from, to) => list.filter((one) => one.from === from && one.to === to);
const to = (list, name) => list.filter((one) => one.to === name);
const from = (list, name) => list.filter((one) => one.from === name);
const has = (list, type) => list.some((one) => one.type === type);
const longestGap = (list) => Math.max(...list.map(({ at }, n) => at - (list[n - 1]?.at ?? at)));

const arrived = ({ sent, received }) =>
  during(received, 500, 1100).length / during(sent, 500, 1100).length;

/** Whether messages were held for 150 ms, and all of them came in the end. */
const wereHeld = ({ sent, received }, select) =>
  longestGap(during(select(received), 400, Infinity)) > 150 &&
  select(received).length >= during(select(sent), -1, 1450).length;

/** The links on which something was sent during the fault, and nothing arrived. */
function deadLinks({ sent, received }) {
  const links = (list) => new Set(during(list).map((one) => `${one.from}>${one.to}`));
  const alive = links(received);
  return [...links(sent)].filter((link) => !alive.has(link));
}

/** Whether the dead links are those between a side of this size and the other members. */
function isSideCutOff(seen, sizes) {
  const members = [...new Set(seen.steps.map(({ name }) => name))];
  const dead = deadLinks(seen);
  const used = new Set(during(seen.sent).map((one) => `${one.from}>${one.to}`));
  const sides = Array.from({ length: 2 ** members.length }, (_, bits) =>
    members.filter((_, n) => bits & (1 << n)),
  );
  const separates = (side, link) => new Set(link.split('>').map((n) => side.includes(n))).size > 1;
  return sides.some(
    (side) =>
      sizes.includes(side.length) &&
      [...used].every((link) => separates(side, link) === dead.includes(link)),
  );
}

/** Whether some links are dead, but no more than the shape of the partition cuts. */
const isPartlyCut = (seen, most) => deadLinks(seen).length > 0 && deadLinks(seen).length <= most;

const leaderBefore = ({ leaders }) => leaders.findLast(({ at }) => at < 500)?.name;
const hasOtherLeader = (seen) =>
  during(seen.leaders, 500, Infinity).some(({ name }) => name !== leaderBefore(seen));
const isUnanswered = ({ operations }) => {
  const asked = during(operations);
  return asked.length > 0 && asked.every(({ at, took }) => at + took >= 1000);
};

/** By how much the clock of n2 gains on true time from 400 ms to the end. */
function gain({ steps }) {
  const [first, ...others] = during(of(steps, 'n2'), 400, Infinity);
  return others.at(-1).clock - first.clock - (others.at(-1).at - first.at);
}

const slowestWrite = ({ writes }) => Math.max(...during(of(writes, 'n2'), 499).map((w) => w.took));

/** The first crash, with what its member found on its disk when it was back. */
function crashed({ crashes: [crash], restarts }) {
  const back = restarts.find(({ name, at }) => name === crash?.name && at >= crash.at);
  return { ...crash, ...crash?.state, stored: back?.stored, isRepairing: back?.isRepairing };
}

/** Whether a member came back with less than it had, knew that it must repair, or never came. */
function hasLostData(seen) {
  const { name, stored = -1, durable, isRepairing } = crashed(seen);
  return name !== undefined && (stored < durable || isRepairing === true);
}

/** Whether n2 stopped at a write that never became durable, and came back. */
const stoppedAtWrite = (seen) =>
  crashed(seen).name === 'n2' && crashed(seen).stored >= 0 && slowestWrite(seen) === Infinity;

const roles = ({ members }) => members.map(({ id, role }) => `n${id} ${role}`).join(', ');
const endsWith = (wanted) => (seen) =>
  seen.configurations.length > 0 && roles(seen.configurations.at(-1)) === wanted;
/** Whether this many voters are left in the end, without a member that had this role. */
function isLeftOut(seen, role, voters) {
  const left = seen.configurations.at(-1)?.members.map(({ id }) => `n${id}`) ?? [];
  return left.length === voters && left.includes(leaderBefore(seen)) === (role === 'follower');
}
const wasJoint = ({ configurations }) => configurations.some(({ outgoing }) => outgoing !== null);

const HALF_A_SECOND = { for: '500ms' };
const FIVE = { cluster: { voters: 5 } };
const SLOW_DISKS = { disk: { fsync: '40ms' }, workload: { clients: 8, rate: 150 } };
const COMPACTING = { cluster: { snapshot: { everyEntries: 8, keep: 0 } } };
const ON_DISK = {
  cluster: { state: 'disk', snapshot: { everyEntries: 5, keep: 0 } },
  workload: { mix: { put: 1 }, valueBytes: 40 },
};
const LONGER = { workload: { for: '2500ms' } };

const network = (knobs, effect) => ({ fault: { network: knobs, ...HALF_A_SECOND }, effect });
const partition = (shape, effect, more = {}) => ({
  fault: { partition: shape, ...HALF_A_SECOND },
  effect,
  ...more,
});
const crashDuringWrite = (disk, effect) => ({
  fault: { crash: 'n2', disk, when: 'persist-pending', restart: '100ms' },
  with: SLOW_DISKS,
  effect: (seen) => effect(crashed(seen)),
});
const crashWhen = (when, target, effect, more = {}) =>
  raft({
    fault: { crash: target, when, restart: '100ms' },
    effect: (seen) => effect(crashed(seen)),
    ...more,
  });
const damage = (name, more = {}) => ({
  fault: { [name]: 'n2', restart: '50ms', ...more },
  effect: hasLostData,
});
const oldStore = (store, more) =>
  raft({
    fault: { 'old-store': 'n2', store, age: '400ms', restart: '50ms' },
    effect: hasLostData,
    ...more,
  });
const OF_ROWS = { with: ON_DISK, needsRows: true };
const TRANSFER = { before: [{ at: '520ms', transfer: 'follower' }] };

export const FAULT_PROOFS = {
  'network:latency': network({ latency: '200ms' }, (seen) => !during(seen.received, 520, 690)[0]),
  'network:drop': network({ drop: '50%' }, (seen) => arrived(seen) < 0.8),
  'network:duplicate': network({ duplicate: '90%' }, (seen) => arrived(seen) > 1.4),
  'network:reorder': network({ reorder: '50%', reorderWindow: '200ms' }, ({ received }) =>
    ['n1', 'n2', 'n3'].some((name) =>
      between(received, name, name === 'n2' ? 'n1' : 'n2').some(
        ({ order }, n, all) => order < all[n - 1]?.order,
      ),
    ),
  ),
  'network:corrupt': {
    ...network({ corrupt: '50%' }, (seen) => arrived(seen) < 0.8),
    with: { bytes: true },
  },
  'network:truncate': {
    ...network({ truncate: '50%' }, (seen) => arrived(seen) < 0.8),
    with: { bytes: true },
  },
  'network:capacity': {
    ...network({ capacity: 1 }, (seen) => arrived(seen) < 0.8),
    protocol: { with: { network: { latency: '60ms' } } },
    with: { network: { latency: '20ms' } },
  },
  'network:bandwidth': network(
    { bandwidth: '1kbit/s' },
    ({ sent, received }) =>
      during(received).length < 0.7 * during(sent).length &&
      received.length >= during(sent, -1, 1450).length,
  ),
  'network:queueBytes': network(
    { bandwidth: '1kbit/s', queueBytes: 1 },
    (seen) => arrived(seen) < 0.8,
  ),
  clog: {
    fault: { clog: { from: 'leader', to: 'random' }, for: '250ms' },
    effect: (seen) =>
      ['n1', 'n2', 'n3'].some((name) =>
        wereHeld(seen, (list) => between(list, leaderBefore(seen), name)),
      ),
  },
  swizzle: {
    fault: { swizzle: '100%', spread: '50ms', for: '400ms' },
    effect: (seen) => wereHeld(seen, (list) => list),
  },
  hold: {
    fault: { hold: 'n2', for: '250ms' },
    effect: (seen) => wereHeld(seen, (list) => to(list, 'n2')),
  },
  'late-messages:inbound': raft({
    fault: { 'late-messages': 'n2', direction: 'inbound' },
    effect: (seen) => wereHeld(seen, (list) => to(list, 'n2')),
  }),
  'late-messages:outbound': raft({
    fault: { 'late-messages': 'n2', direction: 'outbound' },
    effect: (seen) => wereHeld(seen, (list) => from(list, 'n2')),
  }),

  'partition:split': partition('split', (seen) => isSideCutOff(seen, [1, 2])),
  'partition:half': partition('half', (seen) => isSideCutOff(seen, [2]), { with: FIVE }),
  'partition:minority-third': partition('minority-third', (seen) => isSideCutOff(seen, [1])),
  'partition:isolate': partition(
    { around: 'n2' },
    ({ received }) => !during([...to(received, 'n2'), ...from(received, 'n2')])[0],
  ),
  'partition:isolate-leader': partition('isolate-leader', hasOtherLeader, {
    protocol: { effect: (seen) => deadLinks(seen).sort().join() === 'n1>n2,n1>n3,n2>n1,n3>n1' },
  }),
  'partition:majorities-ring': partition('majorities-ring', (seen) => isPartlyCut(seen, 10), {
    with: FIVE,
  }),
  'partition:bridge': partition('bridge', (seen) => isPartlyCut(seen, 2)),
  'partition:random-pair': partition('random-pair', (seen) => isPartlyCut(seen, 2)),
  'partition:clients-cut-off': partition('clients-cut-off', isUnanswered),
  'partition:inbound': partition(
    { into: 'n2' },
    ({ received }) => !during(to(received, 'n2'))[0] && !!during(from(received, 'n2'))[0],
  ),
  'partition:outbound': partition(
    { from: 'n2' },
    ({ received }) => !during(from(received, 'n2'))[0] && !!during(to(received, 'n2'))[0],
  ),
  'partition:by-type': partition(
    { into: 'leader', types: ['AppendEntriesReply'] },
    (seen) => !has(during(to(seen.received, leaderBefore(seen)), 520, 700), 'AppendEntriesReply'),
    {
      protocol: partition(
        { into: 'n2', types: ['Beat'] },
        ({ received }) => !has(during(to(received, 'n2')), 'Beat'),
        { with: { workload: { kind: 'protocol' } } },
      ),
    },
  ),

  'crash:kept': crashDuringWrite('kept', ({ stored, durable }) => stored > durable),
  'crash:dropped': crashDuringWrite(
    'dropped',
    ({ stored, durable, written }) => stored === durable && durable < written,
  ),
  'crash:torn': {
    ...crashDuringWrite('torn', ({ durable, written }) => durable < written),
    with: { ...SLOW_DISKS, bytes: true },
    unlike: [{ disk: 'kept' }, { disk: 'dropped' }],
    measure: (seen) => crashed(seen).bytes ?? crashed(seen).stored,
  },
  'crash:persist-pending': crashDuringWrite('drawn', ({ durable, written }) => durable < written),
  'crash:candidate': crashWhen('candidate', 'random', ({ role }) => role === 'candidate', TRANSFER),
  'crash:elected': crashWhen(
    'elected',
    'leader',
    ({ role, hasCommittedInTerm }) => role === 'leader' && !hasCommittedInTerm,
    TRANSFER,
  ),
  'crash:uncommitted': crashWhen(
    'uncommitted',
    'leader',
    ({ role, uncommitted }) => role === 'leader' && uncommitted > 0,
  ),
  'crash:joint': crashWhen('joint', 'leader', ({ isJoint }) => isJoint === true, {
    before: [{ at: '520ms', 'joint-change': { add: ['new'] } }],
  }),
  'crash:unapplied': crashWhen('unapplied', 'random', ({ unapplied }) => unapplied > 0, {
    before: [{ at: '520ms', 'disk-slow': 'follower', factor: 100 }],
  }),
  'crash:behind-snapshot': crashWhen(
    'behind-snapshot',
    'random',
    ({ isBehindSnapshot }) => isBehindSnapshot === true,
    { before: [{ at: '400ms', partition: { around: 'follower' } }], with: COMPACTING },
  ),
  'crash-all': {
    fault: { 'crash-all': { restart: '100ms', spread: '100ms' } },
    effect: ({ steps, restarts }) => !during(steps, 500, 600)[0] && restarts.length === 3,
  },
  pause: {
    fault: { pause: 'n2', ...HALF_A_SECOND },
    effect: ({ steps, crashes }) => longestGap(of(steps, 'n2')) >= 500 && crashes.length === 0,
  },
  'peer-down:right': raft({
    fault: { 'peer-down': 'leader', alarm: 'right' },
    // No election timeout is that short.
    effect: (seen) => during(seen.leaders, 500, 600).length > 0 && seen.crashes.length === 1,
  }),
  'peer-down:wrong': raft({
    fault: { 'peer-down': 'leader', alarm: 'wrong' },
    effect: ({ events, crashes }) => has(events, 'told of a death') && crashes.length === 0,
  }),
  slow: {
    fault: { slow: 'n2', delay: '100ms', ...HALF_A_SECOND },
    effect: ({ steps }) => new Set(during(of(steps, 'n2')).map(({ at }) => at)).size <= 5,
  },
  wipe: raft({
    fault: { wipe: 'n2', rejoin: '10ms' },
    with: LONGER,
    effect: endsWith('n1 voter, n3 voter, n4 voter'),
  }),
  amnesia: { fault: { amnesia: 'n2' }, effect: (seen) => crashed(seen).stored === 0 },
  campaign: raft({
    fault: { campaign: 'follower' },
    effect: ({ sent }) => ['PreVote', 'RequestVote'].some((type) => has(during(sent, 499), type)),
  }),

  'clock-drift': {
    fault: { 'clock-drift': 'n2', drift: '20%', ...HALF_A_SECOND },
    effect: (seen) => Math.abs(gain(seen) - 100) < 5,
  },
  'clock-step': {
    fault: { 'clock-step': 'n2', by: '3s' },
    effect: (seen) => Math.abs(gain(seen) - 3000) < 5,
  },
  'clock-freeze': {
    fault: { 'clock-freeze': 'n2', ...HALF_A_SECOND },
    effect: (seen) => Math.abs(gain(seen) + 500) < 5,
  },

  'disk-stall': {
    fault: { 'disk-stall': 'n2', stall: '400ms' },
    effect: (seen) => slowestWrite(seen) > 300 && slowestWrite(seen) < 500,
  },
  'disk-slow': {
    fault: { 'disk-slow': 'n2', factor: 100, ...HALF_A_SECOND },
    effect: (seen) => during(of(seen.writes, 'n2')).every(({ took }) => took > 20),
  },
  'disk-full': {
    fault: { 'disk-full': 'n2', ...HALF_A_SECOND },
    effect: ({ failures }) => of(failures, 'n2').some(({ code }) => code === 'NO_SPACE'),
    protocol: { effect: (seen) => crashed(seen).name === 'n2' && slowestWrite(seen) === Infinity },
  },
  'disk-error:write': { fault: { 'disk-error': 'n2', restart: '50ms' }, effect: stoppedAtWrite },
  'disk-error:read': raft({ ...damage('disk-error', { operation: 'read' }), seed: 7 }),
  'fsync-failure': { fault: { 'fsync-failure': 'n2', restart: '50ms' }, effect: stoppedAtWrite },
  'short-read': raft({
    ...damage('short-read'),
    effect: ({ events }) => has(events, 'wrong read'),
  }),
  'bit-rot': { ...damage('bit-rot'), seed: 7 },
  'record-rot': raft(damage('record-rot')),
  'state-rot': raft({ ...damage('state-rot'), ...OF_ROWS }),
  'memory-rot': raft({
    fault: { 'memory-rot': 'n2' },
    effect: (seen) => crashed(seen).name === 'n2' && slowestWrite(seen) === Infinity,
  }),
  'misdirected-write': raft(damage('misdirected-write', { settle: '200ms' })),
  'stale-read': raft({
    ...damage('stale-read'),
    effect: ({ events }) => has(events, 'wrong read'),
  }),
  'old-copy': raft({ fault: { 'old-copy': 'follower', age: '400ms' }, effect: hasLostData }),
  'wrong-state': raft({
    fault: { 'wrong-state': 'n2', kind: 'outvoted', for: '3s' },
    with: { workload: { for: '4s', rate: 10 } },
    effect: ({ crashes }) => crashes.length > 0,
    protocol: { fault: { 'wrong-state': 'n2' }, effect: REFUSED },
  }),
  'accept-state': raft({
    before: [{ at: '500ms', 'wrong-state': 'all', kind: 'diverged', for: '6500ms' }],
    fault: { at: '5500ms', 'accept-state': 'n2' },
    with: { workload: { for: '7s', clients: 4, rate: 8 } },
    effect: ({ crashes, operations }) =>
      crashes.length === 0 && operations.some(({ at, took }) => at > 5500 && at + took < 7000),
    protocol: { before: [], fault: { 'accept-state': 'n2' }, effect: REFUSED },
  }),
  'old-store:log': oldStore('log'),
  'old-store:tail-marker': oldStore('tail-marker', {
    effect: ({ events }) => has(events, 'has another tail marker'),
  }),
  'old-store:state': oldStore('state', OF_ROWS),
  'old-store:rows': oldStore('rows', OF_ROWS),
  'old-store:contents': oldStore('contents', OF_ROWS),
  'lost-store': raft(damage('lost-store', { store: 'log' })),

  'add:learner': raft({
    fault: { add: 'new' },
    effect: endsWith('n1 voter, n2 voter, n3 voter, n4 learner'),
  }),
  'add:voter': raft({
    fault: { add: 'new', role: 'voter' },
    effect: endsWith('n1 voter, n2 voter, n3 voter, n4 voter'),
  }),
  'remove:leader': raft({
    fault: { remove: 'leader' },
    with: FIVE,
    effect: (seen) => isLeftOut(seen, 'leader', 4),
  }),
  'remove:follower': raft({
    fault: { remove: 'follower' },
    with: FIVE,
    effect: (seen) => isLeftOut(seen, 'follower', 4),
  }),
  promote: raft({
    fault: { promote: 'learner' },
    with: { cluster: { learners: 1 } },
    effect: endsWith('n1 voter, n2 voter, n3 voter, n4 voter'),
  }),
  demote: raft({ fault: { demote: 'n2' }, effect: endsWith('n1 voter, n2 learner, n3 voter') }),
  'replace:leader': raft({
    fault: { replace: 'leader' },
    effect: (seen) => isLeftOut(seen, 'leader', 3),
  }),
  'replace:follower': raft({
    fault: { replace: 'follower' },
    with: BOUND,
    effect: (seen) => isLeftOut(seen, 'follower', 3),
  }),
  update: raft({
    fault: { update: 'n2', name: 'second' },
    effect: ({ configurations }) => configurations.at(-1)?.members[1].name === 'second',
  }),
  reconfigure: raft({
    fault: { reconfigure: 'n2', times: 3 },
    seed: 9,
    effect: ({ configurations }) =>
      new Set(configurations.map(({ members }) => JSON.stringify(members[1]))).size === 3,
  }),
  'joint-change': raft({
    fault: { 'joint-change': { add: ['new'], remove: ['n2'] } },
    effect: (seen) => wasJoint(seen) && endsWith('n1 voter, n3 voter, n4 voter')(seen),
  }),
  'interrupt-joint': raft({
    fault: { 'interrupt-joint': { add: ['new'], restart: '100ms' } },
    effect: (seen) => crashed(seen).role === 'leader' && crashed(seen).isJoint,
  }),
  'concurrent-changes': raft({
    fault: { 'concurrent-changes': 2 },
    effect: (seen) => has(seen.events, 'CHANGE_IN_FLIGHT') && seen.configurations.length >= 2,
  }),
  'mistaken-request': raft({
    fault: { 'mistaken-request': 'promote a voter' },
    effect: ({ events }) => has(events, 'INVALID_CHANGE'),
  }),
  'stranded:change': raft({
    fault: { stranded: 'change', ...HALF_A_SECOND },
    with: BOUND,
    effect: (seen) =>
      hasOtherLeader(seen) && to(seen.sent, 'n4').length > 0 && seen.configurations.length === 0,
  }),
  'stranded:entries': raft({
    fault: { stranded: 'entries', count: 50, ...HALF_A_SECOND },
    before: [{ at: '900ms', crash: 'n1' }],
    effect: (seen) => hasOtherLeader(seen) && crashed(seen).uncommitted >= 50,
  }),
  'stranded:term': raft({
    fault: { stranded: 'term', ...HALF_A_SECOND },
    effect: ({ sent, received }) =>
      has(during(sent, 500, 550), 'RequestVote') && !has(during(received, 500, 550), 'RequestVote'),
  }),
  reboots: raft({
    fault: { reboots: 'n2', times: 3 },
    effect: ({ sent, received }) => {
      const answers = (list) =>
        to(list, 'n2').filter(({ type }) => type === 'ReadIndexReply').length;
      return answers(received) > answers(sent);
    },
  }),
  interrupt: raft({
    fault: { interrupt: 'change', by: 'overwrite' },
    effect: (seen) =>
      hasOtherLeader(seen) && seen.result.sometimes['a configuration entry was truncated'] > 0,
  }),
  transfer: raft({ fault: { transfer: 'follower' }, effect: hasOtherLeader }),
  snapshot: raft({
    fault: { snapshot: 'n2' },
    effect: ({ events }) => has(of(events, 'n2'), 'snapshot'),
  }),
  backup: raft({
    fault: { backup: 'n2' },
    effect: ({ events }) => has(of(events, 'n2'), 'read by an operator'),
  }),
  // That writes are refused meanwhile: test/testbed/machine/full-state.sim.test.ts.
  'state-limit': raft({
    fault: { 'state-limit': 'n2', ...HALF_A_SECOND },
    effect: ({ restarts }) => of(restarts, 'n2').length === 2,
  }),

  'clients-cut': { fault: { 'clients-cut': 'all', ...HALF_A_SECOND }, effect: isUnanswered },
  'slow-answers': raft({
    fault: { 'slow-answers': 'all', delay: '200ms', ...HALF_A_SECOND },
    effect: ({ operations }) =>
      during(operations, 500, 950).every(({ took }) => took >= 200 && took < 500),
  }),
  'clients-frozen': raft({
    fault: { 'clients-frozen': 'kept', ...HALF_A_SECOND },
    effect: ({ operations }) => during(operations, 520, 980).length === 0,
  }),
  'client-storm': {
    fault: { 'client-storm': '500%', ...HALF_A_SECOND },
    effect: ({ operations }) => during(operations).length > 50,
  },
  'old-messages': {
    fault: { 'old-messages': 'n2', ...HALF_A_SECOND },
    effect: REFUSED,
    protocol: { effect: ({ sent, received }) => to(received, 'n2').length > to(sent, 'n2').length },
  },
  own: {
    fault: { own: 'SIGTERM', target: 'leader', ...HALF_A_SECOND },
    // A successor leads long before an election timeout has passed.
    effect: ({ leaders, restarts }) =>
      restarts.length === 1 && during(leaders, 500, 550).length > 0,
    protocol: {
      fault: { own: 'hoarse', ...HALF_A_SECOND },
      effect: ({ received }) => has(received, 'Croak'),
    },
  },
};
