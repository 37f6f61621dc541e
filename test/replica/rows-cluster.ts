/** The driver of cluster.ts with the state on disk: the store's rows over a Map that tests edit. */
import { KvMachine } from '../../packages/kv/src/index.ts';
import { encodeRequest } from '../../packages/machine/src/index.ts';
import { UNSUPERVISED } from '../../packages/machine/src/tables/evaluation/supervised.ts';
import { rowsInForce, withRows } from '../../packages/store/src/format/without-bytes.ts';
import { MemberRows, recoverRows } from '../../packages/store/src/rows/rows.ts';
import { decodePeer, encodePeer } from '../../packages/wire/src/peer.ts';
import { resultOf, START } from '../machine/tables/alone.ts';
import { arm } from '../tools/armed-faults.ts';
import { incarnationOf, TestCluster } from './cluster.ts';
import { NO_SESSION } from './table-cluster.ts';

/** A `RowEngine` without a value log. */
class MapEngine {
  rows = new Map();
  views = new Map();
  mostViews = 0;
  /** How often the rows were deleted. */
  clears = 0;
  /** How many ms each operation takes. */
  delay = 0.5;
  #strikeOfFull = null;
  writes = 0;
  /** What the member has found out about these rows. */
  verdicts = [];
  #lastView = 0;
  later = (_) => {};

  set isFull(isFull) {
    this.#strikeOfFull = isFull ? arm('a full disk for rows') : null;
  }

  get = (key) => this.rows.get(key) ?? null;
  getMany = (_, done) => this.later(() => done([]));
  drop() {}

  write({ deletes, puts }, done) {
    this.writes += 1;
    this.#strikeOfFull?.();
    if (this.#strikeOfFull) return this.later(() => done('NO_SPACE'));
    for (const key of deletes) this.rows.delete(key);
    for (const { key, value } of puts) this.rows.set(key, value);
    this.later(() => done(null));
  }

  clear(done) {
    this.rows = new Map();
    this.clears += 1;
    this.later(() => done(null));
  }

  between(from, before, rows = this.rows) {
    const keys = [...rows.keys()].filter((key) => key >= from && key < before).sort();
    return keys.map((key) => ({ key, value: rows.get(key) }));
  }

  read(view, from, before, limit, done) {
    const all = this.between(from, before, view === 0 ? this.rows : this.views.get(view));
    this.later(() => done({ rows: all.slice(0, limit), isLast: all.length <= limit }));
  }

  freeze() {
    this.views.set(++this.#lastView, new Map(this.rows));
    this.mostViews = Math.max(this.mostViews, this.views.size);
    return this.#lastView;
  }

  release(view) {
    this.views.delete(view);
  }
}

export class RowsCluster extends TestCluster {
  engines;
  /** The members that have reported corrupt rows, in order. */
  reports;

  /** `inMemory` names the members whose state is not on disk. Member 1 leads. */
  constructor({ members = 3, machine = () => new KvMachine(), inMemory = [], ...options } = {}) {
    const [engines, reports] = [Array.from({ length: members + 1 }, () => new MapEngine()), []];
    const self = { cluster: null };
    super({
      members,
      machine,
      tracer: (id) => ({ onCorruption: () => reports.push(id) }),
      ...options,
      raft: { forwardProposals: true, snapshotChunkBytes: 512, ...options.raft },
      own: (id, given) => ({
        verdicts: {
          ...given.verdicts,
          kept: engines[id].verdicts,
          keep: (verdicts) => Boolean(Object.assign(engines[id], { verdicts })),
        },
        wallClock: () => START + Math.floor(self.cluster?.now ?? 0),
        transport: {
          ...given.transport,
          send: (message) =>
            given.transport.send(
              message.type === 'About' ? message : decodePeer(encodePeer(message)).message,
            ),
        },
        ...(!inMemory.includes(id) && onDisk(id, engines[id], given.recovered, self)),
      }),
    });
    self.cluster = this;
    this.engines = engines;
    this.reports = reports;
    this.introduce();
    this.run(250);
    this.lead(1);
  }

  start(id) {
    super.start(id);
    this.member(id).death = null;
    this.member(id).machine.evaluation?.supervise({ ...UNSUPERVISED, wake: () => this.wake(id) });
    if (this.engines !== undefined) this.introduce();
  }

  lead(id) {
    if (this.leader() !== id) this.call(this.leader(), { type: 'TransferLeadership', target: id });
    this.run(50);
  }

  /** Lets time pass until the condition holds. No member may stop meanwhile. */
  until(isMet, within = 60_000) {
    for (let ms = 0; ms < within; ms += 5) {
      for (const { death } of this.members) if (death !== null) throw death;
      if (isMet()) return;
      this.run(5);
    }
    throw new Error(`The condition never holds: ${isMet}`);
  }

  /** Lets time pass, in which no member may stop. */
  wait(ms) {
    const end = this.now + ms;
    this.until(() => this.now >= end, ms + 10);
  }

  write(command, id = this.leader()) {
    return this.call(id, { type: 'Command', ...NO_SESSION, command });
  }

  /** Returns a member's own value of a key, or the code of its refusal. */
  value(id, key) {
    const query = ['get', 'n', key];
    const reply = this.call(id, { type: 'Query', mode: 'stale', query });
    return reply.type === 'Ok' ? reply.value.item?.value : reply.code;
  }

  /** Returns the result of a definition's query at a member, or the code of its refusal. */
  query(id, name, input) {
    const query = encodeRequest(name, input);
    const reply = this.call(id, { type: 'Query', mode: 'stale', query });
    return reply.type === 'Ok' ? resultOf(reply.value) : reply.code;
  }

  /** Saves the rows of all running members, and returns a copy of the leader's. */
  save() {
    this.settle();
    for (const { id, replica } of this.members) if (replica) this.call(id, { type: 'Snapshot' });
    return new Map(this.engines[this.leader()].rows);
  }

  /** Restarts a member with these rows put back, as LevelDB would. */
  bringBack(id, rows) {
    if (rows.length === 0) throw new Error('there is no row to bring back');
    this.crash(id);
    for (const [key, value] of rows) this.engines[id].rows.set(key, value);
    this.start(id);
  }

  /** Runs the slow check of a member to its end, as the store's verifier does. */
  verify(id) {
    for (let isOver = false; !isOver; this.run(2)) {
      this.enter(id, (replica, at) =>
        replica.rowsCheckDue(at, (over) => {
          isOver = over;
        }),
      );
    }
  }

  /** Returns the capture of a member's state, and its bytes. */
  backUp(id) {
    const capture = this.call(id, { type: 'Capture', mode: 'stale' }).value;
    const chunks = [];
    for (let chunk = capture.next(); chunk !== null; chunk = capture.next()) {
      if (chunk === undefined) this.run(1);
      else chunks.push(chunk);
    }
    return { capture, chunks };
  }

  /** The running members whose rows are corrupt, or are being replaced. */
  get corrupt() {
    return this.members.filter(({ replica }) => replica?.corruption).map(({ id }) => id);
  }
}

function onDisk(id, engine, log, self) {
  const boot = {};
  engine.boot = boot;
  engine.views.clear();
  engine.later = (run) =>
    self.cluster.later(
      engine.delay,
      () => engine.boot === boot && self.cluster.member(id).replica && run(),
    );
  const forward =
    (name) =>
    (...args) =>
      self.cluster.enter(id, (replica, at) => replica[name](at, ...args));
  const events = Object.fromEntries(
    ['rowsRead', 'rowsWritten', 'rowsFailed'].map((name) => [name, forward(name)]),
  );

  const rows = recoverRows(engine, incarnationOf(id));
  const snapshot = rowsInForce(rows?.saved.snapshot, log.core.snapshot ? [log.core.snapshot] : []);
  const recovered = withRows(log, snapshot);
  const areUsed = rows !== null && recovered.core.snapshot === rows.saved.snapshot;
  if (!areUsed) engine.rows = new Map();
  const store = new MemberRows(engine, events, incarnationOf(id), { shortest: Infinity });
  return {
    recovered: areUsed ? { ...recovered, rows } : log,
    rows: {
      store,
      isUsed: !engine.movesToMemory,
      slowCheckBytes: 20_000,
      pageRows: 8,
      batchAfter: 50,
      cacheBytes: 1 << 16,
    },
  };
}
